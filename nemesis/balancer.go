package nemesis

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/system/attachspec"
	"github.com/raftcheck/raftcheck/internal/system/capability"
	"github.com/raftcheck/raftcheck/internal/system/topology"
)

// No fault hits or counts a load balancer. The nemesis sees only the nodes behind it, which are all
// alike.

// kindsOf returns the kinds of node of s that faults can hit.
func kindsOf(s sut.System) topology.Kinds[sut.NodeID] {
	if has := capability.Of(s); has.Balancer == "" {
		return has.Kinds
	}
	return nil
}

// firstNodes returns the nodes with which the cluster starts, without a load balancer in front of
// them.
func (e *Env) firstNodes() []sut.Node {
	if c := attachspec.Of(e.System); c != nil && c.Balancer.ID != "" {
		return slices.Clip(e.Cluster.Nodes()[:len(c.Nodes)])
	}
	return e.Cluster.Nodes()
}
