package run

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timing"
)

// withinBudget returns the result of do. A run that is still in progress when the time budget of
// ctx ends is "cut": it is cancelled, and has [timing.EndedBy] to finish. If a call that cannot be
// cancelled blocks it for longer, withinBudget abandons the run. The cluster's reaper process then
// removes the nodes when raftcheck exits.
func (r *activeRun) withinBudget(
	ctx context.Context, do func(context.Context,
	) Result) (res Result) {
	graceCtx, cancel := r.cleanupContext(ctx, timing.EndedBy)
	defer cancel()
	r.activity.Store(new("preparing the nodes"))
	r.stopwatch.Tell = func(activity string) {
		if !timing.IsCut(ctx) {
			r.activity.Store(&activity)
		}
		if r.Watch.OnActivity != nil {
			r.Watch.OnActivity(activity)
		}
	}
	done := make(chan Result, 1)
	go func() { done <- do(ctx) }()
	select {
	case res = <-done:
		r.addUnhealed(&res)
	case <-graceCtx.Done():
		res = Result{Cut: true, Failure: r.cutError()}
	}
	res.Took = time.Since(r.began)
	if res.Cut {
		res.CutWhile = *r.activity.Load()
	}
	return res
}

// cutError says why a run that was cut has no report.
func (r *activeRun) cutError() error {
	return fmt.Errorf("%w while the run was %s", timing.ErrBudget, *r.activity.Load())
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
