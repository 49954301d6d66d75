package check

import (
	"context"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/outage"
	"github.com/raftcheck/raftcheck/harness/internal/service"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// findings returns a finding for each outage that is not exempt, and for each other node or key
// that did not respond after the heal.
func (r *recoveryCheck) findings(
	ctx context.Context, comebacks []comeback, outages []outage.Outage,
) (found []Finding) {
	reported := map[service.Scope]bool{}
	for _, o := range withVerdict(outages, outage.Proved, outage.Undecided) {
		if r.healed > 0 && o.LastSuccess <= r.healed && r.healed < o.Gap.To {
			found, reported[o.Scope] = append(found, r.neverCameBack(&o)), true
		} else {
			found = append(found, r.tooSlow(&o))
		}
	}
	for _, c := range comebacks {
		if c.took == history.Never && !reported[c.Scope] {
			found = append(found, r.neverCameBack(&outage.Outage{Scope: c.Scope, Requests: c.requests,
				Verdict: outage.Undecided, Gap: gap{From: r.healed, To: r.in.History.Ops.End()}}))
		}
	}
	for i := range found {
		f := &found[i]
		if _, known := r.threads[f.Node]; !known && f.Node != "" {
			r.threads[f.Node] = endedThreads(ctx, r.in, f.Node)
		}
		f.addThreads(r.threads[f.Node])
		f.Text += outlivedDiskErrors(r.in, f.Time)
	}
	return found
}

// neverCameBack describes an outage that lasted from the heal to the end. Its class is stuck if it
// is proved, unless [Availability] or [NodeHealth] report its cause.
func (r *recoveryCheck) neverCameBack(o *outage.Outage) Finding {
	t, rest := r.in.timeline(), gap{From: r.healed, To: r.in.History.Ops.End()}
	f := outageFinding(o)
	f.Class, f.Time, f.Until = string(class.Never), r.healed, 0
	if o.Verdict == outage.Proved && r.answered && !t.EndedSince(o.Node, r.healed) {
		f.Class = string(class.Stuck)
	}
	f.Text = r.summarizeSilence(o, rest) +
		fmt.Sprintf("\nThe last fault ended at %s, and the run at %s.",
			phrase.Time(rest.From), phrase.Time(rest.To))
	if o.Verdict == outage.Undecided && len(o.Exemptions) > 0 {
		f.Text += "\nThe store may not be at fault: " + o.Decisive().Reason + "."
	}
	if o.Node != "" {
		f.Text += describeLastFault(r.in, o.Node, r.healed+1,
			t.At(o.Node, r.healed).State == timeline.Booting)
	}
	r.addAttempts(&f, o, rest)
	return f
}

// summarizeSilence returns the summary for [recoveryCheck.neverCameBack]. It blames the store only
// if the outage is proved: an interrupted run ends right after its heal.
func (r *recoveryCheck) summarizeSilence(o *outage.Outage, rest gap) string {
	what, length := whatFailed(o), roundSeconds(rest.Length())
	switch {
	case o.Verdict == outage.Proved:
		return fmt.Sprintf("No %s succeeded in the %s from the end of the last fault to the end of "+
			"the run; "+
			"the recovery limit is %s.", what, length, roundSeconds(o.Limit))
	case o.F == outage.Status && r.restartedBy(o.Node) != history.Never:
		return fmt.Sprintf("The run ended without a final status of %s, so its recovery could not be "+
			"checked.", o.Node)
	case o.F != outage.Status && len(o.Requests)+len(o.Exemptions) == 0:
		return fmt.Sprintf("The run ended before recovery could be checked: clients attempted no "+
			"%s after the last fault.", what)
	}
	return fmt.Sprintf("The run ended %s after the last fault, before any %s had succeeded. That "+
		"alone does not prove an outage.", length, what)
}

// tooSlow describes any other outage.
func (r *recoveryCheck) tooSlow(o *outage.Outage) Finding {
	although := "no fault was active"
	if len(o.Counted.Without(r.in.outages().Healthy(""))) > 0 {
		although = "other keys were served"
	}
	f := outageFinding(o)
	f.Class = string(class.Slow)
	f.Text = outageSummary(o, although)
	if o.Verdict == outage.Undecided {
		f.Class, f.Text = string(class.BusyMachine), phrase.Capitalize(outageUndecided(o).Text)+"."
	}
	f.Text += describeOutageTimes(o)
	r.addAttempts(&f, o, o.Counted)
	return f
}

// addAttempts is [Finding.addAttempts] with the requests that suit the scope of an outage.
func (r *recoveryCheck) addAttempts(f *Finding, o *outage.Outage, during gap) {
	switch {
	case o.F == outage.Status: // these requests are not in the history, but those of clients are
		f.addErrors(r.in, r.afterHeal.Where(service.Scope{Node: o.Node}.Includes))
	case o.Key != "": // a key gets few requests, so all of them are shown
		f.Text += describeHeldWrites(r.in, o.Counted)
		f.addErrors(r.in, o.Requests)
	default:
		requests := r.in.outages().Requests.Where(o.Includes) // also those that a node may refuse
		f.addAttempts(r.in, requests, during)
		if o.Node != "" && o.F == "" && r.answered && requests.FirstSuccess() == history.Never {
			f.Text += "\nThis node never served a client; if only the leader does, the system file " +
				`needs "serves: leader".`
		}
	}
}
