package capability

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
)

// addBalancer adapts c to the load balancer of a running cluster, which may be nil. Finding the
// leader or the primary is then the job of the load balancer.
func (c *Set) addBalancer(cluster *attachspec.Cluster) {
	if cluster == nil || cluster.Balancer.ID == "" {
		return
	}
	c.Balancer = cluster.Balancer.ID
	c.OnlyLeader, c.FindsStandbys, c.RolesByAccess = false, false, false
	for _, n := range cluster.Nodes {
		if n.Endpoint == "" {
			c.hidden = append(c.hidden, n.ID)
		}
	}
	c.Leaderless = c.Leaderless || len(c.hidden) > 0 || c.Kinds.Of(c.Balancer).Votes
}

// Reachable returns the nodes that are not hidden behind a load balancer.
func (c Set) Reachable(nodes []sut.Node) []sut.Node {
	return slices.DeleteFunc(slices.Clone(nodes),
		func(n sut.Node) bool { return slices.Contains(c.hidden, n.ID) })
}
