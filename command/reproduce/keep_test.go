package reproduce

import (
	"context"
	"io"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/command/regression"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/runtest"
	"github.com/raftcheck/raftcheck/triage/confidence"
)

func TestKeepWritesAFileWithinAnyDeadline(t *testing.T) {
	for _, c := range []struct {
		name, bug             string
		budget                time.Duration
		replays, fail, shrunk bool
	}{
		{"the deadline has passed", "local-reads", -time.Second, false, false, false},
		{"little time gives a rate", "local-reads", 20 * time.Second, true, true, false},
		{"more time gives a smaller plan", "local-reads", time.Minute, true, true, true},
		{"no replay fails", "", time.Minute, true, false, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				kept := keepStaleRead(t, c.bug, c.budget, nil)
				want, replays := kept.Best.Replayed, kept.Best.Replayed.Runs
				if !c.fail {
					want = confidence.Rate{Failed: 1, Runs: want.Runs + 1}
				}
				if replays > 0 != c.replays || kept.Rate != want || kept.Shrunk != c.shrunk {
					t.Errorf("got %+v", kept)
				}
			})
		})
	}
}

func TestAFailureThatNeedsManyTriesComesBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		kept := keepStaleRead(t, "", time.Hour, func(ctx context.Context, q run.Request) run.Result {
			var r runtest.Run
			if len(q.Schedule.Steps) >= 8 {
				r.Findings = []string{"stale read"}
			}
			return r.Simulate(ctx, q)
		})
		if want := (confidence.Rate{Failed: 10, Runs: 10}); kept.Rate != want || !kept.Shrunk {
			t.Errorf("got %+v, want a shrunk plan that always fails", kept)
		}
	})
}

func TestAFailureThatDoesNotComeBackIsGivenUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		keepStaleRead(t, "", time.Hour, runtest.Run{}.Simulate)
		if took := time.Since(began); took > 25*runtest.RunDuration {
			t.Errorf("it took %v of an hour", took)
		}
	})
}

// keepStaleRead makes a run with stale reads, keeps it with replays that have the given bug, and
// checks what Keep always promises. simulate replaces the replays, unless it is nil.
func keepStaleRead(t *testing.T, bug string, budget time.Duration,
	simulate func(context.Context, run.Request) run.Result,
) Kept {
	t.Helper()
	env, cfg, dir := staleReadRun(t)
	c, path := campaign.Campaign{Until: time.Now().Add(budget)}, filepath.Join(t.TempDir(), "a.yaml")
	opts := KeepOptions{Options: campaign.Options{Store: cfg.Store, FakeBugs: bug,
		Failure: cause.ParseID("stale read")}, Until: c.Until, Campaign: &c}
	env.Simulate = simulate
	k, err := Keep(t.Context(), env, dir, opts)
	if err == nil {
		err = c.Run(t.Context(), func() (*campaign.Job, error) { return k.Next(), nil })
	}
	if err != nil {
		t.Fatal(err)
	}
	kept, err := k.Write(path)
	for _, r := range kept.Failed {
		campaign.RemoveRun(r.Result)
	}
	if late := time.Since(opts.Until); err != nil || late > time.Second {
		t.Fatalf("got the error %v, %v after the deadline", err, late)
	}
	file, err := regression.Read(path)
	if err == nil {
		err = file.Prepare(env.Catalog, opts.Options)
	}
	if err != nil || file.Rate != kept.Rate || file.Target.Name.String() != opts.Failure.String() {
		t.Fatalf("got the file %+v and the error %v for %+v", file, err, kept)
	}
	if runs, err := store.List(cfg.Store); len(runs) != 1 {
		t.Errorf("the store has %d runs (%v), want only the saved run", len(runs), err)
	}
	return kept
}

// staleReadRun makes a run with stale reads.
func staleReadRun(t *testing.T) (env run.Env, cfg config.Config, dir string) {
	t.Helper()
	env, cfg = run.Env{Stderr: io.Discard}, config.Default()
	cfg.Runtime, cfg.Fake, cfg.Store, cfg.Workload = "fake", "local-reads", t.TempDir(), "register"
	cfg.Faults, cfg.Seed, cfg.Rate = []string{"partition-leader"}, 1, 100
	cfg.TimeLimit, cfg.Quiet = 6*time.Second, time.Second/2
	cfg.FaultInterval, cfg.FaultDuration = 1500*time.Millisecond, time.Second
	q, err := env.Request(run.Plan{Config: cfg})
	if err != nil {
		t.Fatal(err)
	}
	return env, cfg, run.Do(t.Context(), q).Dir
}
