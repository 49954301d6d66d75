package controls

import (
	"context"
	"fmt"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run/plant"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/triage/night"
	"github.com/raftcheck/raftcheck/nemesis"
)

// control is one kind of misbehaviour.
type control struct {
	name string
	// runs is the largest number of runs; 0 means 1.
	runs int
	// prepare sets the settings and the plan of a run. It returns the zero outcome, or the outcome of
	// the control if that needs no run.
	prepare func(ctx context.Context, t *trial) (outcome, error)
	// examine reads what was injected into a checked run.
	examine func(ctx context.Context, t *trial) (evidence, error)
}

// table returns all controls, in the order of their rows.
func table() []control {
	return []control{
		onOperations(plant.LostWrite, (*opsRun).lostWrite),
		onOperations(plant.StaleRead, (*opsRun).staleRead),
		onOperations(plant.RefusedButDone, (*opsRun).refusedButDone),
		onOperations(plant.AppliedTwice, (*opsRun).appliedTwice),
		missingFsync(), crash(), outage()}
}

// trial is one run of a control.
type trial struct {
	env   run.Env
	setup Setup
	// user is what the user's settings mean.
	user run.Spec
	// earlier are the runs of the control before this one.
	earlier []*trial
	// cfg and plan describe the run. cfg begins as the user's settings, with the name of the control,
	// a seed and the store of the controls. If plan is nil, it is chosen at random.
	cfg  config.Config
	plan *nemesis.Schedule
	// res is set once the run has ended, and checked is set once the run has been examined.
	res     run.Result
	checked outcome
}

// evidence describes the bug that was injected into a run.
type evidence struct {
	// concerns reports whether f, a finding of row, concerns the injected bug.
	concerns func(row check.Result, f check.Finding) bool
	// otherwise is the outcome if no finding does.
	otherwise outcome
}

// outcome is the result of a control, its finding, reason or cause, and the line to change.
type outcome struct {
	result       report.ControlResult
	text, advice string
	// again says that another run may have a better result.
	again bool
}

func undecided(format string, args ...any) outcome {
	return outcome{result: report.ControlUndecided, text: fmt.Sprintf(format, args...)}
}

func outOfTime() outcome {
	return outcome{result: report.ControlUndecided, text: "the budget was too short for this control",
		advice: night.ControlNeedsTime}
}
