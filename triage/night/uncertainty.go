package night

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/triage/failure"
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

// Doubts describes the [Results.Uncertainties], and the open failures that leave the night unknown.
func (s *Results) Doubts() []string {
	all := textsOf(s.Uncertainties())
	if len(s.Plans) == 0 {
		return all
	}
	for _, f := range s.Failures() {
		if f.IsUnresolved() {
			all = append(all, f.Name()+" did not occur, but is not shown to be fixed")
		}
	}
	return all
}

func textsOf(all []Uncertainty) (texts []string) {
	for _, u := range all {
		texts = append(texts, strings.Join(append([]string{u.Text}, u.Details...), "; "))
	}
	return texts
}

// Uncertainties returns the uncertainties of the night: an unreadable list of open failures,
// controls that were missed or undecided, requests that have lost their evidence, and searches that
// tested too little.
func (s *Results) Uncertainties() (all []Uncertainty) {
	if s.Lost != "" {
		all = append(all, Uncertainty{Text: s.Lost, ToDo: "restore the list of open failures"})
	}
	all = slices.Concat(all, s.controlUncertainties(), s.lostEvidence())
	for _, l := range s.Lines() {
		switch {
		case l.Search && l.Outcome == failure.NotRun:
			u := Uncertainty{Text: "the " + l.Name + " made no run: " + strings.Join(l.Why, "; "),
				ToDo: RaiseBudget}
			if l.Booting {
				u.ToDo = "find out whether the boot hangs; the logs of the nodes are in " + l.Dir
			} else if len(l.whyMissing) > 0 {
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
