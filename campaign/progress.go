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
		task := terminal.ProgressOf(ctx).BeginRun()
		q.Watch = q.Watch.And(func(e run.Event) {
			if e.Activity != "" {
				task.SetActivity(e.Activity)
			}
		})
		res := do(ctx, q)
		task.End(res.Outcome())
		return res
	}
}
