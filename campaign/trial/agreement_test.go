package trial_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/command/compare"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/command/regression"
	"github.com/raftcheck/raftcheck/command/reproduce"
	"github.com/raftcheck/raftcheck/command/suite"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/runtest"
	"github.com/raftcheck/raftcheck/triage/confidence"
)

// The failure is a lost update during a partition, which 7 of 10 runs of its plan have shown.
var rate = confidence.Rate{Failed: 7, Runs: 10}

// clients tells the runs of the plan from other runs.
const clients = "37"

var regressionFile = fmt.Sprintf(`failure: lost update
checkers: [linearizability]
failure_rate: %v
runtime: fake
time_limit: 2s
concurrency: %s
steps: [{at: 10ms, for: 1s, fault: partition-leader}]
`, rate, clients)

// A command is asked whether a new build has fixed the failure. dir is the current directory, which
// has the regression file as plan.yaml.
type command func(t *testing.T, env run.Env, dir string) error

// TestCommandsAgreeOnAFix gives the same runs to every command that decides whether a failure is
// fixed.
func TestCommandsAgreeOnAFix(t *testing.T) {
	passes := rate.PassesNeeded()
	valid, shown := runtest.Run{}, runtest.Run{Findings: []string{"lost update"}}
	missed, undecided := runtest.Run{FaultsMissed: true}, runtest.Run{Undecided: "out of time"}
	commands := map[string]command{"replay": replayOf(failedRun(t)), "regression file": checkFile,
		"night with the file": nightWithFile, "night with the open failure": nightWithOpenFailure,
		"gate": gate}
	for _, c := range []struct {
		name string
		runs []runtest.Run // the runs of the plan, over and over
		want int
		made int // the number of runs of the plan, if the failure is fixed
	}{
		{"every run passes", []runtest.Run{valid}, exit.Valid, passes},
		{"the fault misses every other time", []runtest.Run{missed, valid}, exit.Valid, 2 * passes},
		{"two of three runs have no verdict", []runtest.Run{undecided, undecided, valid}, exit.Valid,
			3 * passes},
		{"the fault never takes effect", []runtest.Run{missed}, exit.Unknown, 0},
		{"the checker never decides", []runtest.Run{undecided}, exit.Unknown, 0},
		{"the last run shows the failure", append(make([]runtest.Run, passes-1), shown), exit.Invalid, 0},
	} {
		for name, command := range commands {
			t.Run(c.name+"/"+name, func(t *testing.T) {
				s := &script{runs: c.runs}
				if got, out := ask(t, s, command); got != c.want || c.made > 0 && s.made != c.made {
					t.Errorf("exit code %d after %d runs, want %d after %d\n%s", got, s.made, c.want, c.made, out)
				}
			})
		}
	}
}

// script makes up the runs of the plan. All other runs are valid.
type script struct {
	mu   sync.Mutex
	runs []runtest.Run
	made int
	// isFinite makes any further run take the rest of the budget. Otherwise the runs repeat.
	isFinite bool
}

func (s *script) simulate(ctx context.Context, q run.Request) run.Result {
	if q.Config.Concurrency != clients {
		return runtest.Run{}.Simulate(ctx, q)
	}
	s.mu.Lock()
	n := s.made
	s.made++
	s.mu.Unlock()
	if s.isFinite && n >= len(s.runs) {
		<-ctx.Done()
		return run.Result{Cut: true}
	}
	res := s.runs[n%len(s.runs)].Simulate(ctx, q)
	if res.Report != nil {
		res.Report.Run.Builds = []history.Build{{Digest: "sha256:new"}}
	}
	return res
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755),
		os.WriteFile(path, []byte(text), 0o644)); err != nil {
		t.Fatal(err)
	}
}

// failedRun makes a real run of the plan on a store with the bug, and returns its directory.
func failedRun(t *testing.T) string {
	t.Helper()
	cfg := config.Default()
	cfg.Runtime, cfg.Fake, cfg.Store = "fake", "early-ack", t.TempDir()
	cfg.Workload, cfg.Seed, cfg.Rate, cfg.Concurrency = "register", 1, 500, clients
	cfg.TimeLimit, cfg.FaultInterval, cfg.FaultDuration = 6*time.Second, time.Second, time.Second/2
	cfg.Faults = []string{"partition-leader"}
	q, err := run.Env{}.Request(run.Plan{Config: cfg})
	if err != nil {
		t.Fatal(err)
	}
	var res run.Result
	synctest.Test(t, func(t *testing.T) { res = run.Do(t.Context(), q) }) // so that it has one outcome
	if res.Checked.Verdict != check.Invalid {
		t.Fatalf("the run is %v: %v", res.Checked.Verdict, res.Failure)
	}
	write(t, filepath.Join(res.Dir, "replays.json"),
		fmt.Sprintf(`{"failures": {"lost update": {"invalid": %d, "valid": %d}}}`,
			rate.Failed, rate.Runs-rate.Failed))
	return res.Dir
}

func replayOf(saved string) command {
	return func(t *testing.T, env run.Env, dir string) error {
		return reproduce.Replay(t.Context(), env, saved, reproduce.ReplayOptions{UntilProved: true,
			Options: campaign.Options{Store: dir, Image: "new", Jobs: 1}})
	}
}

func checkFile(t *testing.T, env run.Env, dir string) error {
	return regression.Check(t.Context(), env, []string{"plan.yaml"},
		regression.CheckOptions{Options: campaign.Options{Store: dir, Jobs: 1}})
}

const suiteFile = "budget: 30m\nruntime: fake\nsearch: {faults: [partition-leader]}\n"

func night(t *testing.T, env run.Env, text, shard string) error {
	write(t, "night.yaml", text)
	opts := suite.Options{Store: "store", Out: "out", Jobs: 1, SearchJobs: 1,
		BudgetExhausted: "unknown", Overrides: pflag.NewFlagSet("", 0)}
	if err := opts.Shard.Set(shard); err != nil && shard != "" {
		t.Fatal(err)
	}
	return suite.Run(t.Context(), env, "night.yaml", opts)
}

func nightWithFile(t *testing.T, env run.Env, _ string) error {
	return night(t, env, suiteFile+"regressions: [plan.yaml]\n", "")
}

func nightWithOpenFailure(t *testing.T, env run.Env, _ string) error {
	openFailure(t)
	return night(t, env, suiteFile, "")
}

// openFailure leaves the failure open, as an earlier night would.
func openFailure(t *testing.T) {
	write(t, "out/open/night-9785bb.json", fmt.Sprintf(`{"schema": 1, "suite": "night.yaml", "open": [{
		"system": "raftkv", "failure": "lost update", "file": "lost-update.yaml", "text": %q,
		"rate": {"failed": %d, "runs": %d}, "needed": %d, "last": "1999-12-31T00:00:00Z"}]}`,
		regressionFile, rate.Failed, rate.Runs, rate.PassesNeeded()))
}

func gate(t *testing.T, env run.Env, dir string) error {
	cfg := explore.Defaults(config.Default())
	cfg.Runtime, cfg.Store, cfg.Faults = "fake", dir, []string{"pause"}
	write(t, "build.yaml", "nodes: 3\n")
	return compare.Run(t.Context(), env, []string{"build.yaml", "build.yaml"}, cfg, compare.Options{
		Search: true, Budget: 30 * time.Minute, Regressions: []string{"plan.yaml"},
		MaxPairs: compare.DefaultPairs, Margin: compare.DefaultMargin,
		FlagChanged: func(string) bool { return false }})
}
