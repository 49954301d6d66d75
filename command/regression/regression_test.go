package regression

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/run"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

func prepared(t *testing.T, path string, opts campaign.Options) *Test {
	t.Helper()
	opts.Store = "store"
	test, err := Read(path)
	if err == nil {
		err = test.Prepare(catalog.Catalog{}, opts)
	}
	if err != nil {
		t.Fatal(err)
	}
	return test
}

func TestAWrittenFileHasTheRunWithoutItsBuild(t *testing.T) {
	want := config.Default()
	want.Nodes, want.Seed, want.TimeLimit, want.OpTimeout = 3, 7, 9*time.Second, time.Second
	want.SystemOptions = map[string]string{"args": `--heartbeat=10ms --x="a, b" # c`}
	want.Load, want.Waive = config.Load{Keys: 3, Readers: config.ReadNone}, []string{"rest", "conduct"}
	cfg := want
	cfg.Binary, cfg.Runtime, cfg.Store, cfg.OnEvents = "/tmp/bad", "local", "elsewhere", 0.3
	plan := nemesis.Schedule{Steps: []nemesis.Step{{ID: 1, Fault: "kill", Target: nemesis.Struck,
		At: time.Second, For: time.Second, Seed: 9, On: "leader_changed", Within: time.Second}}}
	target := failure.Target{Name: cause.ParseID("null"), Checkers: []string{"set"},
		Faults: []string{},
		Others: []cause.ID{{Kind: "stale read"}}}
	rate := confidence.Rate{Failed: 7, Runs: 10}
	written := Test{Path: filepath.Join(t.TempDir(), "new", "a.yaml"), Target: target,
		Rate: rate, Runs: 6, Plan: run.Plan{Config: cfg, Schedule: new(plan),
			Rounds: nemesis.Rounds{Repeat: 3, Period: 3 * time.Second, Focused: true}}}
	if _, err := written.Write("a comment"); err != nil {
		t.Fatal(err)
	}
	got := prepared(t, written.Path, campaign.Options{})
	in := got.NthRun(1)
	gotConfig, gotPlan := in.Config, in.Schedule
	want.Overlap, plan = 1, *written.Unrolled(1).Schedule
	if d := cmp.Diff([]any{want, &plan, target, rate, 6},
		[]any{gotConfig, gotPlan, got.Target, got.Rate, got.Runs}, cmpopts.EquateEmpty()); d != "" {
		t.Errorf("(-want +got)\n%s", d)
	}
}

func TestASystemFileThatIsGoneIsRestored(t *testing.T) {
	const original = "../../examples/raftnode.yaml"
	text, err := os.ReadFile(original)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	written := Test{Path: filepath.Join(dir, "a.yaml"), Target: failure.Named(cause.ParseID("x")),
		Rate: confidence.Rate{Failed: 1, Runs: 1}, Runs: 1, Plan: run.Plan{Config: config.Default()}}
	written.Config.System, written.Config.SystemSpec = "../gone/store.yaml", string(text)
	written.Config.SystemFiles = map[string]string{"../outside.proto": "x"}
	if _, err := written.Write(); err != nil {
		t.Fatal(err)
	}
	got := prepared(t, written.Path, campaign.Options{})
	if got.Config.SystemSpec != string(text) {
		t.Errorf("the system is %s, with the text %.40q", got.Config.System, got.Config.SystemSpec)
	}
	if !got.IsFor(original) || got.IsFor("raftkv") {
		t.Errorf("the test is not for %s, or is also for the built-in system", original)
	}
	if _, err := os.Stat(filepath.Join(dir, "outside.proto")); err == nil {
		t.Error("a file was written outside of the directory of the systems")
	}
	written.Config.SystemSpec += "# another system"
	if _, err := written.Write(); err == nil {
		t.Error("the file of another system was replaced")
	}
	written.Path, written.Config.System = filepath.Join(t.TempDir(), "b.yaml"), original
	if restored, err := written.Write(); restored == "" || err != nil {
		t.Errorf("the test names a file that has changed since the run; error: %v", err)
	}
}

func TestAnUpgradeGoesToTheBuildUnderTest(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "a.yaml")
	text := "binary: old\nupgrade_to: store:bad\nsteps: [{at: 1s, for: 1s, fault: upgrade}]"
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	got := prepared(t, path, campaign.Options{Image: "store:new"}).Config
	if got.Binary != filepath.Join(dir, "old") || got.UpgradeTo != "store:new" {
		t.Errorf("got an upgrade from %s to %s", got.Binary, got.UpgradeTo)
	}
}
