package compare

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/runtest"
)

// staleFile is a regression file. Its runs are the only ones whose clients work for 7 s.
const staleFile = "failure: stale read\nruns: 2\nfaults: [kill]\ntime_limit: 7s\n"

func TestGateEndsAsSoonAsNewIsRejected(t *testing.T) {
	inFile := func(_ int, q run.Request) runtest.Run {
		if q.Config.TimeLimit == 7*time.Second {
			return showing("stale read")
		}
		return showing()
	}
	for _, c := range []struct {
		why        string
		builds     builds
		file       string
		jobs, runs int // the gate takes the time of this many runs in a row
	}{
		{"a regression file fails", inFile, staleFile, 1, 1},
		{"a regression file fails beside a run that hangs", inFile, staleFile, 3, 1},
		{"replays show a new failure", underFaults(showing(), showing("odd")), "", 1,
			1 + 2*decisiveStreak},
	} {
		s := simulationOf(c.builds)
		s.regressionFile, s.opts.Jobs = c.file, c.jobs
		if c.jobs > 1 {
			s.replace = func(ctx context.Context, n int) (run.Result, bool) {
				if n != 1 {
					return run.Result{}, false
				}
				return runtest.Hang(ctx, ""), true
			}
		}
		r := s.gate(t)
		if want := time.Duration(c.runs) * runtest.RunDuration; r.Verdict != worse || s.took != want {
			t.Errorf("%s: took %v, want a rejection after %v:\n%s", c.why, s.took, want, textOf(r))
		}
		if len(r.Open) > 0 {
			t.Errorf("%s: the work that was skipped is listed as open: %q", c.why, r.Open)
		}
	}
}

// TestGateKeepsTheRunThatTookItsBudget lets each run in turn be the slow one: those of a regression
// file, the search, an upgrade, replays on both builds, and the pairs that measure speed.
func TestGateKeepsTheRunThatTookItsBudget(t *testing.T) {
	const budget = 30 * time.Minute
	for want, slow := range map[string]func(ctx context.Context, dir string) run.Result{
		"when the budget ran out, and was " + runtest.HangsWhile: runtest.Hang,
		"took 11m0s, and has no verdict": func(ctx context.Context, dir string) run.Result {
			res := runtest.Run{Undecided: "the run reached its deadline"}.Simulate(ctx, run.Request{})
			res.Dir, res.Took = dir, 11*time.Minute
			return res
		},
	} {
		for slowRun := 1; slowRun <= 80; slowRun += 1 + slowRun/6 {
			saved, err := store.Create(t.TempDir(), store.NewID(time.Now(), "mixed", 1))
			if err != nil {
				t.Fatal(err)
			}
			dir := saved.Dir()
			s := simulationOf(underFaults(showing("odd"), showing("odd")))
			s.opts.Budget, s.regressionFile = budget, staleFile
			s.replace = func(ctx context.Context, n int) (run.Result, bool) {
				if n != slowRun {
					return run.Result{}, false
				}
				return slow(ctx, dir), true
			}
			err = saved.Close()
			text := textOf(s.gate(t))
			_, statErr := os.Stat(dir)
			if err = errors.Join(err, statErr); err != nil || !strings.Contains(text, dir) ||
				!strings.Contains(text, want) {
				t.Fatalf("run %d: error %v; want %s and %q in\n%s", slowRun, err, dir, want, text)
			}
		}
	}
}
