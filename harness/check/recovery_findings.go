package check

import (
	"context"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/outage"
	"github.com/raftcheck/raftcheck/harness/internal/service"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/class"
	"github.com/raftcheck/raftcheck/internal/phrase"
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
		if _, known := r.threadErrors[f.Node]; !known && f.Node != "" {
			r.threadErrors[f.Node] = endedThreads(ctx, r.in, f.Node)
		}
		f.Text += r.threadErrors[f.Node] + outlivedDiskErrors(r.in, f.Time)
	}
	return found
}

// neverCameBack describes an outage that lasted from the heal to the end. Its class is stuck if it
// is proved, unless [Availability] or [NodeHealth] report its cause.
func (r *recoveryCheck) neverCameBack(o *outage.Outage) Finding {
	t, what := r.in.timeline(), whatFailed(o)
	f := outageFinding(o)
	f.Class, f.Time, f.Until = string(class.Never), r.healed, 0
	if o.Verdict == outage.Proved && r.answered && !t.EndedSince(o.Node, r.healed) {
		f.Class = string(class.Stuck)
	}
	if o.F == outage.Status && r.restartedBy(o.Node) != history.Never {
		what = "last " + what
	}
	f.Text = fmt.Sprintf("No %s succeeded after the heal at %s.", what, phrase.Time(r.healed))
	if o.Node != "" {
		f.Text += describeLastFault(r.in, o.Node, r.healed+1,
			t.At(o.Node, r.healed).State == timeline.Booting)
	}
	f.Text += r.tried(o, gap{From: r.healed, To: r.in.History.Ops.End()})
	return f
}

// tooSlow describes any other outage.
func (r *recoveryCheck) tooSlow(o *outage.Outage) Finding {
	although := "nothing was broken"
	if len(o.Counted.Without(r.in.outages().Healthy(""))) > 0 {
		although = "other keys were served"
	}
	f := outageFinding(o)
	f.Class = string(class.Slow)
	f.Text = fmt.Sprintf("From %s to %s no %s succeeded, although %s; it should have worked within "+
		"%.3f s", phrase.Time(f.Time), phrase.Time(f.Until), whatFailed(o), although, o.Limit.Seconds())
	if o.Verdict == outage.Undecided {
		f.Class = string(class.BusyMachine)
		f.Text += "; but " + o.Decisive().Reason
	}
	f.Text += "." + r.tried(o, o.Counted)
	return f
}

// tried returns [describeAttempts] for a part of an outage.
func (r *recoveryCheck) tried(o *outage.Outage, during gap) string {
	switch {
	case o.F == outage.Status: // these requests are not in the history, but those of clients are
		return describeErrors(r.in, r.afterHeal.Where(service.Scope{Node: o.Node}.Includes))
	case o.Key != "": // a key gets few requests, so all of them are shown
		return describeHeldWrites(r.in, o.Counted) + describeErrors(r.in, o.Requests)
	}
	requests := r.in.outages().Requests.Where(o.Includes) // also those that a node may refuse
	text := describeAttempts(r.in, requests, during)
	if o.Node != "" && o.F == "" && r.answered && requests.FirstSuccess() == history.Never {
		text += "\n  This node never served a client; if only the leader does, the system file " +
			`needs "serves: leader".`
	}
	return text
}
