package reproduce

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/runtest"
)

func TestAnotherFailureOfAFocusedPlanFailsTheReplay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env, cfg, dir := staleReadRun(t)
		var out strings.Builder
		runs := 0
		env.Stdout, env.Simulate = &out, func(ctx context.Context, q run.Request) run.Result {
			var r runtest.Run
			if runs++; runs == 2 {
				r.Findings = []string{"node died"}
			}
			res := r.Simulate(ctx, q)
			res.Dir = t.TempDir()
			return res
		}
		err := Replay(t.Context(), env, dir, ReplayOptions{Runs: 1, SearchBudget: 5 * time.Minute,
			Options: campaign.Options{Store: cfg.Store, Jobs: 1}})
		code, _ := exit.CodeOf(err)
		if code != exit.Invalid || !strings.Contains(out.String(), "another failure occurred") {
			t.Errorf("got exit code %d (%v) after\n%s", code, err, &out)
		}
	})
}
