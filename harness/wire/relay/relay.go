// Package relay forwards the messages of a node to some of its peers one by one, and injects
// faults.
//
//	node ── dials n2 ─▶ [Network] redirects ─▶ [Relay] injects faults ── marked ─▶ n2
//
// The relay's connections come from the node's address, so n2 notices nothing, and cut or slow
// links stay as they are.
package relay

import (
	"context"
	"maps"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"sync"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// Mark is the SO_MARK of the relay's own connections.
const Mark = 0x5250

// Network is the network of one node. It redirects the connections that have no [Mark], and keeps
// their SO_ORIGINAL_DST.
type Network interface {
	// Listen returns the listener for the connections to a port, or to all ports for 0. None is
	// redirected yet.
	Listen(port uint16) (*net.TCPListener, error)
	// Redirect replaces the peers whose new connections go to the listener, and returns them as read
	// back. It resets the connections to that port of the added peers.
	Redirect(ctx context.Context, peers, added []netip.Addr) ([]netip.Addr, error)
	// Source returns the address to which the relay must bind its own connections, or nil.
	Source() net.Addr
	// Close undoes Listen and Redirect.
	Close() error
}

// Relay is the relay of one node. Its methods may be called concurrently.
type Relay struct {
	Network Network

	messages messageRelay
	conns    relayedConns

	mu      sync.Mutex       // one change at a time; guards the fields below
	lis     *net.TCPListener // nil while nothing is redirected
	framing wire.Framing
	to      []netip.Addr // peers whose messages are relayed
}

// SetMessageFaults performs [wire.OpMail]. The connections that still take the previous path are
// reset.
func (r *Relay) SetMessageFaults(
	ctx context.Context, args wire.MessageArgs,
) (res wire.MessageResult, err error) {
	if err := checkMessageArgs(args); err != nil {
		return res, err
	}
	if args.Seed == 0 {
		args.Seed = rand.Uint64()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.lis == nil && len(args.To) == 0 {
		return wire.MessageResult{Installed: []netip.Addr{}}, nil // nothing has been redirected yet
	}
	if len(args.To) > 0 {
		if err := r.open(args.Framing); err != nil {
			return res, err
		}
	}
	r.messages.setFaults(args.To, args.Seed)
	peers := slices.SortedFunc(maps.Keys(args.To), netip.Addr.Compare)
	added := slices.DeleteFunc(slices.Clone(peers),
		func(a netip.Addr) bool { return slices.Contains(r.to, a) })
	if res.Installed, err = r.Network.Redirect(ctx, peers, added); err != nil {
		return res, err
	}
	r.to = peers
	r.conns.abortMatching(func(to netip.Addr) bool { return !slices.Contains(peers, to) })
	res.Counts = r.messages.copyCounts()
	return res, nil
}

// MessageCounts performs [wire.OpMailed].
func (r *Relay) MessageCounts(context.Context) (wire.MessageResult, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return wire.MessageResult{Installed: slices.Clone(r.to), Counts: r.messages.copyCounts()}, nil
}

// Probe returns an error if the network cannot redirect. It redirects nothing.
func (r *Relay) Probe() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.open(wire.Framing{Port: 1})
}

// open begins to listen on first use, and again when the framing has changed. The caller holds mu.
func (r *Relay) open(f wire.Framing) (err error) {
	if r.lis != nil && r.framing == f {
		return nil
	}
	if err := r.closeLocked(); err != nil {
		return err
	}
	if r.lis, err = r.Network.Listen(f.Port); err != nil {
		return err
	}
	r.framing = f
	r.conns.serve(r.Network, r.lis, f, &r.messages)
	return nil
}

// Close removes the redirection.
func (r *Relay) Close() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.closeLocked()
}

// closeLocked is Close for a caller that holds mu.
func (r *Relay) closeLocked() error {
	if r.lis == nil {
		return nil
	}
	err := r.Network.Close()
	_ = r.lis.Close()
	r.lis, r.to = nil, nil
	r.conns.abortMatching(func(netip.Addr) bool { return true })
	r.conns.wait()
	return err
}
