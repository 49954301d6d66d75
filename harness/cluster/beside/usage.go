package beside

import (
	"context"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/footprint"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// Usage implements [cluster.Pod].
func (h *Host) Usage(ctx context.Context) (wire.UsageResult, error) {
	u, err := h.Agent.Usage(ctx)
	return u, h.wrapError("measure", err)
}

// Double implements [cluster.ManagedHost].
func (h *Host) Double(ctx context.Context, run bool) (running bool, output string, err error) {
	res, err := h.Agent.Second(ctx, run)
	return res.Runs, res.Said, h.wrapError("start a second process of", err)
}

// defaultObserveTimeout bounds how long an agent waits for an event if ctx has no deadline.
const defaultObserveTimeout = time.Minute

// Observe implements [cluster.Pod].
func (h *Host) Observe(ctx context.Context, event string) (bool, error) {
	args := wire.ObserveArgs{Event: event, Within: defaultObserveTimeout}
	if end, ok := ctx.Deadline(); ok {
		args.Within = time.Until(end)
	}
	for id, peer := range h.Peers {
		if id != h.Node.ID {
			args.Peers = append(args.Peers, peer.Node.Addr)
		}
	}
	seen, err := h.Agent.Observe(ctx, args)
	return seen, h.wrapError("observe", err)
}

// Footprint returns the ports and the directories that the node uses.
func (h *Host) Footprint(ctx context.Context, args footprint.Args) (footprint.Footprint, error) {
	var f footprint.Footprint
	err := h.Agent.Call(ctx, footprint.Op, args, &f)
	return f, h.wrapError("look at", err)
}
