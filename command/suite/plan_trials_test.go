package suite

import (
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/focus"
	"github.com/raftcheck/raftcheck/command/regression"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/runtest"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// searchIn returns the search of a new night of a suite file with one system.
func searchIn(t *testing.T, text string, seed uint64) *search {
	t.Helper()
	dir := t.TempDir()
	path := filepath.Join(dir, "night.yaml")
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	file, err := readSuiteFile(path)
	if err != nil {
		t.Fatal(err)
	}
	s := &suite{env: run.Env{Stdout: io.Discard, Stderr: io.Discard},
		opts: Options{Store: dir, Out: dir, Overrides: pflag.NewFlagSet("", 0)}}
	if _, _, err := s.resolve(file); err != nil {
		t.Fatal(err)
	}
	x := s.searches[0]
	x.Space.Base.Seed, x.Space.Base.Store = seed, dir
	return x
}

// plansOf returns the plans that a night may save if a run fails: its own, and two focused plans.
func plansOf(t *testing.T, q run.Request) []run.Plan {
	t.Helper()
	h, err := history.Read(strings.NewReader(string(runtest.History(*q.Schedule))))
	if err != nil {
		t.Fatal(err)
	}
	failed := &campaign.Plan{Config: q.Config, System: q.System, Schedule: *q.Schedule, History: h}
	focused := focus.SuspectsOf(failed).Candidates(10 * time.Second)
	rng := rand.New(rand.NewPCG(q.Config.Seed, 0))
	rng.Shuffle(len(focused), func(i, j int) { focused[i], focused[j] = focused[j], focused[i] })
	return append(focused[:min(len(focused), 2)], focus.AsSaved(q.Config, q.Schedule.Steps))
}

// prepareSaved saves a plan that needs all its faults, and prepares it for the night of x.
func prepareSaved(
	t *testing.T, x *search, c run.Plan, q run.Request,
) (*regression.Test, error) {
	t.Helper()
	c.Config.SystemOptions = catalog.EffectiveOptions(c.Config, q.System)
	saved := regression.Test{Path: filepath.Join(x.OutDir, "plan.yaml"), Plan: c,
		Rate: confidence.Rate{Failed: 1, Runs: 1}, Runs: 1, Movable: true,
		Target: failure.Target{Name: cause.ParseID("stale read"),
			Checkers: []string{runtest.Checker, "crash-states"},
			Faults:   campaign.KindsOf(c.Steps())}}
	if _, err := saved.Write(); err != nil {
		t.Fatal(err)
	}
	test, err := regression.Read(saved.Path)
	if err != nil {
		return nil, err
	}
	return test, test.PrepareSaved(catalog.Catalog{}, x.specOf(x.placeholder.Group))
}

func TestEveryPlanOfASearchRunsInTheNextNight(t *testing.T) {
	runs := 6
	if testenv.Long() {
		runs = 40
	}
	examples, err := filepath.Abs("../../examples")
	if err != nil {
		t.Fatal(err)
	}
	for i, c := range []struct{ system, search string }{
		{"raftkv", "true"}, {"etcd", "true"},
		{"raftkv", "{runtime: fake}"},
		{"raftkv", "{runtime: fake, upgrade_to: new}"},
		{"raftkv", "{faults: [membership-add]}"},
		{"raftkv", "{faults: [membership-step, kill]}"},
		{"raftkv", "{faults: [membership, disk], nodes: 2}"},
		{"raftkv", "{faults: [usual], keep_majority: true}"},
		{"raftkv", `{faults: ["kill:target=leader", "maintenance:when=throughout"], crash_states: kill}`},
		{"etcd", "{system_options: {members: change}, time_limit: 5s}"},
		{"raftnode.yaml", "true"}, {"dqlite.yaml", "true"}, {"consul.yaml", "true"},
		{"dragonboat-shards.yaml", "true"}, {"zookeeper-observers.yaml", "true"},
		{"galera.yaml", "true"}, {"patroni.yaml", "true"},
	} {
		t.Run(c.system+" "+c.search, func(t *testing.T) {
			t.Parallel()
			system := c.system
			if catalog.IsFile(system) {
				system = filepath.Join(examples, system)
			}
			text := fmt.Sprintf("systems: [{name: s, system: %q}]\nsearch: %s\n", system, c.search)
			tonight, next := searchIn(t, text, uint64(i)), searchIn(t, text, 0)
			for n := range runs {
				job, err := tonight.Next()
				if err != nil {
					t.Fatal(err)
				}
				for _, plan := range plansOf(t, job.Request) {
					test, err := prepareSaved(t, next, plan, job.Request)
					if err == nil {
						_, err = test.Trial(next.Request).Request(1)
					}
					if err != nil {
						t.Fatalf("run %d, plan %v: %v", n, plan, err)
					}
					if len(test.Steps()) != len(plan.Steps()) {
						t.Fatalf("run %d, plan %v: only %d steps are left", n, plan, len(test.Steps()))
					}
				}
			}
		})
	}
}

func TestAPlanIsRefusedIfTheSuiteHasLostItsFault(t *testing.T) {
	before := searchIn(t, "search: {faults: [membership-add, kill]}", 1)
	for suite, isLost := range map[string]func(nemesis.Step) bool{
		"search: {faults: [kill]}":           func(s nemesis.Step) bool { return s.Fault != "kill" },
		"search: {faults: [membership-add]}": func(s nemesis.Step) bool { return s.Fault == "kill" },
	} {
		after, refused := searchIn(t, suite, 1), 0
		for range 10 {
			job, err := before.Next()
			if err != nil {
				t.Fatal(err)
			}
			for _, plan := range plansOf(t, job.Request) {
				_, err := prepareSaved(t, after, plan, job.Request)
				isRefused := err != nil && strings.Contains(err.Error(), "the suite no longer has")
				if isRefused != slices.ContainsFunc(plan.Steps(), isLost) {
					t.Fatalf("with %s, the plan %v gives the error %v", suite, plan, err)
				}
				if isRefused {
					refused++
				}
			}
		}
		if refused == 0 {
			t.Errorf("with %s, no plan was refused", suite)
		}
	}
}
