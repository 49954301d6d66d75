package cluster

import (
	"context"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// Usage is the total of the resources that a node's processes have used, across restarts.
type Usage = wire.UsageResult

// Metered is a [Host] that measures the resources of its node.
type Metered interface {
	// Usage returns the usage of the node. It does not disturb the node, and works while the node is
	// stopped.
	Usage(ctx context.Context) (Usage, error)
}

// Observer is a [Host] that sees events of its node from outside, whatever store the node runs.
type Observer interface {
	// Observe waits until the event happens or ctx ends, and reports whether the event happened.
	// [wire.ObserveArgs] lists the events.
	Observe(ctx context.Context, event string) (seen bool, err error)
}
