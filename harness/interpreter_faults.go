package harness

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

// faultResult is the result of a nemesis step. err is set only if the nemesis panicked.
type faultResult struct {
	op    history.Op
	err   error
	began time.Time
}

// startFault starts the next step of the nemesis, if it is due. The duration is the time at which
// to ask again.
func (in *interpreter) startFault(
	ctx context.Context, gen generator.Generator,
) (generator.State, time.Duration, error) {
	op, state := in.nemesis.Next(in.now()-in.planDelay(), 0)
	if state != generator.Ready {
		if op.Time == 0 || op.Time == history.Never {
			return state, history.Never, nil
		}
		return state, op.Time + in.planDelay(), nil
	}
	needsCheckpoint, meetsWrite, err := in.requests.BeforeFault(&op)
	switch {
	case err != nil:
	case needsCheckpoint:
		err = in.pauseForCheckpoint(ctx, gen)
	case meetsWrite: // a client that hangs in an earlier operation could not send it
		err = in.awaitIdleClients(gen)
	}
	if err != nil {
		return state, 0, err
	}
	now := in.now()
	op.Process, op.Type, op.Time = history.Nemesis, history.Invoke, now
	if err := in.record(op); err != nil {
		return state, 0, err
	}
	in.runningSteps++
	in.writePauses.suspended = false
	in.service.recordFaultChange(now)
	in.recovery.beginPeriod()
	in.state.Broken = in.nemesis.Active()
	in.readOnly.stepBegins(&op)
	began := time.Now()
	in.stepsBegan = append(in.stepsBegan, began)
	go func() {
		done := in.callNemesis(func() history.Op { return in.nemesis.Do(ctx, op) })
		done.op.Process, done.op.Type, done.op.Time = history.Nemesis, history.Info, in.now()
		done.began = began
		in.nemesisDone <- done
	}()
	return state, history.Never, nil
}

// isPlanPaused reports whether the nemesis has to wait for the cluster.
func (in *interpreter) isPlanPaused() bool {
	return in.recovery.pausesPlan() || in.restarts.isPaused
}

// planDelay returns for how long the plan has been paused in total. The clock of the nemesis stops
// during pauses, so it is behind the run's clock by that much.
func (in *interpreter) planDelay() time.Duration {
	return in.recovery.totalPause + in.restarts.totalPause + in.checkpointTime
}

// callNemesis turns a panic of the nemesis into an error.
func (in *interpreter) callNemesis(do func() history.Op) (result faultResult) {
	result.err = CatchPanic(in.log, func() error {
		result.op = do()
		return nil
	})
	return result
}

// recordFault handles the end of a nemesis step, and writes its result to the history.
func (in *interpreter) recordFault(result faultResult) error {
	in.runningSteps--
	if i := slices.IndexFunc(in.stepsBegan, result.began.Equal); i >= 0 {
		in.stepsBegan = slices.Delete(in.stepsBegan, i, i+1)
	}
	if result.err != nil {
		return result.err
	}
	onPlanClock := result.op
	onPlanClock.Time -= in.planDelay()
	in.nemesis.Update(onPlanClock)
	in.recovery.beginPeriod()
	if in.onFault != nil {
		in.onFault(result.op.F)
	}
	in.expectRecovery(result.op.Time)
	in.readOnly.stepEnds(result.op.Time)
	in.trackUpgrade(&result.op)
	in.requests.AfterFault(&result.op)
	in.state.Broken = in.nemesis.Active()
	return in.record(result.op)
}

// trackUpgrade updates in.upgraded from the result of a nemesis step.
func (in *interpreter) trackUpgrade(op *history.Op) {
	var record timeline.FaultRecord
	if op.F == faultname.Upgrade && record.Decode(op.Value, &record.Nodes) {
		for _, node := range record.Nodes {
			in.upgraded[node] = true
		}
	}
}

// healAndRecord calls heal and records observations until it returns.
func (in *interpreter) healAndRecord(heal func() history.Op) (history.Op, error) {
	results := make(chan faultResult, 1)
	go func() { results <- in.callNemesis(heal) }()
	var recordErr error
	for {
		select {
		case op := <-in.observations:
			recordErr = errors.Join(recordErr, in.record(op))
		case result := <-results:
			return result.op, errors.Join(recordErr, result.err)
		}
	}
}
