package run

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/settings"
)

// TestScaledPlanMatchesItsSettings checks that the saved settings of a run on a slow cluster
// reproduce the plan that ran.
func TestScaledPlanMatchesItsSettings(t *testing.T) {
	plan := func(cfg config.Config) nemesis.Schedule {
		s, err := Resolve(catalog.Catalog{}, cfg)
		if err == nil {
			_, err = s.GeneratePlan(nil)
		}
		if err != nil {
			t.Fatal(err)
		}
		return *s.Schedule
	}
	for seed := range uint64(20) {
		cfg := config.Default()
		cfg.Runtime, cfg.Seed = "fake", seed
		want := plan(cfg).Stretch(1.7)
		cfg.Stretch(1.7)
		got := plan(cfg)
		near := cmp.Comparer(func(a, b time.Duration) bool { return (a - b).Abs() <= time.Microsecond })
		if diff := cmp.Diff(want, got, near); diff != "" {
			t.Errorf("seed %d (-scaled +generated):\n%s", seed, diff)
		}
	}
}

// slowRuntime takes delay to start a cluster.
type slowRuntime struct {
	cluster.Runtime
	delay time.Duration
}

func (s slowRuntime) Up(ctx context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	time.Sleep(s.delay)
	return s.Runtime.Up(ctx, spec)
}

// slowStore does not respond before it is ready.
type slowStore struct {
	*fake.Store
	ready time.Time
}

func (s slowStore) Status(ctx context.Context, n sut.Node) (sut.Status, error) {
	if time.Now().Before(s.ready) {
		return sut.Status{}, errors.New("booting")
	}
	return s.Store.Status(ctx, n)
}

func TestOnlyASlowStoreGetsMoreTime(t *testing.T) {
	const limit, slow = 4 * time.Second, 7600 * time.Millisecond
	for name, c := range map[string]struct {
		runtime, store time.Duration
		paced          bool
		want           time.Duration
	}{
		"a slow store":                    {store: slow, paced: true, want: limit * 3 / 2},
		"a slow store with explicit time": {store: slow, want: limit},
		"a slow runtime":                  {runtime: slow, paced: true, want: limit},
		"slow only together":              {runtime: slow / 2, store: slow / 2, paced: true, want: limit},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cfg := config.Default()
				cfg.Runtime, cfg.Store, cfg.TimeLimit, cfg.Paced = "fake", t.TempDir(), limit, c.paced
				cfg.Faults = []string{"kill"}
				spec, err := Resolve(catalog.Catalog{}, cfg)
				if err != nil {
					t.Fatal(err)
				}
				spec.runtime = slowRuntime{spec.runtime, c.runtime}
				spec.System = slowStore{spec.System.(*fake.Store), time.Now().Add(c.runtime + c.store)}
				told := false
				res := Do(t.Context(), Request{Spec: spec, Watch: func(e Event) {
					if strings.Contains(e.Message, "1.5 times as long") {
						told = true
					}
				}})
				if res.Report == nil {
					t.Fatal(res.Failure)
				}
				if got := res.Report.Run.TimeLimit; got != c.want || told != (c.want > limit) {
					t.Errorf("clients worked for %v, want %v; the user was told: %v", got, c.want, told)
				}
			})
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

// fastStore elects its leader within half a second.
type fastStore struct{ *fake.Store }

func (fastStore) ElectionTimeout() time.Duration { return time.Second / 2 }

func TestALimitThatIsSetToItsDefaultValueCounts(t *testing.T) {
	for args, want := range map[string][2]time.Duration{
		"--recovery-limit auto":    {5 * time.Second, 5 * time.Second},
		"--recovery-limit 15s":     {15 * time.Second, 5 * time.Second},
		"--availability-limit 10s": {5 * time.Second, 10 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			cfg := derived(t, strings.Fields(args+" --runtime fake --faults none --time-limit 1s")...)
			cfg = derived(t, strings.Fields(settings.Command(cfg))[2:]...) // as a report repeats the run
			cfg.Store = t.TempDir()
			spec, err := Resolve(catalog.Catalog{}, cfg)
			if err != nil {
				t.Fatal(err)
			}
			spec.System = fastStore{spec.System.(*fake.Store)}
			spec.Capabilities = capability.Of(spec.System)
			res := Do(t.Context(), Request{Spec: spec})
			h, err := history.ReadFile(filepath.Join(res.Dir, "history.jsonl"))
			if err != nil {
				t.Fatal(err, res.Failure)
			}
			got := [2]time.Duration{h.Header.RecoveryLimit.Round(time.Second),
				h.Header.AvailabilityLimit.Round(time.Second)}
			if got != want {
				t.Errorf("%s: got the limits %v, want %v", args, got, want)
			}
			var text strings.Builder
			if err := res.Report.WriteText(&text, runreport.Options{}); err != nil ||
				!strings.Contains(text.String(), "work 1") {
				t.Errorf("the report does not say how long the work took: %v\n%s", err, &text)
			}
		})
	}
}
