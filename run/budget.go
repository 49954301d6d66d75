package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timing"
)

// withinBudget returns the result of do. A run that is still in progress when the time budget of
// ctx ends is "cut": it is cancelled, and has [timing.EndedBy] to finish. If a call that cannot be
// cancelled blocks it for longer, withinBudget abandons the run. The cluster's reaper process then
// removes the nodes when raftcheck exits.
func withinBudget(ctx context.Context, q Request, do func(Request) Result) (res Result) {
	began := time.Now()
	graceCtx, cancel := q.cleanupContext(ctx, timing.EndedBy)
	defer cancel()
	var mu sync.Mutex // guards dir and activity
	dir, activity := "", "preparing the nodes"
	q.Watch = q.Watch.And(func(e Event) {
		mu.Lock()
		defer mu.Unlock()
		if dir = cmp.Or(e.Dir, dir); e.Activity != "" && !timing.IsCut(ctx) {
			activity = e.Activity
		}
	})
	done := make(chan Result, 1)
	go func() { done <- do(q) }()
	isAbandoned := false
	select {
	case res = <-done:
	case <-graceCtx.Done():
		isAbandoned = true
	}
	mu.Lock()
	defer mu.Unlock()
	if isAbandoned {
		res = Result{Dir: dir, Cut: true, Failure: timing.ErrBudget}
	}
	if res.Took = time.Since(began); res.Cut {
		res.CutWhile = activity
	}
	if res.Report == nil && errors.Is(res.Failure, timing.ErrBudget) {
		res.Failure = fmt.Errorf("%w while the run was %s", res.Failure, activity)
	}
	return res
}

// awaitRemoval waits until the cluster is removed, but at most until grace after the end of the
// budget of ctx. It reports whether the removal has ended.
func (r *activeRun) awaitRemoval(ctx context.Context, grace time.Duration) bool {
	if r.teardownDone == nil {
		return true
	}
	ctx, cancel := r.cleanupContext(ctx, grace)
	defer cancel()
	select {
	case err := <-r.teardownDone:
		r.teardownDone = nil
		if err != nil && !r.recordUnhealed(err) {
			r.log.Error("remove the cluster", "error", err)
			r.say("could not remove everything: %v; raftcheck cleanup tries again", err)
		}
		return true
	case <-ctx.Done():
		return false
	}
}

// isInterrupted reports whether something other than a budget has ended ctx.
func isInterrupted(ctx context.Context) bool { return ctx.Err() != nil && !timing.IsCut(ctx) }

// isBudgetError reports whether err only says that the budget of ctx cancelled a call.
func isBudgetError(ctx context.Context, err error) bool {
	return timing.IsCut(ctx) && (errors.Is(err, context.Canceled) || errors.Is(err, timing.ErrBudget))
}

// recordsCut reports whether a history says that a budget cut its run.
func recordsCut(h *history.History) bool {
	for op := range h.Ops.Others() {
		if op.Process == history.Observer && op.F == timing.CutObservation {
			return true
		}
	}
	return false
}
