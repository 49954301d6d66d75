package suite

import (
	"cmp"
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/runtest"
	"github.com/raftcheck/raftcheck/triage/night"
)

// redNight runs a night of night.yaml on a store with some bugs, and returns its saved plans.
func redNight(t *testing.T, bugs string, budget time.Duration) []night.SavedPlan {
	t.Helper()
	err := Run(t.Context(), run.Env{Stdout: io.Discard, Stderr: io.Discard}, "night.yaml",
		Options{Store: "store", Out: "out", Seed: 1, Jobs: 1, SearchJobs: 2, Fake: bugs,
			Budget: budget, BudgetExhausted: "unknown", Overrides: pflag.NewFlagSet("", 0)})
	if code, _ := exit.CodeOf(err); code != exit.Invalid {
		t.Fatalf("got exit code %d: %v", code, err)
	}
	list, err := readOpenFailures(failuresFileOf("out", "night.yaml").path())
	if err != nil {
		t.Fatal(err)
	}
	return list.Open
}

// The time for shrinking suffices for one failure, but half of it does not.
func TestEachNightShrinksAnotherFailure(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Chdir(t.TempDir())
	const bugs = "local-reads,crash"
	const file = "runtime: fake\n" +
		"search: {faults: [partition-leader], workload: register, rate: 100, time_limit: 6s}\n"
	if err := os.WriteFile("night.yaml", []byte(file), 0o644); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		first := redNight(t, bugs, 3*time.Minute)
		if !slices.ContainsFunc(first, func(p night.SavedPlan) bool { return p.Shrunk }) {
			t.Fatal("the first night has shrunk no plan")
		}
		for i, p := range redNight(t, bugs, 12*time.Second) {
			if p.ReplaysFailed < first[i].ReplaysFailed {
				t.Errorf("a night without time for replays has replaced the plan of %s", p.Failure)
			}
		}
		for _, p := range redNight(t, bugs, 3*time.Minute) {
			if !p.Shrunk {
				t.Errorf("the second full night has not shrunk the plan of %s", p.Failure)
			}
		}
	})
}

func TestANightFollowsUpItsFailuresBesideTheSearch(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Chdir(t.TempDir())
	const file = "runtime: fake\nsearch: {workload: register, rate: 50, time_limit: 6s, nodes: 3}\n"
	if err := os.WriteFile("night.yaml", []byte(file), 0o644); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		for _, p := range redNight(t, "early-ack", 8*time.Minute) {
			if p.Replays == 0 {
				t.Errorf("the plan of %s was not replayed", p.Failure)
			}
		}
	})
	summary, err := os.ReadFile(filepath.Join("out", "summary.md"))
	if err != nil || !strings.Contains(string(summary), "since frequent failures need them") {
		t.Errorf("no run was steered, or the summary does not say so: %v\n%s", err, summary)
	}
}

func TestFailFastInterruptsTheOtherRunsOfTheSearch(t *testing.T) {
	t.Chdir(t.TempDir())
	synctest.Test(t, func(t *testing.T) {
		var runs atomic.Int32
		env := run.Env{Simulate: func(ctx context.Context, q run.Request) run.Result {
			if runs.Add(1) == 1 {
				return runtest.Run{Findings: []string{"stale read"}}.Simulate(ctx, q)
			}
			<-ctx.Done()
			return run.Result{Interrupted: true}
		}}
		began := time.Now()
		shortNight(t.Context(), t, env, Options{FailFast: true, SearchJobs: 2, Budget: time.Hour})
		if took := time.Since(began); took != runtest.RunDuration || runs.Load() != 2 {
			t.Errorf("the night made %d runs in %v", runs.Load(), took)
		}
	})
}

// shortNight runs a night whose search soon finds a stale read, and returns its saved plans.
func shortNight(ctx context.Context, t *testing.T, env run.Env, opts Options) []night.SavedPlan {
	t.Helper()
	const file = "runtime: fake\ncontrols: false\n" +
		"search: {faults: [partition-leader], workload: register, rate: 100, time_limit: 6s, nodes: 3}\n"
	if err := os.WriteFile("night.yaml", []byte(file), 0o644); err != nil {
		t.Fatal(err)
	}
	env.Stdout, env.Stderr = io.Discard, cmp.Or(env.Stderr, io.Discard)
	opts.Store, opts.Out, opts.Seed, opts.Jobs, opts.Fake = "store", "out", 1, 1, "local-reads"
	opts.BudgetExhausted, opts.Overrides = "unknown", pflag.NewFlagSet("", 0)
	err := Run(ctx, env, "night.yaml", opts)
	list, listErr := readOpenFailures(failuresFileOf("out", "night.yaml").path())
	if listErr != nil || len(list.Open) == 0 {
		t.Fatalf("the night has no open failure: %v, %v", err, listErr)
	}
	return list.Open
}

// onOutput is a writer that calls f whenever it receives text.
type onOutput struct {
	text string
	f    func()
}

func (o onOutput) Write(p []byte) (int, error) {
	if strings.Contains(string(p), o.text) {
		o.f()
	}
	return len(p), nil
}

func TestAResumedNightFollowsUpItsEarlierFailures(t *testing.T) {
	for name, isCopied := range map[string]bool{"on this machine": false, "on another": true} {
		t.Run(name, func(t *testing.T) {
			first := t.TempDir()
			t.Chdir(first)
			synctest.Test(t, func(t *testing.T) {
				ctx, interrupt := context.WithCancel(t.Context())
				defer interrupt()
				opts := Options{SearchJobs: 1, Budget: 10 * time.Minute}
				p := shortNight(ctx, t, run.Env{Stderr: onOutput{"found ", interrupt}}, opts)
				if p[0].Replays > 0 {
					t.Fatalf("the plan has had %d replays already", p[0].Replays)
				}
				if isCopied {
					t.Chdir(t.TempDir())
					if err := os.CopyFS(".", os.DirFS(first)); err != nil {
						t.Fatal(err)
					}
				}
				// Once the search has begun, the failure does not show again.
				var isSearching atomic.Bool
				realRuns := 0
				env := run.Env{Stderr: onOutput{"searching for", func() { isSearching.Store(true) }}}
				env.Simulate = func(ctx context.Context, q run.Request) run.Result {
					if isSearching.Load() {
						return runtest.Run{}.Simulate(ctx, q)
					}
					realRuns++
					q, err := run.Env{Stderr: io.Discard}.Request(q.Plan())
					if err != nil {
						return run.Result{Failure: err}
					}
					return run.Do(ctx, q)
				}
				opts.Resume = true
				if p := shortNight(t.Context(), t, env, opts)[0]; p.Replays == 0 || realRuns > 0 != isCopied {
					t.Errorf("the plan had %d runs before the search, and %d replays", realRuns, p.Replays)
				}
			})
		})
	}
}
