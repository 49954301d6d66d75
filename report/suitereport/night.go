package suitereport

import (
	"time"

	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// These types have the same fields as their counterparts in package night, which evaluates the
// runs. They add methods for rendering, and forwarding methods that the public API must keep.
type (
	// SuiteRun is one run of a suite.
	SuiteRun night.Run
	// Failure groups the runs of a system that failed for the same reason.
	Failure night.Failure
)

// Results converts s to the type that package night evaluates. The result shares its runs and plans
// with s. It is meant for raftcheck's own commands.
func (s *Suite) Results() *night.Results {
	r := &night.Results{File: s.File, Began: s.Began, Took: s.Took, Shard: s.Shard, Missing: s.Missing,
		Lost: s.Lost, Nights: s.Nights, Plans: s.Plans, Commits: s.Commits, Owners: s.Owners,
		Known: s.Known, Controls: s.Controls, Branch: s.Branch}
	for i := range s.Runs {
		r.Runs = append(r.Runs, s.Runs[i].run())
	}
	return r
}

// Judge returns the outcome of the suite: the worst outcome of its runs, ignoring known issues.
// If planned runs did not take place, the outcome is unknown, or "cut short" if the time budget was
// the only reason.
//
// A search counts as one run, which is unknown if too few of its runs had a verdict. The outcome is
// also unknown if:
//   - a failure with a saved plan is neither a known issue nor shown to be fixed, or
//   - a positive control was missed or undecided, and the user has not accepted that.
func (s *Suite) Judge() failure.Outcome { return s.Results().Verdict() }

// Sum returns the failures of tonight and of earlier nights, the worst first, and new failures
// before older failures of the same severity.
func (s *Suite) Sum() (all []Failure) {
	for _, f := range s.Results().Failures() {
		all = append(all, Failure(f))
	}
	return all
}

// Remember copies into s the state that carries over from last, the previous execution of the
// suite: the summaries of that night and of earlier nights, and the commits and plans of unfixed
// failures.
func (s *Suite) Remember(last *Suite) {
	next := last.Results().HandOn()
	s.Nights, s.Plans, s.Started = next.Nights, next.Plans, last.Started
	s.Commits = append(s.Commits, next.Commits...)
}

// LastRun returns the latest results of a group, which is a combination of system, workload and
// faults, and the start of the night that produced them. It returns zero values if the group never
// ran.
func (s *Suite) LastRun(group string) (night.NightGroup, time.Time) {
	return s.Results().LastRun(group)
}

// LeftOut reports whether a group was planned last night but did not run.
func (s *Suite) LeftOut(group string) bool { return s.Results().LeftOut(group) }

// Beside returns the typical overhead of a run in a group: the time that it takes in addition to
// its workload. It returns 0 if that is not known.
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

// tracking returns the failure's record across nights: its counts, new symptoms and saved plan.
func (f *Failure) tracking() *night.Details { return (*night.Failure)(f).Details() }

// isUnresolved reports whether the failure did not occur tonight, but its saved plan has not proved
// a fix yet. Such a failure makes the night's verdict unknown.
func (f *Failure) isUnresolved() bool { return (*night.Failure)(f).IsUnresolved() }
