package harness

import (
	"context"
	"sync"

	"github.com/raftcheck/raftcheck/internal/host/cputime"
)

// agentHost is a host with an agent, raftcheck's helper process beside the node.
type agentHost interface {
	// CallAgent sends an op to the agent, and decodes the result into out unless that is nil.
	CallAgent(ctx context.Context, op string, args, out any) error
}

// podCPU returns the CPU time of all nodes and their agents, spares included. It returns nil unless
// all agents respond, since a partial sum would look like a cheap run.
func (r *run) podCPU(ctx context.Context) (sum cputime.Times) {
	nodes := r.allNodes()
	times := make([]cputime.Times, len(nodes))
	var wg sync.WaitGroup
	for i, n := range nodes {
		if host, ok := r.cluster.Host(n.ID).(agentHost); ok {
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
