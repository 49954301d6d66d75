package check

import (
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timeline/outage"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// This file has the checks of passive runs, in which something other than raftcheck may disturb the
// cluster at any time. Their texts must not claim that a quorum existed or that a fault was healed.

// passiveAvailability checks the outages of the cluster against the user's limit.
func passiveAvailability(in *Input, all []outage.Outage) Result {
	return checkUserLimit(in, "no outage of the cluster exceeds the limit", "--availability-limit",
		in.Promises.AvailabilityLimit, class.Unavailable, all)
}

// passiveRecovery checks the outages of the cluster, of nodes and of keys against the user's limit.
func passiveRecovery(in *Input) Result {
	const property = "each node and key serves again within the limit"
	run, limit := in.outages(), in.Promises.RecoveryLimit
	res := checkUserLimit(in, property, "--recovery-limit", limit, class.Slow,
		slices.Concat(run.OfCluster(limit), run.OfNodesAndKeys(limit)))
	if res.Validity == Invalid && in.Promises.Serves != OnlyLeader && followersNeverServed(in) {
		return unknown(property, noFollowerServed)
	}
	return res
}

// checkUserLimit returns a result with a finding for each proved outage in all. limit is the value
// of the command-line flag named flag; if it is 0, outages are not checked.
func checkUserLimit(
	in *Input, property, flag string, limit time.Duration, kind class.Class, all []outage.Outage,
) Result {
	if limit == 0 {
		res := Result{Property: property, Summary: "measured, but not checked without " + flag}
		res.Skip(passiveRunReason, "; set "+flag+" to check outages")
		return res
	}
	var found []Finding
	for _, o := range withVerdict(all, outage.Proved) {
		f := outageFinding(&o)
		f.Class = string(kind)
		f.Text = fmt.Sprintf("No %s succeeded for %s; %s is %v.", whatFailed(&o), outageLength(&o),
			flag, limit) + describeOutageTimes(&o)
		f.addErrors(in, o.Requests)
		found = append(found, f)
	}
	res := resultOf(property, fmt.Sprintf("checked with a limit of %.1f s", limit.Seconds()), found)
	if undecided := withVerdict(all, outage.Undecided); len(found) == 0 && len(undecided) > 0 {
		res.Validity, res.Reason = Unknown, undecided[0].String()
	}
	for _, group := range groupByExemption(withVerdict(all, outage.Exempt)) {
		res.Notes = append(res.Notes, describeGroup(group))
	}
	return res
}

// markUnknownIfAlarmed turns a Valid result of [NodeHealth] into Unknown if a node printed an alarm
// during a passive run. The alarm was exempt only because another tool may have been shutting the
// node down, which raftcheck cannot verify.
func markUnknownIfAlarmed(res *Result, in *Input) {
	alarms := timeline.Observed(in.History, logalarm.Observation)
	if len(alarms) > 0 && in.Promises.Attached.IsPassive() {
		o := alarms[0]
		res.Validity = Unknown
		res.Reason = "a node printed an alarm, but something else may have been shutting it down; " +
			"if the line is harmless, add it to alarms.ignore in the system file"
		res.Notes = []string{fmt.Sprintf("%s printed at %s: %s; not a finding, since the node may have "+
			"been shutting down", o.Op.Node, phrase.Time(o.Op.Time), o.Line)}
	}
}
