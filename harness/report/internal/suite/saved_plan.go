package suite

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/report/internal/render"
)

// SavedPlan is the plan of a failure, which later nights repeat until the failure is fixed.
type SavedPlan struct {
	// Failure is the title that the failure of System had when the plan was saved.
	System  string `json:"system,omitempty"`
	Failure string `json:"failure"`
	// Text is the content of the regression file, File its path, and Link the link to it from the
	// page of the suite.
	Text string `json:"text"`
	File string `json:"file,omitempty"`
	Link string `json:"link,omitempty"`
	// Shrunk is false if the plan is that of the run which showed the failure.
	Shrunk bool `json:"shrunk"`
	// The plan failed in ReplaysFailed of Replays new runs when it was saved.
	ReplaysFailed int `json:"replays_failed"`
	Replays       int `json:"replays"`
	// Needed is the number of passes that show a fix.
	Needed int `json:"needed"`
	// Entry is the text that makes the failure a known issue.
	Entry string `json:"entry,omitempty"`
}

// NeedsPlan reports whether a failure of [Suite.Sum] broke a promise tonight, is not known, and has
// no saved plan.
func (s *Suite) NeedsPlan(f Failure) bool {
	return f.Outcome == render.RunInvalid && len(f.Runs) > 0 && f.Known == "" &&
		!slices.ContainsFunc(s.Plans, func(p SavedPlan) bool {
			return p.System == f.System && slices.Contains(f.names, p.Failure)
		})
}

// RunsWanted returns how many more runs of a plan could tell something tonight.
func (s *Suite) RunsWanted(p SavedPlan) int {
	n := p.Needed
	for i := range s.Runs {
		if r := &s.Runs[i]; r.System == p.System && r.PlanOf == p.Failure {
			n--
		}
	}
	return max(n, 0)
}

// FailureSet returns a key that is the same for runs which broke promises in the same ways.
func (r *SuiteRun) FailureSet() string {
	var names []string
	for _, p := range r.problems() {
		if p.Outcome != render.RunUnknown {
			names = append(names, p.Failure()+render.Prefixed(", known as ", p.Known))
		}
	}
	slices.Sort(names)
	return strings.Join(slices.Compact(names), "\n")
}
