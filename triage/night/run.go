package night

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/notice"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// Run is one run of a suite.
type Run struct {
	// Name is unique in the suite.
	Name string `json:"name"`
	// Group is the name without the seed. System, Workload and FaultSet are its parts, as the suite
	// file names them. Number distinguishes the runs of a group, starting with 1, and is the same
	// each night.
	Group    string `json:"group"`
	System   string `json:"system,omitempty"`
	Workload string `json:"workload,omitempty"`
	FaultSet string `json:"fault_set,omitempty"`
	Seed     uint64 `json:"seed,omitempty"`
	Number   int    `json:"number,omitempty"`
	// Search reports that a search generated the run. Most such runs have no Dir, since it was
	// removed.
	Search bool `json:"search,omitempty"`
	// SearchSetup is set if the run counts for the failure rate of its search. A valid run that ended
	// early does not.
	SearchSetup ledger.SearchSetup `json:"search_setup,omitzero"`
	// Avoided names the writes and faults that the search left out of the run, since frequent failures
	// need them.
	Avoided []string `json:"avoided,omitempty"`
	// Attached reports that the run tests a cluster that was already running.
	Attached bool `json:"attached,omitempty"`
	// PlanOf is the [SavedPlan.Failure] of the plan that the run repeated, if any.
	PlanOf cause.ID `json:"plan_of,omitzero"`
	// Observed is what a run of a saved plan or of a regression file says about its failure, and
	// WhyInconclusive the reason if it says nothing.
	Observed        failure.Observation `json:"observed,omitempty"`
	WhyInconclusive string              `json:"why_inconclusive,omitempty"`
	// Measured names the failures whose rate with the plan of this run is saved in Dir.
	Measured []cause.ID `json:"measured,omitempty"`
	// Place is the reason for the run's position in the order of execution, such as "this combination
	// was not run last night".
	Place   string          `json:"place,omitempty"`
	Outcome failure.Outcome `json:"outcome"`
	// OutOfBudget reports that the budget left no time for the run.
	OutOfBudget bool `json:"out_of_budget,omitempty"`
	// Booting reports that the budget ended while the cluster of the run had not started yet.
	Booting bool `json:"booting,omitempty"`
	// Cut reports that the budget ended the run early, so that it rules out no failure.
	Cut bool `json:"cut,omitempty"`
	// Why explains the outcome, with a line for each promise. Known names the known issues that
	// occurred.
	Why      []string          `json:"why,omitempty"`
	Known    []string          `json:"known,omitempty"`
	Problems []failure.Problem `json:"problems,omitempty"`
	// Variants has [failure.Run.Variants] by the name of the failure, if a search kept the run's Dir.
	Variants map[cause.ID][]string `json:"variants,omitempty"`
	// Builds identifies the builds that were tested.
	Builds []history.Build `json:"builds,omitempty"`
	// Inputs identify all that was tested. Earlier releases identified only the builds.
	Inputs []runfacts.Input `json:"inputs,omitempty"`
	// Ops is the number of operations, and Faults is the number of installed faults.
	Ops    int `json:"ops,omitempty"`
	Faults int `json:"faults,omitempty"`
	// Tested says what happened in the run. It is nil in the rows of earlier releases.
	Tested *runfacts.Tested `json:"tested,omitempty"`
	// Requests has the evidence for each of the store's own requests. Earlier releases have none.
	Requests []Request `json:"requests,omitempty"`
	// HasReference says that its responses were compared with those of a calm cluster.
	HasReference bool `json:"reference,omitempty"`
	// Notices lists the errors and crashes that change no verdict, but may show a bug.
	Notices notice.List `json:"notices,omitempty"`
	// Rate is the number of successful operations per second, and P99 is the 99th percentile of their
	// latency.
	Rate float64       `json:"rate_hz,omitempty"`
	P99  time.Duration `json:"p99_ns,omitempty"`
	// Anomaly is the first violation of a promise in the run.
	Anomaly string `json:"anomaly,omitempty"`
	// Dir is the run directory, Link the link to it from the page of the suite.
	Dir  string `json:"dir,omitempty"`
	Link string `json:"link,omitempty"`
	// Replay and Repeat are the commands in the report of the run.
	Replay string        `json:"replay,omitempty"`
	Repeat string        `json:"repeat,omitempty"`
	Took   time.Duration `json:"took_ns,omitempty"`
	// TimeLimit is how long the clients were meant to work. First reports that this was the first run
	// of its system, which builds the programs and images that later runs reuse.
	TimeLimit time.Duration `json:"time_limit_ns,omitempty"`
	First     bool          `json:"first,omitempty"`
}

// IsFolded reports whether the run shares a [Line] with the other runs of its group.
func (r *Run) IsFolded() bool { return r.Search || !r.PlanOf.IsZero() || r.isReplaced() }

// isReplaced reports whether the run of a regression file could not have shown its failure, and
// showed nothing else that matters. Another run takes its place.
func (r *Run) isReplaced() bool {
	return r.PlanOf.IsZero() && IsReplaced(r.Observed, r.Outcome)
}

// IsReplaced reports whether a run of a regression file is replaced by another run, and so does not
// affect the night's verdict. That is the case if it was inconclusive and nothing else went wrong.
func IsReplaced(o failure.Observation, outcome failure.Outcome) bool {
	return o == failure.Inconclusive && outcome != failure.Invalid && outcome != failure.Failed
}

// isUndecidedWithFailure reports whether the run showed known issues, and has no verdict otherwise.
func (r *Run) isUndecidedWithFailure() bool {
	return r.Outcome == failure.Unknown && len(r.Problems) > 0 &&
		r.Problems[0].Outcome == failure.Invalid
}

// isRemoved reports whether the run's directory was deleted, so that only this record remains.
func (r *Run) isRemoved() bool { return r.IsFolded() && r.Dir == "" }

// Reasons explains the outcome of the run. A run that was not made always has a reason, even if the
// suite ended before a reason was recorded.
func (r *Run) Reasons() []string {
	if r.Outcome == failure.NotRun && len(r.Why) == 0 {
		return []string{"it has not run yet, or the suite ended first"}
	}
	return slices.Concat(r.Known, r.Why)
}

// sortedProblems returns a copy of the problems, sorted by [failure.SortProblems].
func (r *Run) sortedProblems() []failure.Problem {
	return failure.SortProblems(slices.Clone(r.Problems))
}

// Causes returns the problems that no other problem of the run explains, one for each failure.
func (r *Run) Causes() []failure.Problem { return failure.Causes(r.sortedProblems()) }

// Beside returns the overhead of the run, which is its time in addition to the clients' work, or 0
// if that is not known.
func (r *Run) Beside() time.Duration {
	if r.Outcome == failure.NotRun || r.TimeLimit == 0 {
		return 0
	}
	return max(r.Took-r.TimeLimit, 0)
}

// Fail marks the run as failed for these reasons.
func (r *Run) Fail(why ...string) {
	r.Why, r.Problems = why, []failure.Problem{failure.HarnessProblem(strings.Join(why, "\n"))}
}

// Title returns the name of the run without its seed, so that the title is the same each night.
func (r *Run) Title() string {
	switch {
	case r.Number > 1:
		return fmt.Sprintf("%s, run %d", r.Group, r.Number)
	case r.Number == 1:
		return r.Group
	case r.System != "": // a search of an earlier release has no groups
		return strings.TrimSpace(r.System + " " + r.Workload)
	}
	return r.Name // a suite that the first release wrote
}
