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
