package regression

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/settings"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// specOf returns a run with some flags, of a store whose option cache has these values.
func specOf(t *testing.T, cache, flags string) run.Spec {
	t.Helper()
	cfg := config.Default()
	cfg.System = filepath.Join(t.TempDir(), "s.yaml")
	text := "name: s\nprogram: {command: [c]}\nsecret: [token]\n" +
		"options: {token: hush, args: , cache: " + cache + "}"
	if err := os.WriteFile(cfg.System, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := settings.Flags(&cfg).Parse(strings.Fields(flags)); err != nil {
		t.Fatal(err)
	}
	spec, err := run.Resolve(catalog.Catalog{}, cfg)
	if err != nil {
		t.Fatal(err)
	}
	return spec
}

// savedPlan writes and reads the plan of a failure that showed with the default cache of 2.
func savedPlan(t *testing.T, target failure.Target, flags string) *Test {
	t.Helper()
	spec := specOf(t, "[2, 1000]", flags)
	spec.Config.SystemOptions = catalog.EffectiveOptions(spec.Config, spec.System)
	written := Test{Path: filepath.Join(t.TempDir(), "a.yaml"), Target: target,
		Plan: run.Plan{Config: spec.Config},
		Rate: confidence.Rate{Failed: 1, Runs: 1}, Runs: 1}
	if _, err := written.Write(); err != nil {
		t.Fatal(err)
	}
	test, err := Read(written.Path)
	if err != nil {
		t.Fatal(err)
	}
	return test
}

func TestSavedPlanRepeatsTheExperimentOnTonightsBuild(t *testing.T) {
	target := failure.Target{Name: cause.ParseID("unavailable"), Checkers: []string{"recovery"},
		Limits: failure.Limits{Recovery: 2 * time.Second, Availability: 10 * time.Second},
		Alarms: &sut.Alarms{Ignore: []string{`<a> "\d": #`}}}
	test := savedPlan(t, target, "--crash-states all --op-timeout 1s")
	if _, has := test.Config.SystemOptions["token"]; has {
		t.Error("the plan has the default of a secret option")
	}
	test.Config.Image, test.Config.SystemOptions["token"] = "planted", "file:planted"
	tonight := specOf(t, "[1000, 2]", "--image new --recovery-limit 1m")
	if err := test.PrepareSaved(catalog.Catalog{}, tonight); err != nil {
		t.Fatal(err)
	}
	c := test.Config
	got := []any{c.SystemOptions, c.CrashStates, c.OpTimeout, c.Image, c.RecoveryLimit, test.Target}
	want := []any{map[string]string{"cache": "2", "args": ""}, "all", time.Second, "new", time.Minute,
		target}
	if d := cmp.Diff(got, want); d != "" {
		t.Errorf("-got +want:\n%s", d)
	}
}

func TestSavedPlanRefusesAnotherExperiment(t *testing.T) {
	for _, c := range []struct{ checkers, saved, cache, tonight, want string }{
		{"set", "", "1000", "", "needs the option cache=2"},
		{"set", "", "[2, 1000]", "--system-option cache=1000", "needs the option cache=2"},
		{"set", "--system-option args=planted", "2", "", "needs the option args=planted"},
		{"set", "", "2, safe: 0", "--system-option safe=1", "without the option safe"},
		{"set", "--upgrade-to store:new", "2", "", "needs an upgrade"},
		{"crash-states", "--crash-states all", "2", "--crash-states kill", "needs crash_states: all"},
		{"", "", "2", "--waive safety", "waive"},
	} {
		target := failure.Target{Name: cause.ParseID("x"), Checkers: strings.Fields(c.checkers)}
		err := savedPlan(t, target, c.saved).PrepareSaved(catalog.Catalog{},
			specOf(t, c.cache, c.tonight))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("got %v, want %q", err, c.want)
		}
	}
}
