package run

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/settings"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/nemesis"
)

// TestStretchedPlanMatchesItsSettings checks that the saved settings of a run on a slow cluster
// reproduce the plan that ran.
func TestStretchedPlanMatchesItsSettings(t *testing.T) {
	plan := func(cfg config.Config) nemesis.Schedule {
		s, err := Resolve(cfg, nil)
		if err == nil {
			_, err = s.Draw(nil)
		}
		if err != nil {
			t.Fatal(err)
		}
		return *s.Plan
	}
	for seed := range uint64(20) {
		cfg := config.Default()
		cfg.Runtime, cfg.Seed = "fake", seed
		want := plan(cfg).Stretch(1.7)
		cfg.Stretch(1.7)
		got := plan(cfg)
		near := cmp.Comparer(func(a, b time.Duration) bool { return (a - b).Abs() <= time.Microsecond })
		if diff := cmp.Diff(want, got, near); diff != "" {
			t.Errorf("seed %d (-stretched +drawn):\n%s", seed, diff)
		}
	}
}

// late is a runtime that takes unusually long to start.
type late struct{ cluster.Runtime }

func (l late) Up(ctx context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	time.Sleep(7600 * time.Millisecond)
	return l.Runtime.Up(ctx, spec)
}

func TestASlowClusterGetsMoreTime(t *testing.T) {
	for _, paced := range []bool{true, false} {
		t.Run(fmt.Sprint("paced ", paced), func(t *testing.T) {
			t.Parallel()
			var said []string
			cfg := config.Default()
			cfg.Runtime, cfg.Store, cfg.TimeLimit, cfg.Paced = "fake", t.TempDir(), 5*time.Second, paced
			cfg.Faults = []string{"kill"}
			spec, err := Resolve(cfg, nil)
			if err != nil {
				t.Fatal(err)
			}
			spec.runtime = late{spec.runtime}
			res := Do(t.Context(), Request{Spec: spec, Watch: Watch{
				Say: func(text string) { said = append(said, text) },
			}})
			if res.Report == nil {
				t.Fatal(res.Failure)
			}
			longer := res.Report.Run.TimeLimit > cfg.TimeLimit
			warned := strings.Contains(strings.Join(said, "\n"), "is slow")
			if longer != paced || warned != paced {
				t.Errorf("clients worked for %v, slow machine reported: %v",
					res.Report.Run.TimeLimit, warned)
			}
		})
	}
}

func TestExplicitTimesAreNotPaced(t *testing.T) {
	for _, c := range []struct {
		args  []string
		paced bool
	}{
		{nil, true}, {[]string{"--rate", "10"}, true}, {[]string{"--time-limit", "30s"}, false},
		{[]string{"--fault-duration", "1s"}, false}, {[]string{"--plan", "plan.yaml"}, false},
	} {
		if got := derived(t, c.args...).Paced; got != c.paced {
			t.Errorf("%v: paced %v, want %v", c.args, got, c.paced)
		}
	}
}

func TestTheDefaultDurationFitsTheInterval(t *testing.T) {
	for args, want := range map[string]time.Duration{
		"--fault-interval 4s":                     3 * time.Second,
		"--fault-interval 2s":                     1200 * time.Millisecond,
		"--fault-interval 2s --fault-duration 3s": 3 * time.Second, // which is refused
	} {
		if got := derived(t, strings.Fields(args)...).FaultDuration; got != want {
			t.Errorf("%s: faults last %v, want %v", args, got, want)
		}
	}
}

// derived returns the settings that follow from flags.
func derived(t *testing.T, args ...string) config.Config {
	t.Helper()
	cfg := config.Default()
	f := settings.Flags(&cfg)
	if err := f.Parse(args); err != nil {
		t.Fatal(err)
	}
	settings.Derive(&cfg, f)
	return cfg
}
