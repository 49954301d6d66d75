package runtest

import (
	"context"
	"time"

	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/run"
)

// HangsWhile is what the run of [Hang] is doing.
const HangsWhile = "waiting for n1 to serve"

// Hang waits until ctx ends, and returns the result of a run in dir that has waited just as long.
func Hang(ctx context.Context, dir string) run.Result {
	began := time.Now()
	<-ctx.Done()
	res := run.Result{Dir: dir, Took: time.Since(began), Interrupted: !timing.IsCut(ctx)}
	if !res.Interrupted {
		res.Cut, res.CutWhile = true, HangsWhile
	}
	return res
}
