package night

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/internal/stats"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// SearchSetup identifies how a search chooses and checks its runs. The zero value is unknown.
type SearchSetup struct {
	// Digest does not depend on the build or the seed. Budget limits the length of a run.
	Digest string        `json:"digest"`
	Budget time.Duration `json:"budget_ns"`
}

// covers reports whether a search can show what an earlier search has shown.
func (s SearchSetup) covers(earlier SearchSetup) bool {
	return s.Digest != "" && s.Digest == earlier.Digest && s.Budget >= earlier.Budget
}

// SearchEvidence compares the search of the night on which a failure last showed with the same
// search on later nights. Older nights are ignored, since a partial fix may have made the failure
// rarer. The zero value is no evidence.
type SearchEvidence struct {
	Setup SearchSetup `json:"setup"`
	// Rate counts the runs of builds with the bug. Others names the problems of the runs that did not
	// show the failure.
	Rate   confidence.Rate `json:"rate"`
	Others []string        `json:"others,omitempty"`
	// Passed counts the valid runs of other builds. Suspect counts their runs with a problem that is
	// not in Others, which may hide the failure or be the same bug in another form.
	Passed  int `json:"passed"`
	Suspect int `json:"suspect"`
	// Expected is the number of passes that the next night should add after a fix.
	Expected int `json:"expected"`
}

// measureSearch returns the rate of the failure in tonight's search. A run in which it follows from
// another failure does not count as failed, since fixing only the other failure would cure it.
func (f *Failure) measureSearch(s *Results) (e SearchEvidence) {
	isFailure := func(p failure.Problem) bool { return f.includes(p.Outcome, p.Failure()) }
	for _, o := range f.occurrences {
		if o.run.SearchSetup.Budget > e.Setup.Budget {
			e.Setup = o.run.SearchSetup
		}
	}
	for _, r := range s.searchRuns(f.System, e.Setup) {
		e.Rate.Runs++
		switch {
		case r.Outcome == failure.Valid:
			e.Expected++
		case slices.ContainsFunc(r.Causes(), isFailure):
			e.Rate.Failed++
		case !slices.ContainsFunc(r.Problems, isFailure):
			for _, p := range r.sortedProblems() {
				e.Others = collect.AppendUnique(e.Others, p.Failure())
			}
		}
	}
	e.Expected += e.Rate.Failed
	return e
}

// searchRuns returns tonight's completed runs of the searches that cover setup.
func (s *Results) searchRuns(system string, setup SearchSetup) []*Run {
	return slices.DeleteFunc(s.runs(), func(r *Run) bool {
		return r.System != system || !r.SearchSetup.covers(setup) ||
			r.Cut || r.Outcome == failure.NotRun
	})
}

// addNight counts the search runs of a night that did not show the failure.
func (e *SearchEvidence) addNight(runs []*Run, failedOn inputSet) {
	isNew := func(p failure.Problem) bool { return !slices.Contains(e.Others, p.Failure()) }
	e.Expected = 0
	for _, r := range runs {
		switch {
		case failedOn.covers(r.testedInputs()):
			e.Rate.Runs++
		case r.Outcome == failure.Valid:
			e.Passed++
			e.Expected++
		case slices.ContainsFunc(r.Problems, isNew):
			e.Suspect++
		}
	}
}

// chance returns the probability that a build with the bug does this well in the search, even if
// every suspect run had the failure. One failed run is left out, since only a failure that has been
// seen is tracked at all. A pass counts half, since a search prefers what it has tried least, and
// so may favor a bug on one night and not on the next.
//
// A result that is not significant by itself is no evidence, and gives 1. It usually belongs to a
// very rare bug, for which the rate of the plan is an overestimate already.
func (e *SearchEvidence) chance() float64 {
	if e.Rate.Failed < 2 {
		return 1
	}
	chance := stats.Fisher(e.Suspect, e.Suspect+e.Passed/2, e.Rate.Failed-1, e.Rate.Runs-1)
	if chance >= ChanceLimit {
		return 1
	}
	return chance
}

// Counts reports whether the search is evidence of a fix.
func (e *SearchEvidence) Counts() bool { return e.chance() < 1 }

// replaysNeeded returns how many passes of the plan prove a fix together with the search. Some are
// always needed, one of them tonight: only replays show that the necessary faults still take
// effect, and that the fix covers the case of the plan.
func (p *SavedPlan) replaysNeeded(search SearchEvidence) int {
	const minReplays = 10
	if !search.Counts() || p.Rate.Failed == 0 || p.Blocked != "" {
		return p.Needed
	}
	return min(p.Needed, max(p.Rate.PassesGiven(search.chance(), p.Relapsed), minReplays, p.Passed+1))
}

// expectedSearchPasses returns how many passes a search that has yet to run will probably add to
// the evidence of a plan. The search may get only half of the budget.
func (s *Results) expectedSearchPasses(p *SavedPlan) int {
	if !slices.ContainsFunc(s.runs(), func(r *Run) bool {
		return r.System == p.System && r.Outcome == failure.NotRun &&
			r.SearchSetup.covers(p.Search.Setup)
	}) {
		return 0
	}
	return p.Search.Expected / 2 / s.shards()
}
