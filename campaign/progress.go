package campaign

import (
	"context"

	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
)

// runFunc makes a run, like [run.Do].
type runFunc = func(context.Context, run.Request) run.Result

// withProgress wraps do so that each run appears in the command's progress display.
func withProgress(do runFunc) runFunc {
	return func(ctx context.Context, q run.Request) run.Result {
		task, onActivity := terminal.ProgressOf(ctx).BeginRun(), q.Watch.OnActivity
		q.Watch.OnActivity = func(text string) {
			task.SetActivity(text)
			if onActivity != nil {
				onActivity(text)
			}
		}
		res := do(ctx, q)
		task.End(res.Outcome())
		return res
	}
}
