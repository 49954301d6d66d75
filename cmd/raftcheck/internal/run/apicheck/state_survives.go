package apicheck

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// StateSurvives checks that responses stay the same from one checkpoint to the next, if no client
// writes in between.
type StateSurvives struct{}

// Name implements [check.Checker].
func (StateSurvives) Name() string { return api.StateSurvives }

// Needs returns the checker's [check.Evidence]: an empty store has nothing to lose.
func (StateSurvives) Needs() check.Evidence { return check.AnyWrite }

// Check implements [check.Checker].
func (StateSurvives) Check(_ context.Context, in *check.Input) check.Result {
	res := check.Result{Property: "responses survive restarts and leader changes"}
	checkpoints, err := readCheckpoints(in.History)
	if err != nil {
		res.Reason = err.Error()
		return res
	}
	var survived []string // the names of faults
	for _, c := range checkpoints {
		if !slices.ContainsFunc(c.readings, func(r reading) bool { return r.previous != nil }) {
			continue
		}
		wrong := c.proved(in, api.Changed, &res)
		switch late, mayLand := lateWrite(in, c.Began); {
		case len(wrong) > 0 && mayLand:
			res.Notes = append(res.Notes, fmt.Sprintf("The response to %s changed between %s and %s. "+
				"That is exempt, since the write at %s had no known outcome, and may have taken effect "+
				"late.", wrong[0].Name, phrase.Time(c.previous.ended), phrase.Time(c.Began),
				phrase.Time(late)))
		case len(wrong) > 0:
			res.Findings = append(res.Findings, c.changeFinding(in, wrong))
		default:
			for _, f := range in.History.Faults() {
				if f.Installed && f.Asked >= c.previous.ended && f.Asked <= c.Began {
					survived = collect.AppendUnique(survived, f.Name)
				}
			}
		}
	}
	if len(survived) > 0 {
		res.Summary = "responses were the same before and after " + strings.Join(survived, ", ")
	} else if res.Reason == "" {
		res.Validity = check.NotObservable
		res.Reason = "responses were not compared before and after a fault without writes"
	}
	return conclude(res)
}

// timeoutLatency is the latency from which a write without a known outcome may have timed out.
const timeoutLatency = time.Second

// lateWrite looks for a write that may have taken effect as late as the time at, and returns when
// it began. Such a write has an unknown outcome, and a fault or a slow node may have held it up on
// its way to the leader. It does not count if all nodes have been restarted since.
func lateWrite(in *check.Input, at time.Duration) (began time.Duration, ok bool) {
	calls, _ := in.Calls() // other checkers report the error
	faults := in.History.Faults()
	for _, call := range slices.Backward(calls) {
		if call.Outcome != history.Info || call.From > at {
			continue
		}
		ended := in.History.Ended(&call)
		metFault := slices.ContainsFunc(faults, func(f history.Fault) bool {
			return f.Harms != history.HarmsNothing && f.Asked <= ended && call.From <= f.To
		})
		allRestarted := slices.ContainsFunc(faults, func(f history.Fault) bool {
			endsAll := slices.Contains([]string{faultname.KillAll, faultname.DiskPower}, f.Name) &&
				len(f.Nodes) >= len(in.Promises.Members)
			return endsAll && f.Installed && ended < f.Asked && f.Asked < at
		})
		wasHeldUp := metFault || ended-call.From >= timeoutLatency
		if wasHeldUp && !allRestarted {
			return call.From, true
		}
	}
	return 0, false
}

// changeFinding describes the first of the readings that have changed since the last checkpoint.
func (c *checkpoint) changeFinding(in *check.Input, wrong []reading) check.Finding {
	r, before := wrong[0], c.previous
	event := "without any write"
	if faults := faultsBetween(in.History, before.ended, c.Began, ""); len(faults) > 0 {
		event = "after " + phrase.List(faults) + ", although no client wrote"
	}
	f := c.newFinding(in, class.StateChanged, r, "The response to "+r.Name+" changed "+event+".")
	f.Text += "\nThe first difference is in " + phrase.Inline(r.field.String()) + ":"
	addReplies(&f, r.previous.Responses(), r.field, "before")
	addReplies(&f, r.Responses(), r.field, "after")
	knowsBothLeaders := before.Leader != "" && c.Leader != ""
	if knowsBothLeaders && before.Leader != c.Leader {
		f.Text += "\nThe leader changed from " + before.Leader + " to " + c.Leader + "."
	}
	nodes := nodesOf(slices.Concat(r.previous.Responses(), r.Responses()))
	f.Text += c.describePasts(in.History, nodes) + otherReads(wrong) +
		"\nIf this may change by itself, use \"ignore\" or \"settle\" in the section \"api\"."
	return f
}
