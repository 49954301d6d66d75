package check

import (
	"io/fs"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check/internal/nodelog"
)

// This file decides what a run can show of a cluster that raftcheck did not start.

// disturbedReason says why a passive run demands no service.
const disturbedReason = "raftcheck injected no fault, and cannot see what else disturbs the cluster"

// whyHidden says why the promise of a checker is not observable on a cluster that was already
// running. It returns "" if the promise is observable.
func (in *Input) whyHidden(c Checker) string {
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
			return disturbedReason
		}
	case NodeHealth:
		if !a.Logs {
			return "raftcheck cannot see these nodes exit, and has no logs without attach.log"
		}
	}
	return in.whyHiddenByBalancer(c)
}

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

// streamedNothing reports whether all logs of a cluster that was already running are empty.
func (in *Input) streamedNothing() bool {
	hasLines := func(node string) bool {
		info, err := fs.Stat(in.Dir, nodelog.Path(node))
		return err != nil || info.Size() > 0
	}
	return in.Promises.Attached != nil && !slices.ContainsFunc(in.nodesWithLogs(), hasLines)
}
