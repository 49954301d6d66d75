package run

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/settings"
)

const slowElection = 20 * time.Second

// electing returns the run of raftcheck test for a fake store with this election timeout.
func electing(t *testing.T, election time.Duration, args string) Spec {
	t.Helper()
	args += " --runtime fake --nodes 3 --rate 10 --workload register"
	cfg := derived(t, strings.Fields(args)...)
	cfg.Store = t.TempDir()
	s, err := Resolve(catalog.Catalog{}, cfg)
	if err != nil {
		t.Fatal(err)
	}
	s.Capabilities.ElectionTimeout, s.Capabilities.HasElectionTimeout = election, election > 0
	s.PlanFromElections()
	return s
}

func stepsOf(t *testing.T, s *Spec) []nemesis.Step {
	t.Helper()
	if _, err := s.GeneratePlan(nil); err != nil {
		t.Fatal(err)
	}
	return s.Schedule.Steps
}

func TestAStoreThatElectsSlowlyFailsOverThreeTimes(t *testing.T) {
	for seed := range uint64(30) {
		election := time.Duration(6+2*seed) * time.Second
		s := electing(t, election, "")
		s.Config.Seed = seed
		steps, failovers := stepsOf(t, &s), 0
		for _, step := range steps {
			if deposesLeader(step) && step.For >= election && step.For < 2*election {
				failovers++
			}
		}
		if failovers < 3 || s.Config.TimeLimit > max(3*time.Minute, 8*election) {
			t.Errorf("%v: %d failovers in %v: %+v", election, failovers, s.Config.TimeLimit, steps)
		}
		if h, err := s.header(); err != nil || !h.LeaderChange {
			t.Errorf("%v: the run does not require a leader change: %v", election, err)
		}
		command := strings.ReplaceAll(settings.Command(s.Config), "'", "")
		if diff := cmp.Diff(stepsOf(t, new(electing(t, election, command))), steps); diff != "" {
			t.Errorf("%s draws another plan (-got +want):\n%s", command, diff)
		}
	}
}

func TestFastStoresAndExplicitTimesKeepTheirPlan(t *testing.T) {
	for args, election := range map[string]time.Duration{
		"": 5 * time.Second, "--time-limit 30s": slowElection, "--fault-duration 1s": slowElection,
	} {
		got, want := stepsOf(t, new(electing(t, election, args))), stepsOf(t, new(electing(t, 0, args)))
		if diff := cmp.Diff(got, want); diff != "" {
			t.Errorf("%q (-got +want):\n%s", args, diff)
		}
	}
}

func TestSlowElectionsKeepTheNamedFaults(t *testing.T) {
	const want = "kill,pause:target=follower,stop,kill-all,partition-all"
	s := electing(t, slowElection, "--faults "+want)
	if steps := stepsOf(t, &s); len(steps) != 5 || strings.Join(s.Config.Faults, ",") != want {
		t.Errorf("got %d steps of %v, want one for each of %s", len(steps), s.Config.Faults, want)
	}
}

// doAndListen makes a run, and returns its messages and activities too.
func doAndListen(ctx context.Context, s Spec) (Result, string) {
	var lines []string
	res := Do(ctx, Request{Spec: s, Watch: func(e Event) {
		if text := e.Message + e.Activity; text != "" {
			lines = append(lines, text)
		}
	}})
	return res, strings.Join(slices.Compact(lines), "\n")
}

func TestASlowBootCorrectsTheEstimateButNotThePlan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := electing(t, slowElection, "")
		s.System = slowStore{s.System.(*fake.Store), time.Now().Add(90 * time.Second)}
		res, said := doAndListen(t.Context(), s)
		if res.Checked.Verdict != check.Valid || res.Took > 5*time.Minute {
			t.Errorf("got %v after %v, want valid within five minutes", res.Checked.Verdict, res.Took)
		}
		for _, want := range []string{"time for only 3 of", "should take about 3m\n", "now expected"} {
			if !strings.Contains(said, want) {
				t.Errorf("the run never says %q:\n%s", want, said)
			}
		}
	})
}

func TestAHeldFaultSaysWhatItWaitsFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := electing(t, slowElection, "--faults kill:target=n2")
		store := fake.New(fake.Behaviour{NeedsAll: true})
		s.System, s.runtime = store, store
		res, said := doAndListen(t.Context(), s)
		const want = " for the cluster to serve before healing kill on n2"
		if res.Checked.Verdict != check.Invalid || !strings.Contains(said, want) {
			t.Errorf("got %v, want invalid after waiting%s:\n%s", res.Checked.Verdict, want, said)
		}
	})
}

// standbyStore elects slowly, and promotes only a standby.
type standbyStore struct{ *fake.Store }

func (standbyStore) ElectionTimeout() time.Duration { return slowElection }
func (standbyStore) Promises() sut.Promises         { return sut.Promises{NeedsStandby: true} }

// Otherwise the outages of all three failovers would be exempt.
func TestEachFailoverWaitsForTheStandby(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := electing(t, slowElection, "")
		s.System = standbyStore{s.System.(*fake.Store)}
		_, said := doAndListen(t.Context(), s)
		if got := strings.Count(said, "for a standby to catch up"); got != 3 {
			t.Errorf("%d faults waited for a standby, want 3:\n%s", got, said)
		}
	})
}
