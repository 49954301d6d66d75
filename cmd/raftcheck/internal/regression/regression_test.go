package regression

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/catalog"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/nemesis"
)

// After n failures in n runs, k more runs all pass with a probability of 1 in (n+k+1 choose k).
func TestRunsNeeded(t *testing.T) {
	for rate, want := range map[Rate]int{{10, 10}: 3, {100, 100}: 1, {1, 1}: 13, {0, 10}: 0} {
		if got := rate.RunsNeeded(); got != want {
			t.Errorf("%v: got %d runs, want %d", rate, got, want)
		}
	}
	if got := (Rate{5000, 10000}).RunsNeeded(); got != 7 {
		t.Errorf("a rate that is known to be a half: got %d runs, want 7", got)
	}
}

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
	written := Test{Path: filepath.Join(t.TempDir(), "new", "a.yaml"), Failure: "null",
		Rate: Rate{7, 10}, Runs: 6, Config: cfg, Steps: plan.Steps, Repeat: 3, Period: 3 * time.Second}
	if _, err := written.Write("a comment"); err != nil {
		t.Fatal(err)
	}
	got := prepared(t, written.Path, campaign.Options{})
	gotConfig, gotPlan := got.Draw(1)
	want.Overlap, plan = 1, campaign.Repeated(plan.Steps, 3, 3*time.Second)
	if d := cmp.Diff([]any{want, &plan, "null", Rate{7, 10}, 6},
		[]any{gotConfig, gotPlan, got.Failure, got.Rate, got.Runs}); d != "" {
		t.Errorf("(-want +got)\n%s", d)
	}
}

func TestASystemFileThatIsGoneIsRestored(t *testing.T) {
	const original = "../../../../examples/raftnode.yaml"
	text, err := os.ReadFile(original)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	written := Test{Path: filepath.Join(dir, "a.yaml"), Failure: "x", Rate: Rate{1, 1}, Runs: 1,
		Config: config.Default()}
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
