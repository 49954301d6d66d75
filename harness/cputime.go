package harness

import (
	"context"
	"sync"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/internal/host/cputime"
)

// podCPU returns the CPU time of all nodes and their agents, spares included. It returns nil unless
// all agents respond, since a partial sum would look like a cheap run.
func (r *run) podCPU(ctx context.Context) (sum cputime.Times) {
	nodes := cluster.AllNodes(r.cluster)
	times := make([]cputime.Times, len(nodes))
	var wg sync.WaitGroup
	for i, n := range nodes {
		if host, ok := r.cluster.Host(n.ID).(cluster.Pod); ok {
			wg.Go(func() { _ = host.CallAgent(ctx, cputime.Op, nil, &times[i]) })
		}
	}
	wg.Wait()
	for _, t := range times {
		if t == nil {
			return nil
		}
		sum.Add(t)
	}
	return sum
}
