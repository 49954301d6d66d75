package beside

import (
	"context"
	"fmt"
	"net/netip"

	"golang.org/x/sync/errgroup"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// Reset implements [cluster.ManagedHost]. Each side aborts its own end: a reset that one side sends
// could be lost in a cut.
func (h *Host) Reset(ctx context.Context, peers []sut.NodeID) (int, error) {
	addrs, err := h.addrs(peers)
	if err != nil {
		return 0, h.wrapError("reset connections of", err)
	}
	resetCount := 0
	res, err := h.Agent.Reset(ctx, addrs)
	for _, n := range res.Broken {
		resetCount += n
	}
	if err != nil {
		return resetCount, h.wrapError("reset connections of", err)
	}
	g, ctx := errgroup.WithContext(ctx)
	for _, id := range peers {
		peer := h.Peers[id]
		g.Go(func() error {
			_, err := peer.Agent.Reset(ctx, []netip.Addr{h.Node.Addr})
			return peer.wrapError(fmt.Sprintf("reset the connections between %s and", h.Node.ID), err)
		})
	}
	return resetCount, g.Wait()
}

// Shape implements [cluster.ManagedHost].
func (h *Host) Shape(ctx context.Context, to map[sut.NodeID]wire.Link, seed uint64) error {
	links, err := byAddress(h, to)
	if err == nil {
		_, err = h.Agent.Shape(ctx, wire.ShapeArgs{To: links, Seed: seed})
	}
	return h.wrapError("shape links of", err)
}

// Shaped implements [cluster.ManagedHost].
func (h *Host) Shaped(ctx context.Context) (map[sut.NodeID]wire.LinkCount, error) {
	res, err := h.Agent.Shaped(ctx)
	return byNode(h, res.Counts), h.wrapError("count packets of", err)
}

// Relay performs [wire.OpMail] and [wire.OpMailed].
type Relay interface {
	SetMessageFaults(context.Context, wire.MessageArgs) (wire.MessageResult, error)
	MessageCounts(context.Context) (wire.MessageResult, error)
}

func (h *Host) relay() Relay {
	if h.Relay != nil {
		return h.Relay
	}
	return h.Agent
}

// Mail implements [cluster.Pod].
func (h *Host) Mail(
	ctx context.Context, f sut.Framing, to map[sut.NodeID]wire.MessageFaults, seed uint64,
) error {
	messages, err := byAddress(h, to)
	if err == nil {
		_, err = h.relay().SetMessageFaults(ctx,
			wire.MessageArgs{Framing: wire.Framing(f), To: messages, Seed: seed})
	}
	return h.wrapError("relay messages of", err)
}

// Mailed implements [cluster.Pod].
func (h *Host) Mailed(ctx context.Context) (map[sut.NodeID]wire.MessageCount, error) {
	res, err := h.relay().MessageCounts(ctx)
	return byNode(h, res.Counts), h.wrapError("count messages of", err)
}
