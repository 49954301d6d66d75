package check

import "slices"

// whyHiddenByBalancer is the part of [Input.whyHidden] that concerns a load balancer.
func (in *Input) whyHiddenByBalancer(c Checker) string {
	switch c.(type) {
	case OneLeader, ReplicasAgree, stableLeader:
		if in.seesOnlyBalancer() {
			return "through a load balancer, a status may come from any node; list all nodes in " +
				"attach.endpoints"
		}
	case degradation, SlowMinority, RoundTrips:
		if in.Promises.Attached.IsBalanced() {
			return "a load balancer may send a request to any node"
		}
	}
	return ""
}

// seesOnlyBalancer reports whether raftcheck could reach a load balancer, but no node behind it.
func (in *Input) seesOnlyBalancer() bool {
	a, nodes := in.Promises.Attached, in.Promises.Nodes
	return a.IsBalanced() && (len(nodes) == 1 || slices.ContainsFunc(nodes, a.Hides))
}

// nodesWithLogs returns the first nodes, without a load balancer in front of them.
func (in *Input) nodesWithLogs() []string {
	if in.Promises.Attached.IsBalanced() {
		return in.Promises.Kinds.Voting(in.Promises.Nodes)
	}
	return in.Promises.Nodes
}
