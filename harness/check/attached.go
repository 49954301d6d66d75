package check

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut/rights"
)

// This file decides which checkers apply to an attached cluster: a cluster that was already
// running, and that raftcheck did not start.

// passiveRunReason explains why a passive run, which injects no faults, does not require the
// cluster to keep serving.
const passiveRunReason = "raftcheck injected no fault, and cannot see what else " +
	"disturbs the cluster"

func (in *Input) rights() rights.Set { return rights.In(&in.Promises) }

// whyNotObservable returns the reason why c cannot check an attached cluster. It returns "" if c
// can, or if raftcheck started the cluster.
func (in *Input) whyNotObservable(c Checker) SkipReason {
	a := in.Promises.Attached
	if a == nil {
		return ""
	}
	switch c.(type) {
	case traceChecker:
		return "the cluster was already running, and a trace must begin with a node's first start"
	case Rest, CrashStates:
		return "raftcheck cannot see the processes and disks of a cluster that it did not start"
	case degradation, stableLeader:
		if a.Passive {
			return passiveRunReason
		}
	case NodeHealth:
		if !a.Logs {
			return "raftcheck cannot see these nodes exit, and has no logs without attach.log"
		}
	}
	return in.whyHiddenByBalancer(c)
}

// whyHiddenByBalancer returns the reason why a load balancer prevents c from checking the cluster,
// or "" if it does not.
func (in *Input) whyHiddenByBalancer(c Checker) SkipReason {
	switch c.(type) {
	case OneLeader, ReplicasAgree, stableLeader:
		if in.seesOnlyBalancer() {
			return "through a load balancer, a status may come from any node; list all nodes in " +
				"attach.endpoints"
		}
	case degradation:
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

// nodesWithLogs returns the nodes that are expected to have a log. A load balancer is listed as a
// non-voting node and has no log, so behind a load balancer only the voters are returned.
func (in *Input) nodesWithLogs() []string {
	if in.Promises.Attached.IsBalanced() {
		return in.Promises.Kinds.Voting(in.Promises.Nodes)
	}
	return in.Promises.Nodes
}
