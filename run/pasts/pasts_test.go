package pasts

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/nemesis"
)

func TestPlansUseOnlyAllowedFaultsAndRestartLast(t *testing.T) {
	faults := []string{"kill", "kill-all", "pause", "partition-majority", "partition-halves",
		"membership-transfer", "maintenance", "disk-power", "partition-oneway", "partition-leader"}
	for seed := range uint64(500) {
		rng := rand.New(rand.NewPCG(seed, 0))
		allowed := slices.DeleteFunc(slices.Clone(faults), func(string) bool { return rng.IntN(3) == 0 })
		c := Cluster{Nodes: 3, ElectionTimeout: time.Second,
			Has: func(fault string) bool { return slices.Contains(allowed, fault) }}
		if c.System.Leaderless = rng.IntN(4) == 0; !c.Fits() {
			continue
		}
		cfg, plan := Plan(config.Default(), c, Focus(seed%3), rng)
		for i, step := range plan.Steps {
			restartsAll := step.Fault == "kill-all" || step.Fault == "disk-power"
			isLastAndCompared := i == len(plan.Steps)-1 && step.Checkpoint == string(api.Around)
			needsLeader := step.Target != nemesis.All && step.Target != nemesis.Minority
			if !c.Has(step.Fault) || restartsAll && !isLastAndCompared ||
				c.System.Leaderless && needsLeader {
				t.Fatalf("seed %d, faults %v: got the step %+v", seed, allowed, step)
			}
		}
		var file bytes.Buffer
		if err := plan.WritePlan(&file); err != nil {
			t.Fatal(err)
		}
		read, err := nemesis.Catalog{}.ReadPlan(&file, cfg.TimeLimit, c.Nodes, nil)
		if diff := cmp.Diff(read, plan); err != nil || diff != "" {
			t.Fatalf("seed %d: the saved plan gives %v (-got +want):\n%s", seed, err, diff)
		}
	}
}
