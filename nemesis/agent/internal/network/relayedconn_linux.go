package network

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/netip"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// relayedConns is the set of connections that were redirected to the relay.
type relayedConns struct {
	running sync.WaitGroup

	mu  sync.Mutex // guards all
	all map[*relayedConn]struct{}
}

// relayedConn is a pair of connections: the redirected connection from the node, and the relay's
// own connection to the peer that the node dialed.
type relayedConn struct {
	to         netip.AddrPort
	node, peer *net.TCPConn

	once sync.Once
	stop chan struct{} // closed by end
}

// end resets both connections, as a broken network would.
func (c *relayedConn) end() {
	c.once.Do(func() {
		close(c.stop)
		for _, conn := range []*net.TCPConn{c.node, c.peer} {
			_ = conn.SetLinger(0)
			_ = conn.Close()
		}
	})
}

// serve accepts and relays connections until lis is closed.
func (cs *relayedConns) serve(lis *net.TCPListener, f wire.Framing, p *messageRelay) {
	cs.running.Go(func() {
		for {
			conn, err := lis.AcceptTCP()
			if err != nil {
				return
			}
			cs.running.Go(func() {
				c, err := dialPeer(conn)
				if err != nil { // reset, as if the peer were down
					_ = conn.SetLinger(0)
					_ = conn.Close()
					return
				}
				cs.setOpen(c, true)
				defer cs.setOpen(c, false)
				defer c.end()
				c.run(f, p)
			})
		}
	})
}

func (cs *relayedConns) setOpen(c *relayedConn, open bool) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if cs.all == nil {
		cs.all = map[*relayedConn]struct{}{}
	}
	if open {
		cs.all[c] = struct{}{}
	} else {
		delete(cs.all, c)
	}
}

// end resets the connections whose peer's address matches.
func (cs *relayedConns) end(matches func(netip.Addr) bool) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	for c := range cs.all {
		if matches(c.to.Addr()) {
			c.end()
		}
	}
}

func (cs *relayedConns) wait() { cs.running.Wait() }

const (
	// dialTimeout bounds how long a peer may take to accept a connection; the node then retries.
	dialTimeout = time.Second
	// ackTimeout is how long data to a peer may stay unacknowledged. A node with a direct
	// connection would notice such a peer, too.
	ackTimeout = 2 * time.Second
)

// dialPeer connects to the address that the node dialed.
func dialPeer(node *net.TCPConn) (*relayedConn, error) {
	to, err := originalDestination(node)
	if err != nil {
		return nil, err
	}
	d := net.Dialer{Timeout: dialTimeout, Control: func(_, _ string, raw syscall.RawConn) error {
		var err error
		called := raw.Control(func(fd uintptr) {
			err = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_MARK, relayMark)
			if err == nil {
				err = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT,
					int(ackTimeout.Milliseconds()))
			}
		})
		if called != nil {
			return called
		}
		return err
	}}
	peer, err := d.DialContext(context.Background(), "tcp4", to.String())
	if err != nil {
		return nil, err
	}
	return &relayedConn{
		to: to, node: node, peer: peer.(*net.TCPConn), stop: make(chan struct{}),
	}, nil
}

// originalDestination returns where a connection was going before it was redirected.
func originalDestination(conn *net.TCPConn) (to netip.AddrPort, err error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return to, err
	}
	called := raw.Control(func(fd uintptr) {
		// The kernel returns a sockaddr_in, which fits into the first bytes of this type.
		var got *unix.IPv6Mreq
		got, err = unix.GetsockoptIPv6Mreq(int(fd), unix.SOL_IP, unix.SO_ORIGINAL_DST)
		if err == nil {
			b := got.Multiaddr
			to = netip.AddrPortFrom(netip.AddrFrom4([4]byte(b[4:8])), uint16(b[2])<<8|uint16(b[3]))
		}
	})
	if called != nil {
		return to, called
	}
	return to, err
}

// run relays data in both directions until both sides have finished or one connection breaks.
func (c *relayedConn) run(f wire.Framing, p *messageRelay) {
	var both sync.WaitGroup
	both.Go(func() { c.pass(c.node, c.peer) })
	in := frames{f, bufio.NewReaderSize(c.node, 64<<10)}
	if messages, err := in.hasOpening(); err != nil {
		c.end()
	} else if !messages {
		if in.isTLS() {
			p.count(c.to.Addr(), func(n *wire.MessageCount) { n.Secret++ })
		}
		c.pass(c.peer, in.r)
	} else {
		c.carry(in, p)
	}
	both.Wait()
}

// pass copies one direction, and resets both connections if that fails.
func (c *relayedConn) pass(to *net.TCPConn, from io.Reader) {
	if _, err := io.Copy(to, from); err != nil {
		c.end()
		return
	}
	_ = to.CloseWrite()
}

// carry reads messages from the node and lets p forward them.
func (c *relayedConn) carry(in frames, p *messageRelay) {
	head, err := in.opening()
	if err == nil {
		_, err = c.peer.Write(head)
	}
	if err != nil {
		c.end()
		return
	}
	messages := make(chan []byte, 64)
	var reading sync.WaitGroup
	reading.Go(func() {
		defer close(messages)
		for {
			text, err := in.next()
			if err != nil {
				return // the node has closed it; queued messages are still delivered
			}
			select {
			case messages <- text:
			case <-c.stop:
				return
			}
		}
	})
	if err := p.carry(c.to.Addr(), messages, c.peer, c.stop); err != nil {
		c.end()
	}
	_ = c.peer.CloseWrite()
	reading.Wait()
}
