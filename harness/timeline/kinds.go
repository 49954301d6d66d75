package timeline

import "github.com/raftcheck/raftcheck/harness/sut/topology"

// Topology returns the shape of the cluster while it consists of these nodes, of any kind.
func (t *Timeline) Topology(nodes []string) *topology.Topology[string] {
	return &topology.Topology[string]{Voters: t.kinds.Voting(nodes), Kinds: t.kinds,
		Sharded: t.sharded, Groups: t.groups}
}

// ServingNodes returns the nodes of the kinds that clients use.
func (t *Timeline) ServingNodes() []string { return t.kinds.Serving(t.Nodes) }

// IsBehindGateways reports whether clients reach the voters only through other nodes.
func (t *Timeline) IsBehindGateways() bool { return !t.kinds.VotersServe() }

// mayBeOnEveryPath reports whether all requests may pass through the node even if it is not the
// leader. That holds for a node that does not vote, which may be a primary, and for a voter behind
// gateways, which may all use that voter. Such a node is treated like a leader: its loss requires a
// failover, and if it is slow, all requests may be slow.
func (t *Timeline) mayBeOnEveryPath(node string) bool {
	return !t.kinds.Of(node).Votes || t.IsBehindGateways()
}
