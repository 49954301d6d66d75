package apicheck

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/observe/api"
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
	t, err := newTable(in)
	if err != nil {
		res.Reason = err.Error()
		return res
	}
	res.Findings = t.findings(func(r *row) api.Comparison { return r.Across }, t.changeFinding)
	var survived []string // the names of faults
	for _, c := range t.checkpoints {
		isSame, isInDoubt := false, false
		for _, r := range c.rows {
			isSame = isSame || slices.ContainsFunc(r.cells, func(c cell) bool { return c.across })
			isInDoubt = t.addGap(&res, r) || isInDoubt || r.Across.Differs()
		}
		if isSame && !isInDoubt {
			survived = append(survived, c.faults...)
		}
	}
	if len(survived) > 0 {
		res.Summary = "responses were the same before and after " +
			strings.Join(collect.Distinct(survived), ", ")
	} else if res.Reason == "" {
		res.Skip("responses were not compared before and after a fault without writes", "")
	}
	return conclude(res)
}

// addGap reports whether a row was not compared across the faults before it, although it should
// have been. It then adds a note to res and, unless the run has made up for it, a reason.
func (t *table) addGap(res *check.Result, r *row) bool {
	c := r.at
	why := cmp.Or(r.doubt, r.Across.NotCompared)
	if len(c.faults) > 0 && c.previous.Unsettled {
		why = unsettled
	}
	changedWithoutFault := r.Across.NotCompared == api.LateWrite || r.Across.NotCompared == drifts
	if why == "" || len(c.faults) == 0 && !changedWithoutFault || !t.wasAnsweredBefore(r) {
		return false
	}
	across := cmp.Or(phrase.List(c.faults), "a time without writes")
	res.Notes = collect.AppendUnique(res.Notes, fmt.Sprintf("The read %s was not compared across %s "+
		"at %s, since %s.", r.Name, across, phrase.Time(c.previous.ended), why))
	// Once the run knows how long the state changes, it waits that long at the following faults.
	isMadeUp := why == drifts && slices.ContainsFunc(t.checkpoints, func(later *checkpoint) bool {
		return later.Began > c.Began && slices.Equal(later.faults, c.faults) &&
			later.previous.Settle >= t.drift()
	})
	// Every node refused the read before an upgrade, or failed it before and after a fault.
	hadNothingToLose := why == api.NewRead || why == api.NoResponse
	if isMadeUp || hadNothingToLose {
		return !hadNothingToLose
	}
	res.Code, res.BlockedBy = "a read was not compared across a fault", ""
	res.Reason = fmt.Sprintf("the read %s was not compared across %s, since %s", r.Name, across, why)
	switch why {
	case unsettled, unstable:
		res.BlockedBy = cause.BlockedByOutage
	case api.MayBeAdded:
		res.Reason += "; if that is intended, add the field to \"ignore\" until the old build has it too"
	case api.NextPageUnknown, api.PageFailed, api.PagesRepeat, api.TooManyPages:
		res.Reason += "; " + pagesAdvice
	case drifts:
		res.Reason += "; raftcheck doctor --write measures for how long, so that runs can wait"
	}
	return true
}

// wasAnsweredBefore reports whether an earlier checkpoint got a response to the read of a row.
func (t *table) wasAnsweredBefore(r *row) bool {
	for c := r.at.previous; c != nil; c = c.previous {
		if slices.ContainsFunc(c.rows, func(earlier *row) bool {
			return earlier.Name == r.Name && len(earlier.Responses()) > 0
		}) {
			return true
		}
	}
	return r.at.previous.Unsettled // nothing is known about the read
}

// changeFinding describes a row that has changed since the last checkpoint.
func (t *table) changeFinding(r *row) check.Finding {
	c, before, h := r.at, r.at.previous, t.in.History
	event := "without any write"
	if faults := faultsBetween(h, before.ended, c.Began, ""); len(faults) > 0 {
		event = "after " + phrase.List(faults) + ", although no client wrote"
	}
	f := t.newFinding(class.StateChanged, r, "The response to "+r.Name+" changed "+event+".")
	f.Text += "\nThe first difference is in " + phrase.Inline(r.Across.First.String()) + ":"
	earlier := r.Previous.Responses()
	addReplies(&f, earlier, r.Across.First, "before")
	addReplies(&f, t.asOneBuild(r, r.Responses(), earlier), r.Across.First, "after")
	knowsBothLeaders := before.Leader != "" && c.Leader != ""
	if knowsBothLeaders && before.Leader != c.Leader {
		f.Text += "\nThe leader changed from " + before.Leader + " to " + c.Leader + "."
	}
	f.Text += t.describePasts(c, nodesOf(slices.Concat(earlier, r.Responses()))) +
		t.advice("\n", r.Name) +
		"\nIf the state changes by itself after writes, set \"settle\" in the section \"api\"."
	return f
}
