package trial_test

import (
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/trial"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/runtest"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
)

func TestAnInterruptedRunKeepsAnotherFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runs := &trial.Trial{Series: ledger.Series{Target: failure.Named(cause.ParseID("stale read")),
			OtherBuild: true}, Needed: 3,
			Request: func(int) (run.Request, error) { return run.Request{}, nil }, Ended: func(trial.Run) {}}
		res := runtest.Run{Findings: []string{"phantom value"}}.Simulate(t.Context(), run.Request{})
		res.Interrupted = true
		trial.Next(&campaign.Campaign{Progress: io.Discard}, runs).Interrupted(res)
		got := strings.Join(runs.OtherFailures(), "\n")
		if !strings.Contains(got, "another failure, in 1 run") || runs.Status().Passes != 0 {
			t.Errorf("got %q and %d passes, want the other failure and no pass", got, runs.Status().Passes)
		}
	})
}

func TestANightKeepsAFailureThatShowsOnlyWhileShrinking(t *testing.T) {
	saved := failedRun(t)
	t.Chdir(t.TempDir())
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		isFirst := true
		simulate := func(ctx context.Context, q run.Request) run.Result {
			switch isSearch := q.EndsEarlyFor != nil; {
			case !isSearch:
				return runtest.Run{Findings: []string{"node died"}}.Simulate(ctx, q)
			case !isFirst:
				return runtest.Run{}.Simulate(ctx, q)
			}
			res := runtest.Run{Findings: []string{"lost update"}}.Simulate(ctx, q)
			res.Dir, isFirst = saved, false
			return res
		}
		err := night(t, run.Env{Stdout: &out, Stderr: io.Discard, Simulate: simulate}, suiteFile, "")
		if err == nil || !strings.Contains(out.String(), "node crashed; seen in 1 of") {
			t.Errorf("got the error %v, want the crash in\n%s", err, &out)
		}
	})
}
