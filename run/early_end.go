package run

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
)

const (
	// firstInterimCheck is how long clients work before the first interim check, which is a check of
	// the unfinished history. Shorter runs would gain little from ending early, so they skip the cost.
	firstInterimCheck = 15 * time.Second
	// interimPause is the minimum time between two checks. Some events that exempt a finding reach
	// the history late, such as the exit that follows an alarm, or a sample of the machine's load.
	// The pause gives them time to arrive.
	interimPause = 3 * time.Second
	// pausePerCheckTime is the minimum ratio of a pause to the time spent on the checks before it. It
	// keeps the checks of a run below 2 % of one CPU.
	pausePerCheckTime = 50
	// elapsedPerPause is the maximum ratio of the elapsed time to a pause. It makes checks rarer as
	// the history grows.
	elapsedPerPause = 10
)

// failureWatch decides when the failure of a run in progress is certain: when two checks in a row
// have the same finding. If steps of the nemesis were in progress during the first check, the
// second check waits until they end. Only the result of a step says which exits and outages the
// step exempts.
//
// The checks run in the background. One goroutine at a time calls the methods.
type failureWatch struct {
	// snapshot returns a function that checks the history up to the time of the snapshot, and returns
	// the findings that would end the run.
	snapshot func() func(context.Context) []findingID

	began         time.Time          // of the first poll
	nextCheck     time.Time          // earliest start of the next check
	lastCheck     time.Time          // when the latest check began
	unconfirmed   []findingID        // the findings that the next check is to confirm
	checkTime     time.Duration      // time spent on checks since the last long pause
	pendingResult chan interimResult // receives one value; nil unless a check has begun
	checks        sync.WaitGroup
}

// findingID identifies a finding across checks.
type findingID struct {
	failure cause.ID
	at      time.Duration // 0 if the finding has no time
}

// interimResult is the result of a check of a run in progress.
type interimResult struct {
	findings []findingID
	took     time.Duration
}

// poll returns a failure that is certain, if there is one. It starts a check if one is due, and
// does not block. All steps of the nemesis that began before recordedUntil have their results in
// the history.
func (w *failureWatch) poll(ctx context.Context, recordedUntil time.Time) cause.ID {
	now := time.Now()
	if w.began.IsZero() {
		w.began, w.nextCheck = now, now.Add(firstInterimCheck)
	}
	mayBeExempted := len(w.unconfirmed) > 0 && recordedUntil.Before(w.lastCheck)
	if w.pendingResult == nil && !now.Before(w.nextCheck) && !mayBeExempted {
		find, done := w.snapshot(), make(chan interimResult, 1)
		w.pendingResult, w.lastCheck = done, now
		w.checks.Go(func() { done <- interimResult{find(ctx), time.Since(now)} })
	}
	select {
	case res := <-w.pendingResult:
		w.pendingResult = nil
		return w.confirm(res, now)
	default:
		return cause.ID{}
	}
}

// confirm returns a failure that the previous check has shown too. If there is none, it schedules
// the next check.
func (w *failureWatch) confirm(res interimResult, now time.Time) cause.ID {
	for _, finding := range res.findings {
		if slices.Contains(w.unconfirmed, finding) {
			return finding.failure
		}
	}
	w.checkTime += res.took
	pause := interimPause
	// A first finding is checked again soon. Otherwise back off, to limit the cost.
	isFirstFinding := len(res.findings) > 0 && len(w.unconfirmed) == 0
	if !isFirstFinding {
		pause = max(pause, w.checkTime*pausePerCheckTime, now.Sub(w.began)/elapsedPerPause)
		w.checkTime = 0
	}
	w.unconfirmed, w.nextCheck = res.findings, now.Add(pause)
	return cause.ID{}
}

// watchForFailure sets test.CertainFailure, and returns a function that stops the checks.
func (r *activeRun) watchForFailure(ctx context.Context, test *harness.Test) (stop func()) {
	if r.EndsEarlyFor == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	w := &failureWatch{snapshot: r.snapshot}
	checkNow := sync.OnceFunc(func() { w.nextCheck = time.Now() })
	test.CertainFailure = func(recordedUntil time.Time, hasCrashed bool) string {
		r.ending.EndedBy = w.poll(ctx, recordedUntil)
		if hasCrashed && r.Skips.AfterFailure { // it is probably the crash that the run waits for
			checkNow()
		}
		if !r.ending.EndedBy.IsZero() {
			r.watch.send(Event{Failing: r.ending.EndedBy, Dir: r.Dir})
		}
		return r.ending.EndedBy.String()
	}
	return func() {
		cancel()
		w.checks.Wait()
	}
}
