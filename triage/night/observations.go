package night

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
)

// TestedInputs returns the builds and files that the run tested.
func (r *Run) TestedInputs() ledger.Inputs {
	if r.Attached { // the cluster may have been redeployed before any run
		return nil
	}
	return ledger.InputsOf(r.Builds, r.Inputs...)
}

// biasesRates reports whether the run could only fail, or only pass. That holds for a run that
// ended early, and for the runs of a search without a setup, if others have one.
func (r *Run) biasesRates(searchHasSetup bool) bool {
	return r.Cut || r.Search && searchHasSetup && r.SearchSetup == ledger.SearchSetup{}
}

// roundOf returns what tonight's runs say about a failure and its plan.
func (s *Results) roundOf(f *Failure, plan *SavedPlan) (round ledger.Round) {
	isFailure := func(p failure.Problem) bool { return f.includes(p.Outcome, p.Failure()) }
	for _, r := range s.runs() {
		isReplay := plan.isPlanOf(r)
		shows := f.symptomIndex(r, r.Problems) >= 0 || isReplay && r.Observed == failure.Shown
		if !shows && !isReplay && (r.System != f.System || !r.Search) {
			continue
		}
		e := ledger.Entry{Result: failure.Inconclusive, Runs: 1, Source: ledger.Uncounted,
			Inputs: r.TestedInputs()}
		switch {
		case isReplay && (!shows || !r.Cut):
			e.Source = ledger.Plan
		case r.Search && r.Outcome != failure.NotRun && !r.biasesRates(true):
			e.Source, e.Setup = ledger.Search, r.SearchSetup
		}
		switch {
		case shows:
			e.Result, e.IsEffect = failure.Shown, !slices.ContainsFunc(r.Causes(), isFailure)
		case r.Outcome == failure.NotRun:
			e.Runs, e.Why = 0, strings.Join(r.Why, "; ")
		case isReplay && r.Observed != failure.Passed:
			_, e.Why = r.whyUndecided()
		case isReplay || r.Outcome.HasVerdict():
			e.Result = failure.Passed
		}
		for i := 0; !shows && i < len(r.Problems); i++ {
			e.Others = append(e.Others, r.Problems[i].Failure())
		}
		round.Add(e)
	}
	return round
}

// matrixRoundOf returns what tonight's runs say about a failure, with the runs of the matrix as its
// plan. Only their builds tell them apart.
func (s *Results) matrixRoundOf(f *Failure) (round ledger.Round) {
	for _, r := range s.runs() {
		e := ledger.Entry{Result: failure.Passed, Runs: 1}
		if r.Search || !r.PlanOf.IsZero() || r.Cut {
			e.Source = ledger.Uncounted
		}
		couldShow := r.Outcome.HasVerdict() || f.Outcome != failure.Invalid && r.Outcome != failure.NotRun
		if f.symptomIndex(r, r.Problems) >= 0 {
			e.Result = failure.Shown
		} else if e.Source != ledger.Plan || !f.groups[r.Group] || !couldShow {
			continue
		}
		if e.Inputs = ledger.InputsOf(r.Builds); e.Inputs == nil { // its cluster may not have started
			e.Inputs = ledger.InputsOf(f.details.Nights[0].builds)
		}
		round.Add(e)
	}
	return round
}

// statusOf returns how far tonight has come with the proof of a plan.
func (s *Results) statusOf(f *Failure, plan *SavedPlan) ledger.Status {
	status := plan.Status(s.roundOf(f, plan), s.Branch)
	if plan.Blocked != "" { // tonight's search may be as blind as its replays
		status.Needed = plan.Needed
	}
	return status
}

// RunsWanted returns how many more runs of a plan would be useful tonight. It counts on the passes
// that a search which has yet to run will probably add. That search may get only half the budget.
func (s *Results) RunsWanted(plan SavedPlan) int {
	if slices.ContainsFunc(s.runs(), func(r *Run) bool {
		return r.System == plan.System && r.Outcome == failure.NotRun &&
			r.SearchSetup.Covers(plan.Search.Setup)
	}) {
		plan.Search.Passed += plan.Search.Expected / 2 / s.shards()
	}
	return ownerOf(&plan, s.failuresWith([]SavedPlan{plan})).details.Proof.RunsWanted()
}
