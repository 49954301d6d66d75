package pod

import (
	"context"
	"errors"
	"slices"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/observe/outside"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
)

// IsClosed reports whether the containers of a cluster may reach only each other.
func IsClosed(spec cluster.Spec) bool { return !capability.Of(spec.System).OpenNetwork }

// closeNetwork has the agent refuse and remember the node's attempts to reach other hosts. A kernel
// without nf_tables cannot, and then only the runtime's network stops them.
func (p *Pod) closeNetwork(ctx context.Context) error {
	if p.set == nil || !IsClosed(p.set.spec) {
		return nil
	}
	n := outside.Network{Subnet: p.set.subnet, Gateway: Address(p.set.subnet, Gateway)}
	err := p.Explain(p.Agent.Call(ctx, outside.OpClose, n, nil))
	if _, isUnable := errors.AsType[cluster.Unable](err); isUnable {
		return nil
	}
	return err
}

// Refused returns the other hosts that the cluster has tried to reach, according to the agents that
// still respond. s may be nil.
func (s *Set) Refused(ctx context.Context) outside.Attempts {
	if s == nil {
		return outside.Attempts{}
	}
	var all []string
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	s.mu.Lock()
	pods := slices.Concat(s.All(), s.others, s.drivers)
	s.mu.Unlock()
	for _, p := range pods {
		var hosts []string
		if p.Agent != nil && p.Agent.Call(ctx, outside.OpRefused, nil, &hosts) == nil {
			all = append(all, hosts...)
		}
	}
	slices.Sort(all)
	return outside.Attempts{Hosts: slices.Compact(all)}
}
