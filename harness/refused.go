package harness

import (
	"context"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/observe/outside"
)

// refused returns the other hosts that the cluster has tried to reach.
func (r *run) refused(ctx context.Context) outside.Attempts {
	if c, ok := r.cluster.(cluster.Managed); ok {
		return c.Refused(ctx)
	}
	return outside.Attempts{}
}

// recordRefused records these hosts, if there are any.
func (r *run) recordRefused(ctx context.Context, in *interpreter) error {
	if tried := r.refused(ctx); len(tried.Hosts) > 0 {
		return in.observe(outside.Observation, "", tried)
	}
	return nil
}
