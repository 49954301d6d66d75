package campaign

import (
	"context"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/terminal"
)

// Waiting shows the activity in the command's progress until stop is called. It is for long work
// outside of runs, such as a build.
func Waiting(ctx context.Context, activity string) (stop func()) {
	return terminal.ProgressOf(ctx).Doing(activity)
}

// runFunc makes a run, like [run.Do].
type runFunc = func(context.Context, run.Request) run.Result

// withProgress returns do, changed to report each run to the command's progress.
func withProgress(do runFunc) runFunc {
	return func(ctx context.Context, q run.Request) run.Result {
		task, next := terminal.ProgressOf(ctx).BeginRun(), q.Watch.Activity
		q.Watch.Activity = func(text string) {
			if task.SetActivity(text); next != nil {
				next(text)
			}
		}
		res := do(ctx, q)
		task.End(res.Outcome())
		return res
	}
}
