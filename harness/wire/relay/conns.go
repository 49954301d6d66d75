package network

import (
	"bufio"
	"context"
	"net"
	"net/netip"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/wire"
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
	stop context.CancelFunc // ends the context of run
}

// abort resets both connections, as a broken network would.
func (c *relayedConn) abort() {
	c.once.Do(func() {
		c.stop()
		for _, conn := range []*net.TCPConn{c.node, c.peer} {
			_ = conn.SetLinger(0)
			_ = conn.Close()
		}
	})
}

// serve accepts and relays connections until lis is closed.
func (cs *relayedConns) serve(lis *net.TCPListener, f wire.Framing, r *messageRelay) {
	cs.running.Go(func() {
		for {
			conn, err := lis.AcceptTCP()
			if err != nil {
				return
			}
			cs.running.Go(func() {
				ctx, stop := context.WithCancel(context.Background())
				defer stop()
				c, err := connect(ctx, conn, stop)
				if err != nil { // reset, as if the peer were down
					_ = conn.SetLinger(0)
					_ = conn.Close()
					return
				}
				cs.setOpen(c, true)
				defer cs.setOpen(c, false)
				defer c.abort()
				c.run(ctx, f, r)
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

// abortMatching resets the connections whose peer's address matches.
func (cs *relayedConns) abortMatching(matches func(netip.Addr) bool) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	for c := range cs.all {
		if matches(c.to.Addr()) {
			c.abort()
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

// connect connects to the address that the node dialed.
func connect(ctx context.Context, node *net.TCPConn, stop func()) (*relayedConn, error) {
	to, err := originalDestination(node)
	if err != nil {
		return nil, err
	}
	peer, err := dialPeer(ctx, to)
	if err != nil {
		return nil, err
	}
	return &relayedConn{to: to, node: node, peer: peer.(*net.TCPConn), stop: stop}, nil
}

// dialPeer opens a connection that is not redirected.
func dialPeer(ctx context.Context, to netip.AddrPort) (net.Conn, error) {
	d := net.Dialer{Timeout: dialTimeout, Control: func(_, _ string, raw syscall.RawConn) error {
		var err error
		controlErr := raw.Control(func(fd uintptr) {
			err = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_MARK, relayMark)
			if err == nil {
				err = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT,
					int(ackTimeout.Milliseconds()))
			}
		})
		if controlErr != nil {
			return controlErr
		}
		return err
	}}
	return d.DialContext(ctx, "tcp4", to.String())
}

// originalDestination returns where a connection was going before it was redirected.
func originalDestination(conn *net.TCPConn) (to netip.AddrPort, err error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return to, err
	}
	controlErr := raw.Control(func(fd uintptr) {
		// The kernel returns a sockaddr_in, which fits into the first bytes of this type.
		var got *unix.IPv6Mreq
		got, err = unix.GetsockoptIPv6Mreq(int(fd), unix.SOL_IP, unix.SO_ORIGINAL_DST)
		if err == nil {
			b := got.Multiaddr
			to = netip.AddrPortFrom(netip.AddrFrom4([4]byte(b[4:8])), uint16(b[2])<<8|uint16(b[3]))
		}
	})
	if controlErr != nil {
		return to, controlErr
	}
	return to, err
}

// run relays data in both directions until both sides have finished or one connection breaks.
func (c *relayedConn) run(ctx context.Context, f wire.Framing, r *messageRelay) {
	if !hasFrames(f) {
		x := &exchange{relay: r, framing: f, to: c.to, node: c.node, peer: c.peer, abort: c.abort,
			dial: func(ctx context.Context) (net.Conn, error) { return dialPeer(ctx, c.to) }}
		x.run(ctx)
		return
	}
	var both sync.WaitGroup
	both.Go(func() { passThrough(c.node, c.peer, c.abort) })
	in := frameReader{f, bufio.NewReaderSize(c.node, 64<<10)}
	if hasMessages, err := in.hasOpening(); err != nil {
		c.abort()
	} else if !hasMessages {
		if in.isTLS() {
			r.count(c.to.Addr(), func(n *wire.MessageCount) { n.Secret++ })
		} else {
			r.count(c.to.Addr(), func(n *wire.MessageCount) { n.Unsplit++ })
		}
		passThrough(c.peer, in.r, c.abort)
	} else {
		c.forwardMessages(ctx, in, r)
	}
	both.Wait()
}

// forwardMessages reads messages from the node and lets r forward them.
func (c *relayedConn) forwardMessages(ctx context.Context, in frameReader, r *messageRelay) {
	head, err := in.readOpening()
	if err == nil {
		_, err = c.peer.Write(head)
	}
	if err != nil {
		c.abort()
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
			case <-ctx.Done():
				return
			}
		}
	})
	all := tolerance{duplicates: true, reordering: true}
	if err := r.forward(c.to.Addr(), all, messages, c.peer, ctx.Done()); err != nil {
		c.abort()
	}
	_ = c.peer.CloseWrite()
	reading.Wait()
}
