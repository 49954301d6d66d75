package check

import (
	"cmp"
	"context"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timeline/outage"
	"github.com/raftcheck/raftcheck/harness/timeline/servicelevel"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// findings returns a finding for each outage that is not exempt, and for each other node or key
// that did not respond after the heal.
func (r *recoveryCheck) findings(
	ctx context.Context, recoveries []recoveryTime, outages []outage.Outage,
) (found []Finding) {
	reported := map[servicelevel.Scope]bool{}
	for _, o := range withVerdict(outages, outage.Proved, outage.Undecided) {
		neverRecovered := r.healedAt > 0 && o.LastSuccess <= r.healedAt && r.healedAt < o.Gap.To
		if neverRecovered {
			found = append(found, r.neverRecoveredFinding(&o))
			reported[o.Scope] = true
		} else {
			found = append(found, r.slowRecoveryFinding(&o))
		}
	}
	for _, recovery := range recoveries {
		if recovery.duration == history.Never && !reported[recovery.Scope] {
			found = append(found, r.neverRecoveredFinding(&outage.Outage{
				Scope: recovery.Scope, Requests: recovery.requests, Verdict: outage.Undecided,
				Gap: interval{From: r.healedAt, To: r.in.History.Ops.End()}}))
		}
	}
	for i := range found {
		f := &found[i]
		if _, known := r.threads[f.Node]; !known && f.Node != "" {
			r.threads[f.Node] = endedThreads(ctx, r.in, f.Node)
		}
		f.addThreads(r.threads[f.Node])
		f.Text += describeUnrestartedNodes(r.in, f.Time)
	}
	return found
}

// neverRecoveredFinding describes an outage that lasted from the last heal to the end of the run. A
// proved outage gets [class.Stuck], which is a violation, unless another checker reports its cause:
// [Availability] if the whole cluster was down, or [NodeHealth] if the node exited. All other
// outages get [class.Never], which leaves the verdict Unknown.
func (r *recoveryCheck) neverRecoveredFinding(o *outage.Outage) Finding {
	t, sinceHeal := r.in.timeline(), interval{From: r.healedAt, To: r.in.History.Ops.End()}
	f := outageFinding(o)
	f.Class, f.Time, f.Until = string(class.Never), r.healedAt, 0
	if o.Verdict == outage.Proved && r.anySucceeded && !t.EndedSince(o.Node, r.healedAt) {
		f.Class = string(class.Stuck)
	}
	f.Text = r.neverRecoveredSummary(o, sinceHeal) +
		fmt.Sprintf("\nThe last fault ended at %s, and the run at %s.",
			phrase.Time(sinceHeal.From), phrase.Time(sinceHeal.To))
	if o.Verdict == outage.Undecided && len(o.Exemptions) > 0 {
		f.Text += "\nThe store may not be at fault: " + o.Decisive().Reason + "."
	}
	if o.Node != "" {
		f.Text += describeLastFault(r.in, o.Node, r.healedAt+1,
			t.At(o.Node, r.healedAt).State == timeline.Booting)
	}
	r.addAttempts(&f, o, sinceHeal)
	d := r.in.outages().Diagnose(o.Scope, cmp.Or(o.Counted, sinceHeal), r.in.Promises.RecoveryLimit)
	if o.Verdict != outage.Proved {
		d.Nodes = nil // the statuses would suggest an outage
	}
	f.addState(d)
	return f
}

// neverRecoveredSummary returns the first line of [recoveryCheck.neverRecoveredFinding]. It blames
// the store only if the outage is proved, because an interrupted run ends right after its heal and
// leaves no time to recover.
func (r *recoveryCheck) neverRecoveredSummary(o *outage.Outage, sinceHeal interval) string {
	what, length := whatFailed(o), roundSeconds(sinceHeal.Length())
	switch {
	case o.Verdict == outage.Proved:
		return fmt.Sprintf("No %s succeeded in the %s from the end of the last fault to the end of "+
			"the run; the recovery limit is %s.", what, length, roundSeconds(o.Limit))
	case o.F == outage.Status && r.respondingSince(o.Node) != history.Never:
		return fmt.Sprintf("The run ended without a final status of %s, so its recovery could not be "+
			"checked.", o.Node)
	case o.F != outage.Status && len(o.Requests)+len(o.Exemptions) == 0:
		return fmt.Sprintf("The run ended before recovery could be checked: clients attempted no "+
			"%s after the last fault.", what)
	}
	return fmt.Sprintf("The run ended %s after the last fault, before any %s had succeeded. That "+
		"alone does not prove an outage.", length, what)
}

// slowRecoveryFinding describes an outage that exceeded the limit, but did not last from the last
// heal to the end of the run.
func (r *recoveryCheck) slowRecoveryFinding(o *outage.Outage) Finding {
	whyRequired := "no fault was active"
	if len(o.Counted.Without(r.in.timeline().Idle(o.Counted))) > 0 {
		whyRequired = "only harmless faults were active"
	}
	if len(o.Counted.Without(r.in.outages().Healthy(""))) > 0 {
		whyRequired = "other keys were served"
	}
	f := outageFinding(o)
	f.Class = string(class.Slow)
	f.Text = outageSummary(o, whyRequired)
	if o.Verdict == outage.Undecided {
		f.Class, f.Text = string(class.BusyMachine), phrase.Capitalize(outageUndecided(o).Text)+"."
	}
	f.Text += describeOutageTimes(o)
	r.addAttempts(&f, o, o.Counted)
	f.addState(r.in.outages().Diagnose(o.Scope, o.Counted, o.Limit))
	return f
}

// addAttempts adds the errors of failed requests to f. The scope of o determines which requests are
// shown.
func (r *recoveryCheck) addAttempts(f *Finding, o *outage.Outage, during interval) {
	switch {
	case o.F == outage.Status: // the history has no status requests, so show client requests
		f.addErrors(r.in, r.afterHeal.Where(servicelevel.Scope{Node: o.Node}.Includes))
	case o.Key != "": // a key gets few requests, so all of them are shown
		f.Text += describeWritePause(r.in, o.Counted)
		f.addErrors(r.in, o.Requests)
	default:
		// Unlike o.Requests, this includes the requests that a node is allowed to refuse.
		requests := r.in.outages().Requests.Where(o.Includes)
		f.addAttempts(r.in, requests, during)
		isWholeNode := o.Node != "" && o.F == ""
		if isWholeNode && r.anySucceeded && requests.FirstSuccess() == history.Never {
			f.Text += "\nThis node never served a client; if only the leader does, the system file " +
				`needs "serves: leader".`
		}
	}
}
