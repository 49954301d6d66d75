package run

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness"
)

const (
	// firstInterimCheck is how long clients work before the first interim check. A shorter run has
	// little time to save, and pays nothing.
	firstInterimCheck = 15 * time.Second
	// interimPause is the least time between two checks. It also suffices for late excuses to reach
	// the history, such as the exit that follows an alarm, or the load of the machine.
	interimPause = 3 * time.Second
	// pausePerCheckTime keeps the checks of a run below 2 % of one CPU.
	pausePerCheckTime = 50
	// agePerPause makes checks rarer as the history gets longer.
	agePerPause = 10
)

// failureWatch decides when the failure of a run in progress is certain: when two checks in a row
// have the same finding. The second check waits for the steps of the nemesis that were in progress
// at the first, since only the result of a step says which exits and outages it excuses.
//
// The checks run in the background. One goroutine at a time calls the methods.
type failureWatch struct {
	// snapshot returns a function that checks the history up to the time of the snapshot, and returns
	// the findings that would end the run.
	snapshot func() func(context.Context) []suspect

	began, due time.Time
	checked    time.Time          // when the latest check began
	suspects   []suspect          // the findings that the next check is to confirm
	spent      time.Duration      // on the checks since the last long pause
	pending    chan interimResult // receives one value; nil unless a check has begun
	checks     sync.WaitGroup
}

// suspect identifies a finding across checks.
type suspect struct {
	failure string
	at      time.Duration // 0 if the finding has no time
}

// interimResult is the result of a check of a run in progress.
type interimResult struct {
	found []suspect
	took  time.Duration
}

// poll returns the name of a failure that is certain, or "". It starts a check if one is due, and
// does not block. settled is as in [harness.Test.CertainFailure].
func (w *failureWatch) poll(ctx context.Context, settled time.Time) string {
	now := time.Now()
	if w.began.IsZero() {
		w.began, w.due = now, now.Add(firstInterimCheck)
	}
	mayBeExcused := len(w.suspects) > 0 && settled.Before(w.checked)
	if w.pending == nil && !now.Before(w.due) && !mayBeExcused {
		find, done := w.snapshot(), make(chan interimResult, 1)
		w.pending, w.checked = done, now
		w.checks.Go(func() { done <- interimResult{find(ctx), time.Since(now)} })
	}
	select {
	case res := <-w.pending:
		w.pending = nil
		return w.confirm(res, now)
	default:
		return ""
	}
}

// confirm returns a failure that the previous check has shown too. If there is none, it schedules
// the next check and returns "".
func (w *failureWatch) confirm(res interimResult, now time.Time) string {
	for _, s := range res.found {
		if slices.Contains(w.suspects, s) {
			return s.failure
		}
	}
	w.spent += res.took
	pause := interimPause
	if len(res.found) == 0 || len(w.suspects) > 0 {
		pause, w.spent = max(pause, w.spent*pausePerCheckTime, now.Sub(w.began)/agePerPause), 0
	}
	w.suspects, w.due = res.found, now.Add(pause)
	return ""
}

// watchForFailure sets test.CertainFailure, and returns a function that stops the checks.
func (r *running) watchForFailure(ctx context.Context, test *harness.Test) (stop func()) {
	if r.EndsEarlyFor == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	w := &failureWatch{snapshot: r.snapshot}
	test.CertainFailure = func(settled time.Time) string {
		if r.endedBy = w.poll(ctx, settled); r.endedBy != "" && r.Watch.Failing != nil {
			r.Watch.Failing(r.endedBy, r.dir.Dir())
		}
		return r.endedBy
	}
	return func() {
		cancel()
		w.checks.Wait()
	}
}
