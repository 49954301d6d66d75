package night

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/triage/failure"
)

// Uncertainty is a reason why the verdict of a night is unknown, although no promise need be
// broken: for example, a search that made too few runs.
type Uncertainty struct {
	// Text says what happened, and ToDo what to change. Accept says how to accept it instead, if that
	// is possible.
	Text, ToDo, Accept string
	// Details are further lines of Text.
	Details []string
}

// Values of [Uncertainty.ToDo] that several uncertainties share.
const (
	RaiseBudget = "raise the budget"
	Resume      = "finish the night: repeat the command with --resume"
)

// Doubts returns the uncertainties of the night: an unreadable list of open failures, controls that
// were missed or undecided, and searches that tested too little.
func (s *Results) Doubts() (all []Uncertainty) {
	if s.Lost != "" {
		all = append(all, Uncertainty{Text: s.Lost, ToDo: "restore the list of open failures"})
	}
	all = append(all, s.controlUncertainties()...)
	for _, l := range s.Lines() {
		switch {
		case l.Search && l.Outcome == failure.NotRun:
			u := Uncertainty{Text: "the " + l.Name + " made no run: " + strings.Join(l.Why, "; "),
				ToDo: RaiseBudget}
			if len(l.whyMissing) > 0 {
				u.ToDo = s.adviceToFinish()
			}
			all = append(all, u)
		case l.Search && l.Outcome == failure.Unknown:
			for _, u := range l.uncertainties {
				u.Text = "the " + l.Name + " tested too little: " + u.Text
				all = append(all, u)
			}
		}
	}
	return all
}

// adviceToFinish says what to do about a search that ended early.
func (s *Results) adviceToFinish() string {
	if s.File == ExploreFile { // it cannot be resumed
		return "search again, with enough --budget"
	}
	return Resume
}

// hasUnresolved reports whether an open failure leaves the night unknown.
func (s *Results) hasUnresolved() bool {
	return len(s.Plans) > 0 &&
		slices.ContainsFunc(s.Failures(), func(f Failure) bool { return f.IsUnresolved() })
}
