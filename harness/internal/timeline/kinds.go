package timeline

import "github.com/raftcheck/raftcheck/internal/system/topology"

// Topology returns the shape of the cluster while it consists of these nodes, of any kind.
func (t *Timeline) Topology(nodes []string) *topology.Topology[string] {
	return &topology.Topology[string]{Voters: t.kinds.Voting(nodes), Kinds: t.kinds,
		Sharded: t.sharded}
}

// ServingNodes returns the nodes of the kinds that clients use.
func (t *Timeline) ServingNodes() []string { return t.kinds.Serving(t.Nodes) }

// IsBehindGateways reports whether clients reach the voters only through other nodes.
func (t *Timeline) IsBehindGateways() bool { return !t.kinds.VotersServe() }

// mayCarryAll reports whether all requests may pass through a node that is not the leader. A node
// that does not vote may be the primary of its kind, and all gateways may use the same voter. Such
// a node counts like a leader: its loss costs a failover, and while it is slow, everything may be.
func (t *Timeline) mayCarryAll(node string) bool {
	return !t.kinds.Of(node).Votes || t.IsBehindGateways()
}
