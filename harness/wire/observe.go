package wire

import (
	"context"
	"net/netip"
	"time"
)

// The events that an agent can see from outside the node, whatever store it runs.
const (
	// DiskSync: the node has synced a file.
	DiskSync = "disk_sync"
	// LargeTransfer: the node receives several times as much as before.
	LargeTransfer = "large_transfer"
	// NewConnection: there is a new TCP connection with another node.
	NewConnection = "new_connection"
)

// ObserveArgs say which event to wait for.
type ObserveArgs struct {
	// Event is one of the constants.
	Event string `json:"event"`
	// Within is how long to wait.
	Within time.Duration `json:"within_ns"`
	// Peers lists the other nodes, for NewConnection.
	Peers []netip.Addr `json:"peers,omitempty"`
}

// ObserveResult says whether the event happened in time.
type ObserveResult struct {
	Seen bool `json:"seen"`
}

// Observe waits for an event, and reports whether it happened in time.
func (c *Client) Observe(ctx context.Context, args ObserveArgs) (seen bool, err error) {
	res, err := call[ObserveResult](ctx, c, OpObserve, args)
	return res.Seen, err
}

const (
	// TransferWindow is the time over which received bytes are added up.
	TransferWindow = 20 * time.Millisecond
	// A transfer is large if at least minLargeBytes arrive within one window, at a rate of at least
	// minRateFactor times the average of the earlier windows.
	minLargeBytes, minRateFactor = 4096, 8
)

// WatchTransfers returns a function that reports whether the window that just ended had a large
// transfer. The first call starts the first window. received returns the total number of bytes that
// the node has received.
func WatchTransfers(now func() time.Time, received func() (uint64, error)) func() (bool, error) {
	var began, windowStart time.Time // the start of the first and of the current window
	var first, last uint64           // the total bytes received at these two times
	return func() (bool, error) {
		total, err := received()
		at := now()
		switch {
		case err != nil:
			return false, err
		case began.IsZero():
			began, windowStart, first, last = at, at, total, total
			return false, nil
		case at.Sub(windowStart) < TransferWindow:
			return false, nil
		}
		rate := float64(total-last) / at.Sub(windowStart).Seconds()
		large := windowStart.After(began) && total-last >= minLargeBytes &&
			rate >= minRateFactor*float64(last-first)/windowStart.Sub(began).Seconds()
		windowStart, last = at, total
		return large, nil
	}
}
