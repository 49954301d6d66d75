package run

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/timing"
)

// withinBudget returns the result of do. If a call that cannot be cancelled holds the run for long
// after the budget of ctx, it abandons the run; the guardian of the cluster then removes the nodes
// when raftcheck exits.
func (r *running) withinBudget(ctx context.Context, do func(context.Context) Result) (res Result) {
	late, cancel := r.linger(ctx, timing.EndedBy)
	defer cancel()
	r.activity.Store(new("preparing the nodes"))
	r.stopwatch.Tell = func(activity string) {
		if !timing.IsCut(ctx) {
			r.activity.Store(&activity)
		}
		if r.Watch.Activity != nil {
			r.Watch.Activity(activity)
		}
	}
	done := make(chan Result, 1)
	go func() { done <- do(ctx) }()
	select {
	case res = <-done:
		r.addUnhealed(&res)
	case <-late.Done():
		res = Result{Cut: true, Failure: r.cutError()}
	}
	if res.Took = time.Since(r.began); res.Cut {
		res.CutWhile = *r.activity.Load()
	}
	return res
}

// cutError says why a run that was cut has no report.
func (r *running) cutError() error {
	return fmt.Errorf("%w while the run was %s", timing.ErrBudget, *r.activity.Load())
}

// awaitRemoval waits until the cluster is removed, but only for the given time after the budget of
// ctx. It reports whether the removal has ended.
func (r *running) awaitRemoval(ctx context.Context, by time.Duration) bool {
	if r.tornDown == nil {
		return true
	}
	ctx, cancel := r.linger(ctx, by)
	defer cancel()
	select {
	case err := <-r.tornDown:
		r.tornDown = nil
		if err != nil && !r.noteUnhealed(err) {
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

// comesFromCut reports whether err only says that the budget of ctx cancelled a call.
func comesFromCut(ctx context.Context, err error) bool {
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
