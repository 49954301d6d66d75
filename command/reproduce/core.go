package reproduce

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
)

// BrokenByCause returns the invalid results, and the findings of each, in the order of a report:
// the finding that is nearest to the cause comes first. Results without findings come last.
func BrokenByCause(rows []check.Result) (broken []check.Result) {
	for _, row := range rows {
		if row.Validity == check.Invalid {
			row.Findings = slices.SortedStableFunc(slices.Values(row.Findings), check.Finding.Compare)
			broken = append(broken, row)
		}
	}
	slices.SortStableFunc(broken, func(a, b check.Result) int {
		if len(a.Findings) == 0 || len(b.Findings) == 0 {
			return len(b.Findings) - len(a.Findings)
		}
		return a.Findings[0].Compare(b.Findings[0])
	})
	return broken
}

// onlyFollowed returns the run with only the findings of a failure and of its effects.
func onlyFollowed(checked *run.CheckedRun, f campaign.Followed) *run.CheckedRun {
	only := *checked
	only.Verdict = &check.Verdict{Results: BrokenByCause(checked.Verdict.Results)}
	for i, row := range only.Verdict.Results {
		only.Verdict.Results[i].Findings = slices.DeleteFunc(row.Findings,
			func(found check.Finding) bool { return !f.Evidence.SignOf(found, f.Target.Name) })
	}
	return &only
}

// coreWithin is [Core] with a time limit, after which it returns the smallest proof so far.
func coreWithin(
	ctx context.Context, progress io.Writer, checked *run.CheckedRun, limit time.Duration,
) (*history.History, check.Result, error) {
	ctx, cancel := timing.WithBudget(ctx, time.Now().Add(limit))
	defer cancel()
	stop := terminal.ProgressOf(ctx).Doing("shrinking the history")
	core, row, err := Core(ctx, checked)
	stop()
	switch {
	case !timing.IsCut(ctx):
	case err != nil:
		err = errors.New("ran out of time while shrinking the history; use a larger --budget")
	default:
		fmt.Fprintln(progress, "ran out of time while shrinking the history; the counterexample may "+
			"not be minimal")
	}
	return core, row, err
}

// Core reduces the history to a minimal counterexample: the operations that prove the headline
// finding of the run. If the operations of clients alone do not prove that finding, Core tries the
// first finding of the next checker. It also returns the checker's result for the counterexample,
// with the headline finding first.
func Core(ctx context.Context, checked *run.CheckedRun) (*history.History, check.Result, error) {
	checkers, err := checked.Checkers()
	if err != nil {
		return nil, check.Result{}, err
	}
	lastErr := errors.New("no client operations prove the failure, so the history cannot be shrunk")
	for _, row := range BrokenByCause(checked.Verdict.Results) {
		if len(row.Findings) == 0 || len(row.Findings[0].Ops) == 0 {
			continue
		}
		c := checkers[slices.IndexFunc(checkers, func(c check.Checker) bool {
			return c.Name() == row.Checker
		})]
		core, err := check.Core(ctx, checked.History, c, row.Findings[0])
		if err != nil {
			lastErr = err
			continue
		}
		if checked.Model != "" {
			core.Header.Workload, core.Header.Model = "", checked.Model
		}
		rechecked := recheck(ctx, c, core)
		if rechecked.Validity != check.Invalid {
			return nil, check.Result{}, fmt.Errorf("check the remaining operations: %s", rechecked.Reason)
		}
		rechecked.Checker = row.Checker
		return core, BrokenByCause([]check.Result{rechecked})[0], nil
	}
	return nil, check.Result{}, lastErr
}

// recheck checks a minimal counterexample, even if the budget ran out during the search for it.
func recheck(ctx context.Context, c check.Checker, core *history.History) check.Result {
	if timing.IsCut(ctx) {
		var cancel context.CancelFunc
		ctx, cancel = timing.Linger(ctx, timing.CheckedBy)
		defer cancel()
	}
	return c.Check(ctx, &check.Input{History: core, Promises: core.Header})
}
