package nemesis

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

// A cluster that raftcheck attaches to may have a load balancer, which is listed as its last node.
// The functions in this file hide the balancer, so that faults neither target it nor count it.

// kindsOf returns the kinds of node of s that faults can target. It returns nil for a cluster with
// a load balancer, since the nodes behind the balancer are all of one kind.
func kindsOf(s sut.System) topology.Kinds[sut.NodeID] {
	if caps := capability.Of(s); caps.Balancer == "" {
		return caps.Kinds
	}
	return nil
}

// initialNodes returns the nodes with which the cluster starts, without a load balancer in front of
// them.
func (e *Env) initialNodes() []sut.Node {
	if c := attachspec.Of(e.System); c != nil && c.Balancer.ID != "" {
		return slices.Clip(e.Cluster.Nodes()[:len(c.Nodes)])
	}
	return e.Cluster.Nodes()
}
