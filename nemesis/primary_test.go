package nemesis

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

// withPrimary is a system in which only one of the gateways serves.
type withPrimary struct{ layered }

func (withPrimary) Serves() string { return topology.Leader }

// onlyN5Writes reports no leader, and n5 as the primary.
type onlyN5Writes struct{ Admin }

func (onlyN5Writes) Status(_ context.Context, id sut.NodeID) (sut.Status, error) {
	if id == "n5" {
		return sut.Status{Access: topology.ReadWrite}, nil
	}
	return sut.Status{Access: topology.ReadOnly}, nil
}

func TestEveryPlanHitsThePrimary(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := upLayered(t)
		faults, err := Catalog{}.Select([]string{"partition-halves"}, 3)
		if err != nil {
			t.Fatal(err)
		}
		if checkKinds(faults[0], Primary, env.System) == nil {
			t.Error("gateways that all serve have a primary")
		}
		env.System, env.Admin = withPrimary{env.System.(layered)}, onlyN5Writes{env.Admin}
		for seed := range uint64(10) {
			plan, err := Plan(Wishes{Faults: faults, Nodes: 3, System: env.System, TimeLimit: time.Minute,
				Interval: 15 * time.Second, Duration: time.Second}, rand.New(rand.NewPCG(seed, 1)))
			i := slices.IndexFunc(plan.Steps, func(s Step) bool { return s.Target == Primary })
			if err != nil || i < 0 {
				t.Fatalf("no step hits the primary: %+v, %v", plan.Steps, err)
			}
			step := plan.Steps[i]
			step.At, step.For = 0, 0
			if v := injectAndHeal(t, env, step); !slices.Equal(v.Nodes, []sut.NodeID{"n5"}) {
				t.Errorf("%s on %v, want n5 (%s)", v.Outcome, v.Nodes, v.Reason)
			}
		}
	})
}

func TestAnyNodeStandsInForTheLeaderIfAllAreWritable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 5)
		env.Admin, env.AllWritable = onlyN5Writes{env.Admin}, true
		for fault, want := range map[string]Outcome{
			"pause": Installed, "reactive-leader-kill": SkippedFault} {
			if v := injectAndHeal(t, env, Step{ID: 1, Fault: fault, Target: Leader}); v.Outcome != want {
				t.Errorf("%s: %s (%s), want %s", fault, v.Outcome, v.Reason, want)
			}
		}
	})
}
