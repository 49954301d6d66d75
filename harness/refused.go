package harness

import (
	"context"

	"github.com/raftcheck/raftcheck/harness/observe/outside"
)

// closedCluster is a cluster that can tell which other hosts it has tried to reach.
type closedCluster interface {
	Refused(context.Context) outside.Attempts
}

// refused returns the other hosts that the cluster has tried to reach.
func (r *run) refused(ctx context.Context) outside.Attempts {
	if c, ok := r.cluster.(closedCluster); ok {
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
