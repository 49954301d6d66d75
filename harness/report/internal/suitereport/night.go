package suitereport

import (
	"time"

	"github.com/raftcheck/raftcheck/internal/triage/failure"
	"github.com/raftcheck/raftcheck/internal/triage/night"
)

// These types have the same fields as their counterparts in package night, which evaluates the
// runs. They add the methods that render them, and the methods that earlier releases export.
type (
	// SuiteRun is one run of a suite.
	SuiteRun night.Run
	// Failure groups the runs of a system that failed for the same reason.
	Failure night.Failure
)

// Results returns the suite as package night sees it. It shares the runs and plans of s. It is for
// the commands of raftcheck.
func (s *Suite) Results() *night.Results {
	r := &night.Results{File: s.File, Began: s.Began, Took: s.Took, Shard: s.Shard, Missing: s.Missing,
		Lost: s.Lost, Nights: s.Nights, Plans: s.Plans, Commits: s.Commits, Owners: s.Owners,
		Known: s.Known, Controls: s.Controls}
	for i := range s.Runs {
		r.Runs = append(r.Runs, s.Runs[i].run())
	}
	return r
}

// Judge returns the outcome of the suite: the worst outcome of its runs, ignoring known issues.
// Runs that were not made leave the suite unknown, or cut short if only the budget was the reason.
//
// A search counts as one run, which is unknown if too few of its runs had a verdict. The suite is
// also unknown while a failure with a saved plan is neither known nor shown to be fixed, and while
// a control is missed or undecided, and not accepted.
func (s *Suite) Judge() failure.Outcome { return s.Results().Verdict() }

// Sum returns the failures of tonight and of earlier nights, the worst first, and new failures
// before older failures of the same severity.
func (s *Suite) Sum() (all []Failure) {
	for _, f := range s.Results().Failures() {
		all = append(all, Failure(f))
	}
	return all
}

// Remember takes over the history of the previous execution of the suite: its own results, the
// nights that it remembered, and the commits and plans of failures that are not fixed yet.
func (s *Suite) Remember(last *Suite) {
	next := last.Results().HandOn()
	s.Nights, s.Plans, s.Started = next.Nights, next.Plans, last.Started
	s.Commits = append(s.Commits, next.Commits...)
}

// LastRun returns the results of a combination on the latest night on which it ran, and the start
// of that night. It returns zero values if the combination never ran.
func (s *Suite) LastRun(group string) (night.NightGroup, time.Time) {
	return s.Results().LastRun(group)
}

// LeftOut reports whether a combination was planned last night but not run.
func (s *Suite) LeftOut(group string) bool { return s.Results().LeftOut(group) }

// Beside returns the usual overhead of a run of a combination, which is its time in addition to the
// clients' work, or 0 if nothing is known.
func (s *Suite) Beside(group string) time.Duration { return s.Results().Beside(group) }

// NeedsPlan reports whether a failure of [Suite.Sum] broke a promise tonight, is not known, and has
// no saved plan.
func (s *Suite) NeedsPlan(f Failure) bool { return s.Results().NeedsPlan(night.Failure(f)) }

// RunsWanted returns how many more runs of a plan would be useful tonight.
func (s *Suite) RunsWanted(plan night.SavedPlan) int { return s.Results().RunsWanted(plan) }

func (r *SuiteRun) run() *night.Run { return (*night.Run)(r) }

// Causes returns the problems that no other problem of the run explains, one for each failure.
func (r *SuiteRun) Causes() []failure.Problem { return r.run().Causes() }

// Beside returns the overhead of the run, which is its time in addition to the clients' work, or 0
// if that is not known.
func (r *SuiteRun) Beside() time.Duration { return r.run().Beside() }

// FailureSet returns a key made of the run's failures, and whether each is known. It is empty for a
// run that is valid or unknown.
func (r *SuiteRun) FailureSet() string { return r.run().FailureSet() }

// Name returns the system and the title.
func (f *Failure) Name() string { return (*night.Failure)(f).Name() }

func (f *Failure) displayName() string { return (*night.Failure)(f).DisplayName() }

func (f *Failure) tracked() *night.Details { return (*night.Failure)(f).Details() }

func (f *Failure) isUnresolved() bool { return (*night.Failure)(f).IsUnresolved() }
