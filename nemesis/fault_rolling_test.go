package nemesis

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestRollingRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		n := injectAll(t, env, Step{ID: 1, Fault: "kill", Target: "n2"},
			Step{ID: 2, Fault: "rolling-restart", Target: All})
		for _, want := range []struct {
			id         sut.NodeID
			terminated bool
		}{{"n2", false}, {"n1", true}, {"n3", true}} { // a node that is down stays down
			if x := <-env.Cluster.Exits(); x.Node != want.id || x.Terminated != want.terminated {
				t.Errorf("exit %+v, want one of %+v", x, want)
			}
		}
		if down := heldNow(env); !slices.Equal(down, []sut.NodeID{"n2"}) {
			t.Errorf("%v are down, want n2", down)
		}
		n.Heal(t.Context())
		for _, id := range env.voters() {
			if st, err := env.Cluster.Host(id).State(t.Context()); st != cluster.Running || err != nil {
				t.Errorf("%s is %s, %v", id, st, err)
			}
		}
	})
}

func TestReachableSkipsSuspendedNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		injectAll(t, env, Step{ID: 1, Fault: "pause", Target: "n1"})
		for sig, want := range map[cluster.Signal]bool{cluster.Term: false, cluster.Kill: true} {
			got, _ := env.eligibleNodes([]sut.NodeID{"n1"}, faultState{process: sig})
			if slices.Contains(got, "n1") != want {
				t.Errorf("%s: reachable nodes are %v; want n1 among them: %v", sig, got, want)
			}
		}
	})
}

func TestUpgradeRestartsNodesWithTheOldBuild(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		n := injectAll(t, env, Step{ID: 1, Fault: "upgrade", Target: "n2"},
			Step{ID: 2, Fault: "upgrade", Target: All})
		for _, want := range []sut.NodeID{"n2", "n1", "n3"} {
			if x := <-env.Cluster.Exits(); x.Node != want || !x.Terminated {
				t.Errorf("exit %+v, want one of %s", x, want)
			}
		}
		n.Heal(t.Context())
		_, err := upgrade().Inject(t.Context(), env, Step{ID: 3, Target: All})
		if !Skipped(err) {
			t.Errorf("upgrade when all nodes run the new build: got %v", err)
		}
	})
}

func TestUpgradeOfAStoppedNodeTakesEffect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		injectAll(t, env, Step{ID: 1, Fault: "kill", Target: "n2"})
		effect, err := upgrade().Inject(t.Context(), env, Step{ID: 2, Target: "n2"})
		if err != nil || !slices.Equal(effect.Nodes, []sut.NodeID{"n2"}) {
			t.Errorf("upgraded %v with the error %v, want n2", effect.Nodes, err)
		}
		wantProcess(t, env, "n2", cluster.Gone)
	})
}

func TestPlanUpgradesAMinorityFirst(t *testing.T) {
	for seed := range uint64(50) {
		rng := rand.New(rand.NewPCG(seed, 1))
		w := Wishes{Faults: []Fault{upgrade()}, Nodes: 1 + rng.IntN(5), TimeLimit: 30 * time.Second,
			Interval: 5 * time.Second, Duration: 3 * time.Second, Overlap: rng.IntN(3)}
		for range rng.IntN(4) {
			w.Faults = append(w.Faults, mustConfigure(t, "pause"), mustConfigure(t, "kill"))
		}
		s, err := Plan(w, rng)
		if err != nil {
			t.Fatal(err)
		}
		var targets []Target
		for i, step := range s.Steps {
			if step.ID != i+1 {
				t.Errorf("seed %d: step %d has number %d", seed, i+1, step.ID)
			}
			if step.Fault == UpgradeFault {
				targets = append(targets, step.Target)
			}
		}
		first := All // this cluster has no minority
		if w.Nodes >= 3 {
			first = Minority
		}
		if !slices.Equal(targets, []Target{first, All}) {
			t.Errorf("seed %d: the targets of the upgrades of %d nodes are %v", seed, w.Nodes, targets)
		}
	}
}

func TestUpgradeTargetParameter(t *testing.T) {
	w := Wishes{Nodes: 3, TimeLimit: 30 * time.Second, Interval: 5 * time.Second,
		Duration: 3 * time.Second}
	for _, name := range []string{"upgrade:target=n2", "kill", "upgrade:target=leader"} {
		faults, err := Catalog{}.Select([]string{name}, w.Nodes)
		if err != nil {
			t.Fatal(err)
		}
		w.Faults = append(w.Faults, faults...)
	}
	s, err := Plan(w, rand.New(rand.NewPCG(1, 1)))
	if err != nil {
		t.Fatal(err)
	}
	var targets []Target
	for _, step := range s.Steps {
		if step.Fault == UpgradeFault {
			targets = append(targets, step.Target)
		}
	}
	if want := []Target{"n2", Leader}; !slices.Equal(targets, want) {
		t.Errorf("the targets are %v, want %v", targets, want)
	}
}

// booting is an Admin that responds to status requests only from the nth one on.
type booting struct {
	Admin
	asked, respondsAt int
}

func (b *booting) Status(ctx context.Context, id sut.NodeID) (sut.Status, error) {
	if b.asked++; b.asked < b.respondsAt {
		return sut.Status{}, errors.New("still booting")
	}
	return b.Admin.Status(ctx, id)
}

func TestHealWaitsUntilTheNodeResponds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		n, err := New(env, Schedule{Steps: []Step{{ID: 1, Fault: "kill", Target: "n1"}}}, 0,
			slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		act(t, n)
		slow := &booting{Admin: env.Admin, respondsAt: 3}
		env.Admin = slow
		if healed := act(t, n); healed.Outcome != Healed || slow.asked != 3 {
			t.Errorf("%s after %d requests, want healed after 3", healed.Outcome, slow.asked)
		}
	})
}
