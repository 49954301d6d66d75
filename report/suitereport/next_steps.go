package suitereport

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// headline says in one sentence what the night found.
func (s *Suite) headline(verdict failure.Outcome) string {
	opening, unresolved := "No failure", 0
	for _, f := range s.openFailures() {
		if f.IsUnresolved() {
			unresolved++
		} else if f.Outcome == failure.Invalid && f.Known != "" {
			opening = "Only known issues"
		}
	}
	found, states := s.Found(), map[night.State]int{}
	for i := range found {
		states[new(listedFailure{Failure: found[i]}).shownState()]++
	}
	runs := " in " + s.Counts().String()
	if bugs := len(night.Bugs(found)); bugs < len(found) {
		runs = " (probably " + phrase.Count(bugs, "bug") + ")" + runs
	}
	// failures is at least 1, so that the first two cases do not match a night without failures.
	switch failures := max(len(found), 1); {
	case states[night.New] == failures:
		return "Found " + phrase.Count(failures, "new failure") + runs + "."
	case states[backAgain] == failures:
		return "Found " + phrase.Count(failures, "failure") + runs + ", back again after a fix."
	case verdict == failure.Invalid:
		return "Found " + phrase.Count(failures, "distinct failure") + runs + "."
	case verdict == failure.Failed:
		return "raftcheck itself failed in " + phrase.Count(s.Tally()[failure.Failed], "run") + "."
	case verdict == failure.Valid:
		return opening + runs + "."
	case s.Tally().Decided() == 0:
		return "No run had a verdict, so this night says nothing about the store."
	case unresolved > 0:
		return opening + runs + ", but " + phrase.Count(unresolved, "earlier failure") +
			" may not be fixed."
	}
	return opening + runs + ", but the test is incomplete."
}

// namesLine names tonight's new failures, or its other failures if none is new. It leaves out known
// issues, and may be empty.
func (s *Suite) namesLine() string {
	const maxNamed = 5
	var all, news []string
	for _, f := range night.Bugs(s.Found()) {
		all = append(all, f.DisplayName())
		if f.State == night.New {
			news = append(news, f.DisplayName())
		}
	}
	label, names := "Failing: ", all
	if len(news) > 0 {
		label, names = "New: ", news
	}
	if more := len(names) - maxNamed; more > 0 {
		names = append(names[:maxNamed], fmt.Sprintf("and %d more", more))
	}
	return render.Prefixed(label, strings.Join(names, "; "))
}

// actionableFailures returns the failures that somebody must act on, [byBug] and the worst first.
func (s *Suite) actionableFailures() []listedFailure {
	return byBug(slices.DeleteFunc(s.openFailures(),
		func(f listedFailure) bool { return !f.needsAction() }))
}

// acceptedFailures returns tonight's failures that known issues explain in full.
func (s *Suite) acceptedFailures() []listedFailure {
	return slices.DeleteFunc(s.openFailures(), func(f listedFailure) bool { return f.needsAction() })
}

// needsAction reports whether somebody must act on a failure.
func (f *listedFailure) needsAction() bool {
	isAccepted := f.Known != "" && len(f.Details().NewSymptoms) == 0
	return f.IsUnresolved() || len(f.Runs) > 0 && !isAccepted
}

// toDo says what to do about a failure. It is empty if nothing is needed, and for a bug to fix.
func (f *listedFailure) toDo() string {
	switch {
	case f.IsUnresolved():
		return f.advice()
	case !f.needsAction():
		return ""
	case f.Known != "":
		return "check whether the new finding of this known issue is a second bug"
	case f.Outcome == failure.Failed:
		return "remove the cause of this error, and run the night again"
	case f.Outcome == failure.Unknown:
		return "remove the cause, so that these runs get a verdict"
	}
	return ""
}

// setupChange is a change that the user must make to the test setup before a night can pass.
type setupChange struct {
	ToDo   string   // what to change
	Why    []string // the observations that require the change
	Accept []string // how to accept the situation instead
}

// setupChanges returns what must change, apart from failures, before a night can pass. Raising the
// time budget comes last, because more time does not solve the other problems.
func (s *Suite) setupChanges() (all []setupChange) {
	uncertainties := append(s.Uncertainties(), s.missingRuns()...)
	for _, isBudget := range []bool{false, true} {
		for _, uncertainty := range uncertainties {
			if s.Interrupted && uncertainty.ToDo == night.RaiseBudget { // the budget was not used up
				uncertainty.ToDo = night.Resume
			}
			if (uncertainty.ToDo == night.RaiseBudget) != isBudget {
				continue
			}
			c := collect.FindOrAdd(&all, setupChange{ToDo: uncertainty.ToDo},
				func(c setupChange) bool { return c.ToDo == uncertainty.ToDo })
			for _, why := range append([]string{uncertainty.Text}, uncertainty.Details...) {
				c.Why = collect.AppendUnique(c.Why, why)
			}
			if uncertainty.Accept != "" {
				c.Accept = append(c.Accept, uncertainty.Accept)
			}
		}
	}
	return all
}

// missingRuns describes the shards and the listed runs that have no result.
func (s *Suite) missingRuns() (all []night.Uncertainty) {
	for _, shard := range s.Missing {
		all = append(all, night.Uncertainty{Text: "shard " + shard + " is missing",
			ToDo: "run the missing shards, and merge again"})
	}
	var reasons []render.Reason
	toDo := map[string]string{}
	for _, l := range s.Lines() {
		if l.Outcome == failure.NotRun && !l.IsFolded() {
			why := strings.Join(l.Reasons(), "; ")
			reasons = render.AddReason(reasons, why, l.Name)
			if l.OutOfBudget {
				toDo[why] = night.RaiseBudget
			}
		}
	}
	for _, r := range reasons {
		all = append(all, night.Uncertainty{ToDo: cmp.Or(toDo[r.Why], night.Resume),
			Text: phrase.Count(len(r.Names), "run") + " not made (" + render.ListFirst(r.Names, 3) +
				"): " + r.Why})
	}
	return all
}

// sentence returns a text with a full stop, and with a capital letter unless it begins with the
// name of a file or a setting.
func sentence(text string) string {
	if first, _, _ := strings.Cut(text, " "); !strings.ContainsAny(first, "./_:") {
		text = phrase.Capitalize(text)
	}
	return strings.TrimSuffix(text, ".") + "."
}
