package relay

import (
	"bufio"
	"context"
	"net"
	"net/netip"
	"sync"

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
	// dial opens a further connection to the peer.
	dial func(context.Context) (net.Conn, error)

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
func (cs *relayedConns) serve(n Network, lis *net.TCPListener, f wire.Framing, r *messageRelay) {
	cs.running.Go(func() {
		for {
			conn, err := lis.AcceptTCP()
			if err != nil {
				return
			}
			cs.running.Go(func() {
				ctx, stop := context.WithCancel(context.Background())
				defer stop()
				c, err := connect(ctx, n, conn, stop)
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

// connect connects to the address that the node dialed.
func connect(ctx context.Context, n Network, node *net.TCPConn, stop func()) (*relayedConn, error) {
	to, err := originalDestination(node)
	if err != nil {
		return nil, err
	}
	dial := func(ctx context.Context) (net.Conn, error) { return dialPeer(ctx, n.Source(), to) }
	peer, err := dial(ctx)
	if err != nil {
		return nil, err
	}
	return &relayedConn{to: to, node: node, peer: peer.(*net.TCPConn), dial: dial, stop: stop}, nil
}

// run relays data in both directions until both sides have finished or one connection breaks.
func (c *relayedConn) run(ctx context.Context, f wire.Framing, r *messageRelay) {
	if !hasFrames(f) {
		x := &exchange{relay: r, framing: f, to: c.to, node: c.node, peer: c.peer, abort: c.abort,
			dial: c.dial}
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
