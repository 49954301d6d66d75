package check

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
