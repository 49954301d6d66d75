package run

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// fakeSpec returns a short run with partitions on the fake runtime, after set has changed it.
func fakeSpec(t *testing.T, set func(*config.Config)) Spec {
	t.Helper()
	cfg := config.Default()
	cfg.Runtime, cfg.Store, cfg.TimeLimit, cfg.Rate = "fake", t.TempDir(), 4*time.Second, 50
	cfg.Faults, cfg.Quiet, cfg.Seed = []string{"partition-leader"}, time.Second/2, 1
	cfg.FaultInterval, cfg.FaultDuration = 2*time.Second, time.Second
	set(&cfg)
	spec, err := Resolve(catalog.Catalog{}, cfg)
	if err != nil {
		t.Fatal(err)
	}
	return spec
}

// doWithin makes a run in virtual time. It also returns when each activity first began.
func doWithin(t *testing.T, s Spec, budget time.Duration) (Result, map[string]time.Duration) {
	t.Helper()
	var res Result
	began := map[string]time.Duration{}
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		ctx, cancel := timing.WithBudget(t.Context(), start.Add(budget))
		defer cancel()
		res = Do(ctx, Request{Spec: s, Watch: func(e Event) {
			if e.Activity != "" && began[e.Activity] == 0 {
				began[e.Activity] = time.Since(start)
			}
		}})
		time.Sleep(2 * time.Hour) // an abandoned run ends
	})
	if res.Took > budget+timing.EndedBy {
		t.Errorf("a run with a budget of %v took %v", budget, res.Took)
	}
	return res, began
}

func TestACorrectStoreIsNotBlamedForACut(t *testing.T) {
	for _, w := range (catalog.Catalog{}).WorkloadsFor(fakeSpec(t, func(*config.Config) {}).System) {
		if w.Name() == "register-stale" { // it asks for stale reads, and is meant to fail
			continue
		}
		t.Run(w.Name(), func(t *testing.T) {
			set := func(cfg *config.Config) { cfg.Workload = w.Name() }
			_, began := doWithin(t, fakeSpec(t, set), time.Hour)
			reads := began["making the final reads"]
			status := began["waiting for the nodes to apply the same entries"]
			budgets := []time.Duration{time.Second, reads - 1, (reads + status) / 2, status + 1}
			for _, budget := range budgets {
				res, _ := doWithin(t, fakeSpec(t, set), budget)
				if !res.Cut || res.Outcome() != failure.NotRun || res.Failure != nil || res.Report.Interrupted {
					t.Fatalf("cut at %v: got %+v", budget, res)
				}
				v := checkAgain(t, res)
				if v.Validity != check.Unknown || !strings.Contains(v.Reason, "budget") {
					t.Errorf("cut while %s: a later check says %v: %s", res.CutWhile, v.Validity, v.Reason)
				}
			}
		})
	}
}

func checkAgain(t *testing.T, res Result) *check.Verdict {
	t.Helper()
	saved, err := store.Open("", res.Dir)
	if err != nil {
		t.Fatal(err)
	}
	defer saved.Close()
	j, err := Check(t.Context(), saved, CheckOptions{Timeout: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	return j.Verdict
}

func TestACutRunIsCheckedForSafetyAndCrashes(t *testing.T) {
	for bug, want := range map[string]failure.Outcome{
		"local-reads": failure.Invalid, "crash": failure.Invalid, "needs-all": failure.NotRun,
	} {
		res, _ := doWithin(t, fakeSpec(t, func(cfg *config.Config) {
			cfg.Fake, cfg.TimeLimit, cfg.AvailabilityLimit = bug, time.Minute, 2*time.Second
			cfg.FaultInterval, cfg.FaultDuration = 12*time.Second, 10*time.Second
		}), 30*time.Second)
		if !res.Cut || res.Outcome() != want {
			t.Errorf("%s: got %v, cut: %v; want %v", bug, res.Outcome(), res.Cut, want)
		}
	}
}

// silentNode is a system whose second node never serves.
type silentNode struct{ sut.System }

func (s silentNode) Status(ctx context.Context, n sut.Node) (sut.Status, error) {
	if n.ID == "n2" {
		return sut.Status{}, errors.New("not yet")
	}
	return s.System.Status(ctx, n)
}

// stuckRuntime ignores its context for an hour.
type stuckRuntime struct{ cluster.Runtime }

func (stuckRuntime) Up(context.Context, cluster.Spec) (cluster.Cluster, error) {
	time.Sleep(time.Hour)
	return nil, errors.New("no answer")
}

func TestABudgetEndsAStartThatHangs(t *testing.T) {
	for want, hang := range map[string]func(*Spec){
		"waiting up to 5m for n2 to serve": func(s *Spec) { s.System = silentNode{s.System} },
		"starting the nodes":               func(s *Spec) { s.runtime = stuckRuntime{s.runtime} },
	} {
		spec := fakeSpec(t, func(*config.Config) {})
		hang(&spec)
		res, _ := doWithin(t, spec, 20*time.Second)
		if res.Outcome() != failure.NotRun || res.Interrupted || res.CutWhile != want {
			t.Errorf("got %+v, want a run that was cut while %s", res, want)
		}
	}
}
