package agent

import (
	"context"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/network"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// observeInterval is how often observe polls for its event.
const observeInterval = 2 * time.Millisecond

// observe waits for an event that can be seen from outside the node, whatever store it runs. It
// returns when the event has happened, or args.Within is over.
func (m *meter) observe(ctx context.Context, args wire.ObserveArgs) (any, error) {
	var happened func() (bool, error)
	pause := observeInterval
	switch args.Event {
	case wire.DiskSync:
		happened = m.diskSync()
	case wire.LargeTransfer:
		pause = wire.TransferWindow
		happened = wire.WatchTransfers(time.Now, func() (uint64, error) {
			received, _, err := network.Bytes()
			return received, err
		})
	case wire.NewConnection:
		happened = network.NewConnection(args.Peers)
	default:
		return nil, wire.Errorf(wire.Refused, "there is no event %q", args.Event)
	}
	ctx, cancel := context.WithTimeout(ctx, args.Within)
	defer cancel()
	for {
		seen, err := happened()
		if err != nil || seen || !procfs.Sleep(ctx, pause) {
			return wire.ObserveResult{Seen: seen}, err
		}
	}
}

// diskSync returns a function that reports whether the node has synced a file since the first call.
func (m *meter) diskSync() func() (bool, error) {
	var before *uint64
	return func() (bool, error) {
		c, ok := m.disks.counts()
		if !ok {
			return false, wire.Errorf(wire.Unable, "the syncs of the node's disk cannot be seen here")
		}
		if before == nil {
			before = &c.Syncs
		}
		return c.Syncs > *before, nil
	}
}
