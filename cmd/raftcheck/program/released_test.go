package program

import (
	"encoding/json"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/settings"
)

// Files in testdata/released were read or written by the released raftcheck, commit 5cfc7cf. Users
// have such files, and they must keep working.

func released(name string) string { return filepath.Join("testdata", "released", name) }

// readJSON reads a file of the released version.
func readJSON(t *testing.T, name string, into any) {
	t.Helper()
	raw, err := os.ReadFile(released(name))
	if err == nil {
		err = json.Unmarshal(raw, into)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// openReleased opens a run of the released version.
func openReleased(t *testing.T, name string) *store.Run {
	t.Helper()
	saved, err := store.Open("", released(name))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { saved.Close() })
	return saved
}

func checkReleased(t *testing.T, saved *store.Run) *run.CheckedRun {
	t.Helper()
	j, err := run.Check(t.Context(), saved, run.CheckOptions{Timeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	return j
}

func TestReleasedRunKeepsItsVerdict(t *testing.T) {
	for _, name := range []string{"valid.zip", "invalid.zip"} {
		saved := openReleased(t, name)
		j := checkReleased(t, saved)
		var then check.Verdict
		if err := saved.ReadJSON("verdict.json", &then); err != nil {
			t.Fatal(err)
		}
		verdicts := func(v *check.Verdict) map[string]check.Validity {
			all := map[string]check.Validity{"": v.Validity}
			for _, r := range v.Results {
				all[r.Checker] = r.Validity
			}
			return all
		}
		today := verdicts(j.Verdict)
		maps.DeleteFunc(today, func(checker string, _ check.Validity) bool { // there may be new ones
			return !slices.ContainsFunc(then.Results, func(r check.Result) bool {
				return checker == "" || r.Checker == checker
			})
		})
		if d := cmp.Diff(verdicts(&then), today); d != "" {
			t.Errorf("%s (-then +today)\n%s", name, d)
		}
	}
}

func TestAReleasedSeedGeneratesItsPlan(t *testing.T) {
	for _, name := range []string{"valid.zip", "invalid.zip"} {
		saved := openReleased(t, name)
		r, err := campaign.OpenPlan(t.Context(), run.Env{}, saved, campaign.Options{Store: "store"})
		if err != nil {
			t.Fatal(err)
		}
		drawn, err := run.Resolve(catalog.Catalog{}, r.Config)
		if err == nil {
			_, err = drawn.GeneratePlan(nil)
		}
		if err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(&r.Schedule, drawn.Schedule); d != "" || len(drawn.Schedule.Steps) == 0 {
			t.Errorf("%s (-then +today)\n%s", name, d)
		}
	}
}

func TestAReleasedHistoryAloneHasItsFaults(t *testing.T) {
	for _, name := range []string{"valid.zip", "invalid.zip"} {
		whole, env := openReleased(t, name), run.Env{Stderr: io.Discard}
		alone := filepath.Join(t.TempDir(), "history.jsonl")
		raw, err := os.ReadFile(whole.HistoryPath())
		if err := errors.Join(err, os.WriteFile(alone, raw, 0o644)); err != nil {
			t.Fatal(err)
		}
		saved, err := store.Open("", alone)
		if err != nil {
			t.Fatal(err)
		}
		want, wantErr := campaign.OpenPlan(t.Context(), env, whole,
			campaign.Options{Store: "store"})
		got, err := campaign.OpenPlan(t.Context(), env, saved, campaign.Options{Store: "store"})
		if err := errors.Join(wantErr, err); err != nil {
			t.Fatal(err)
		}
		near := cmp.Comparer(func(a, b time.Duration) bool { return (a - b).Abs() < 20*time.Millisecond })
		if d := cmp.Diff([]any{want.Schedule, want.Config, want.Target},
			[]any{got.Schedule, got.Config, got.Target}, near); d != "" {
			t.Errorf("%s (-from the run +from its history)\n%s", name, d)
		}
	}
}

func TestReleasedSettingsKeepTheirMeaning(t *testing.T) {
	var want config.Config
	readJSON(t, "settings.json", &want)
	want.Load.Readers = config.ReadEach // a new default, which the file does not mention
	want.NodeLogLimit, want.BootLimit = config.Default().NodeLogLimit, config.Default().BootLimit
	got := config.Default()
	if _, err := settings.Read(released("settings.yaml"), settings.Flags(&got)); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("(-then +today)\n%s", d)
	}
}

func TestReleasedPlanKeepsItsMeaning(t *testing.T) {
	var want nemesis.Schedule
	readJSON(t, "plan.json", &want)
	cfg := config.Default()
	cfg.Runtime, cfg.Plan, cfg.TimeLimit = "fake", released("plan.yaml"), time.Second
	got, err := run.Resolve(catalog.Catalog{}, cfg)
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(&want, got.Schedule); d != "" {
		t.Errorf("(-then +today)\n%s", d)
	}
}
