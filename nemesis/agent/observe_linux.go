package agent

import (
	"context"
	"time"

	"github.com/raftcheck/raftcheck/nemesis/agent/internal/network"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// observePause is the time between two checks.
const observePause = 2 * time.Millisecond

// observe waits for an event that can be seen from outside the node, whatever store it runs. It
// returns when the event has happened, or args.Within is over.
func (m *meter) observe(ctx context.Context, args wire.ObserveArgs) (any, error) {
	var happened func() (bool, error)
	pause := observePause
	switch args.Event {
	case wire.DiskSync:
		happened = m.diskSync()
	case wire.LargeTransfer:
		pause = transferWindow
		happened = largeTransfer(time.Now, func() (uint64, error) {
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

const (
	// transferWindow is the time over which received bytes are added up.
	transferWindow = 20 * time.Millisecond
	// largeBytes and timesUsual: a transfer is large if at least largeBytes arrive within a window,
	// and at least timesUsual times as many bytes as in the average earlier window.
	largeBytes, timesUsual = 4096, 8
)

// largeTransfer returns a function that reports whether the node receives much more than it did
// since the first call. received returns the total number of bytes received.
func largeTransfer(now func() time.Time, received func() (uint64, error)) func() (bool, error) {
	var began, opened time.Time // the first window and the current window
	var first, last uint64      // received by then
	return func() (bool, error) {
		total, err := received()
		at := now()
		switch {
		case err != nil:
			return false, err
		case began.IsZero():
			began, opened, first, last = at, at, total, total
			return false, nil
		case at.Sub(opened) < transferWindow:
			return false, nil
		}
		rate := float64(total-last) / at.Sub(opened).Seconds()
		large := opened.After(began) && total-last >= largeBytes &&
			rate >= timesUsual*float64(last-first)/opened.Sub(began).Seconds()
		opened, last = at, total
		return large, nil
	}
}
