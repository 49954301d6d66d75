package harness

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
)

// faultResult is the result of a nemesis step. err is set only if the nemesis panicked.
type faultResult struct {
	op    history.Op
	err   error
	began time.Time
}

// startFault starts the next step of the nemesis, if it is due. The duration is the time at which
// to ask again.
func (in *interpreter) startFault(ctx context.Context) (generator.State, time.Duration, error) {
	now := in.now()
	op, state := in.nemesis.Next(now-in.planDelay(), 0)
	if state != generator.Ready {
		if op.Time == 0 || op.Time == history.Never {
			return state, history.Never, nil
		}
		return state, op.Time + in.planDelay(), nil
	}
	op.Process, op.Type, op.Time = history.Nemesis, history.Invoke, now
	if err := in.record(op); err != nil {
		return state, 0, err
	}
	in.nemesisBusy++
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
	return in.recovery.totalPause + in.restarts.totalPause
}

// callNemesis turns a panic of the nemesis into an error.
func (in *interpreter) callNemesis(do func() history.Op) (s faultResult) {
	s.err = catchPanic(in.log, func() error {
		s.op = do()
		return nil
	})
	return s
}

// recordFault handles the end of a nemesis step, and writes its result to the history.
func (in *interpreter) recordFault(s faultResult) error {
	in.nemesisBusy--
	if i := slices.IndexFunc(in.stepsBegan, s.began.Equal); i >= 0 {
		in.stepsBegan = slices.Delete(in.stepsBegan, i, i+1)
	}
	if s.err != nil {
		return s.err
	}
	onPlanClock := s.op
	onPlanClock.Time -= in.planDelay()
	in.nemesis.Update(onPlanClock)
	in.recovery.beginPeriod()
	if in.onFault != nil {
		in.onFault(s.op.F)
	}
	in.expectRecovery(s.op.Time)
	in.readOnly.stepEnds(s.op.Time)
	in.state.Broken = in.nemesis.Active()
	return in.record(s.op)
}

// healAndRecord calls heal and records observations until it returns.
func (in *interpreter) healAndRecord(heal func() history.Op) (history.Op, error) {
	healed := make(chan faultResult, 1)
	go func() { healed <- in.callNemesis(heal) }()
	var failed error
	for {
		select {
		case op := <-in.observations:
			failed = errors.Join(failed, in.record(op))
		case s := <-healed:
			return s.op, errors.Join(failed, s.err)
		}
	}
}
