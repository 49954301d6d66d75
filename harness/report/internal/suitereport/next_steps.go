package suitereport

import (
	"cmp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
	"github.com/raftcheck/raftcheck/internal/triage/night"
)

// headline says in one sentence what the night found.
func (s *Suite) headline(verdict failure.Outcome) string {
	var broken, fresh, unresolved int
	found := "No failure"
	for _, f := range s.failing() {
		switch {
		case f.isUnresolved():
			unresolved++
		case f.Outcome != failure.Invalid:
		case f.Known != "":
			found = "Only known issues"
		default:
			if broken++; f.State == night.New {
				fresh++
			}
		}
	}
	decided := s.Results().Tally().Decided()
	runs := " in " + phrase.Count(decided, "run")
	switch {
	case broken > 0 && fresh == broken:
		return "Found " + phrase.Count(fresh, "new failure") + runs + "."
	case verdict == failure.Invalid:
		return "Found " + phrase.Count(max(broken, 1), "distinct failure") + runs + "."
	case verdict == failure.Failed:
		return "raftcheck itself failed in " + phrase.Count(s.Count(failure.Failed), "run") + "."
	case verdict == failure.Valid:
		return found + runs + "."
	case decided == 0:
		return "No run had a verdict, so this night says nothing about the store."
	case unresolved > 0:
		return found + runs + ", but " + phrase.Count(unresolved, "earlier failure") +
			" may not be fixed."
	}
	return found + runs + ", but the test is incomplete."
}

// actionable returns the failures that somebody must act on, the worst first.
func (s *Suite) actionable() []Failure {
	return slices.DeleteFunc(s.failing(), func(f Failure) bool { return f.toDo() == "" })
}

// accepted returns tonight's failures that known issues explain in full.
func (s *Suite) accepted() []Failure {
	return slices.DeleteFunc(s.failing(), func(f Failure) bool { return f.toDo() != "" })
}

// toDo says what to do about a failure of [Suite.failing]. It is empty if nothing is needed.
func (f *Failure) toDo() string {
	switch {
	case f.isUnresolved():
		return f.advice()
	case f.Known != "" && len(f.tracked().NewSymptoms) == 0:
		return ""
	case f.Known != "":
		return "check whether the new symptom of this known issue is a second bug"
	case f.Outcome == failure.Failed:
		return "remove the cause of this error, and run the night again"
	case f.Outcome == failure.Unknown:
		return "remove the cause, so that these runs get a verdict"
	}
	return "replay the run to reproduce the bug, and fix it"
}

// change is a change to the setup of the night, with all that calls for it.
type change struct {
	ToDo        string
	Why, Accept []string
}

// changes returns what must change, apart from failures, before a night can pass. The budget comes
// last, since more time does not help with the other changes.
func (s *Suite) changes() (all []change) {
	doubts := append(s.Results().Doubts(), s.missingRuns()...)
	for _, isBudget := range []bool{false, true} {
		for _, d := range doubts {
			if (d.ToDo == night.RaiseBudget) != isBudget {
				continue
			}
			c := collect.FindOrAdd(&all, change{ToDo: d.ToDo},
				func(c change) bool { return c.ToDo == d.ToDo })
			for _, why := range append([]string{d.Text}, d.Details...) {
				c.Why = collect.AppendUnique(c.Why, why)
			}
			if d.Accept != "" {
				c.Accept = append(c.Accept, d.Accept)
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
	for _, l := range s.Results().Lines() {
		if l.Outcome == failure.NotRun && !l.IsFolded() {
			why := strings.Join(l.Reasons(), "; ")
			if reasons = render.ByReason(reasons, why, l.Name); l.OutOfBudget {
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
