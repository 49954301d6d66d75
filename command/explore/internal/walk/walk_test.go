package walk

import (
	"cmp"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/systems/etcd"
	"github.com/raftcheck/raftcheck/systems/raftkv"
)

func anyFault(string) bool { return true }

func generateWith(k Cluster, seed int) []nemesis.Step {
	return Generate(k, time.Second, 9*time.Second, rand.New(rand.NewPCG(uint64(seed), 0)))
}

func TestEachStepIsPossible(t *testing.T) {
	for seed := range 280 {
		k := Cluster{Nodes: 1 + seed%7, System: raftkv.Default(), HasFault: anyFault,
			CanUpgrade: seed%2 == 0}
		steps, did, at, upgraded := generateWith(k, seed), map[string]int{}, time.Second, false
		for _, s := range steps {
			did[s.Params["do"]]++
			voters := k.Nodes + did["add"] + did["promote"] - did["demote"] - did["remove"]
			learners := did["add-learner"] + did["demote"] - did["promote"] - did["remove-learner"]
			f, err := nemesis.Catalog{}.Configure(s.Fault, s.Params)
			if err != nil || !nemesis.Fits(f, k.Nodes) || voters < min(k.Nodes, 2) || learners < 0 ||
				s.At < at || s.At > 9*time.Second {
				t.Fatalf("seed %d: %+v leaves %d voters and %d learners: %v", seed, s, voters, learners, err)
			}
			at, upgraded = s.At, upgraded || s.Fault == nemesis.UpgradeFault && s.Target == nemesis.All
		}
		spares := nemesis.Schedule{Steps: steps}.Spares(k.Nodes)
		if len(steps) < minSteps || spares > maxSpares || upgraded != k.CanUpgrade {
			t.Fatalf("seed %d: %d steps, %d spares, all upgraded: %v", seed, len(steps), spares, upgraded)
		}
	}
}

func TestAClusterWithoutStepsIsOnlyUpgraded(t *testing.T) {
	for _, k := range []Cluster{
		{Nodes: 3, System: struct{ sut.System }{raftkv.Default()}, HasFault: anyFault},
		{Nodes: 3, System: raftkv.Default(), HasFault: func(string) bool { return false }},
	} {
		if got := generateWith(k, 1); got != nil {
			t.Errorf("got %v, want no walk", got)
		}
		if k.CanUpgrade = true; len(generateWith(k, 1)) != 3 {
			t.Errorf("got %v, want three upgrades", generateWith(k, 1))
		}
	}
}

func TestWalksReachLongSequences(t *testing.T) {
	k := Cluster{Nodes: 3, System: etcd.Changing{System: &etcd.System{}}, HasFault: anyFault,
		CanUpgrade: true}
	var walks strings.Builder
	for seed := range 1000 {
		for _, s := range generateWith(k, seed) {
			walks.WriteString(cmp.Or(s.Params["do"], strings.ToUpper(s.Fault)) + " ")
		}
		walks.WriteString("\n")
	}
	for pattern, want := range map[string][2]int{
		"promote .*(remove .*add-learner|add-learner .*remove )": {250, 1000},
		"^[^U\n]*promote [^U\n]*promote .*UPGRADE":               {150, 1000},
		"UPGRADE .*add.*UPGRADE":                                 {150, 1000},
		"demote":                                                 {0, 0},
	} {
		got := len(regexp.MustCompile("(?m)"+pattern+".*").FindAllString(walks.String(), -1))
		if t.Logf("%q: %d", pattern, got); got < want[0] || got > want[1] {
			t.Errorf("%d of 1000 walks have %q, want %d to %d", got, pattern, want[0], want[1])
		}
	}
}
