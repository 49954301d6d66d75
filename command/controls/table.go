package controls

import (
	"context"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/plant"
	"github.com/raftcheck/raftcheck/triage/night"
)

// control is a positive control: a bug that is injected on purpose, to see whether the user's setup
// notices it.
type control struct {
	name string
	// maxRuns is the largest number of runs; 0 means 1.
	maxRuns int
	// prepare sets the settings and the plan of a run. It returns the zero outcome, or the outcome of
	// the control if that needs no run.
	prepare func(ctx context.Context, a *attempt) (outcome, error)
	// examine reads what was injected into a checked run.
	examine func(ctx context.Context, a *attempt) (controlCriteria, error)
}

// allControls returns all controls, in the order of their rows.
func allControls() []control {
	return []control{
		operationControl(plant.LostWrite, (*opsRun).examineLostWrite),
		operationControl(plant.StaleRead, (*opsRun).examineStaleRead),
		operationControl(plant.RefusedButDone, (*opsRun).examineRefusedButDone),
		operationControl(plant.AppliedTwice, (*opsRun).examineAppliedTwice),
		missingFsync(), crash(), outage(), divergedReplica()}
}

// attempt is one run of a control.
type attempt struct {
	env   run.Env
	setup Setup
	// userSpec has the user's settings, resolved to a system, a workload and faults.
	userSpec run.Spec
	// earlierAttempts are the runs of the control before this one.
	earlierAttempts []*attempt
	// cfg and plan describe the run. cfg begins as the user's settings, with the name of the control,
	// a seed and the runs directory of the controls. If plan is nil, it is chosen at random.
	cfg  config.Config
	plan *nemesis.Schedule
	// res is set once the run has ended, and outcome once the run has been examined.
	res     run.Result
	outcome outcome
}

// controlCriteria says how to decide whether the checkers noticed the bug injected into a run.
type controlCriteria struct {
	// concerns reports whether f, a finding of row, concerns the injected bug.
	concerns func(row check.Result, f check.Finding) bool
	// ifUnnoticed is the outcome if no finding concerns the bug.
	ifUnnoticed outcome
}

// outcome is the result of a control, with its explanation.
type outcome struct {
	result night.ControlResult
	// text names the finding, or says why there is none. advice says which setting to change.
	text, advice string
	known        string // see [night.Control.Known]
	// retry says that another run may have a better result.
	retry bool
}

func undecided(format string, args ...any) outcome {
	return outcome{result: night.ControlUndecided, text: fmt.Sprintf(format, args...)}
}

func outOfTime() outcome {
	return outcome{result: night.ControlUndecided, text: "the budget was too short for this control",
		advice: night.ControlNeedsTime}
}
