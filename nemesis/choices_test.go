package nemesis

import (
	"encoding/json"
	"log/slog"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestExactlyTargetsTheSameNodes(t *testing.T) {
	h := &history.History{}
	for step, nodes := range map[int][]sut.NodeID{1: {"n3"}, 2: {"n1", "n4"}, 4: {"n2"}} {
		raw, err := json.Marshal(Value{Step: step, Action: "inject", Outcome: Installed, Nodes: nodes})
		if err != nil {
			t.Fatal(err)
		}
		h.Ops.Append(history.Op{Process: history.Nemesis, Type: history.Info, Value: raw})
	}
	plan := Schedule{Steps: []Step{
		{ID: 1, Fault: "kill", Target: Leader},
		{ID: 2, Fault: "pause", Target: Minority},
		{ID: 3, Fault: "pause", Target: Leader}, // it was skipped
		{ID: 4, Fault: "membership-remove", Target: Leader},
	}}
	var got []Target
	for _, step := range plan.Exactly(h).Steps {
		got = append(got, step.Target)
	}
	want := []Target{"leader=n3", "minority=n1+n4", Leader, Leader}
	if d := cmp.Diff(got, want); d != "" {
		t.Errorf("(-got +want)\n%s", d)
	}
	if plan.Steps[0].Target != Leader {
		t.Error("the plan itself was changed")
	}
}

// A later version may generate something else from the same seed, so choices are stored.
func TestRepeatMakesTheSameChoices(t *testing.T) {
	for _, fault := range []string{"partition-ring", "partition-bridge", "network-chaos", "clock-rate",
		"cpu", "pause-slow", "kill-loop"} {
		t.Run(fault, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				drive := func(plan Schedule) (Value, *history.History) {
					n, err := New(up(t, 5), plan, 0, slog.New(slog.DiscardHandler))
					if err != nil {
						t.Fatal(err)
					}
					op, _ := n.checkedNext(t, time.Hour)
					done := n.Do(t.Context(), op)
					done.Process, done.Type = history.Nemesis, history.Info
					h := &history.History{}
					h.Ops.Append(done)
					var v Value
					if err := json.Unmarshal(done.Value, &v); err != nil || v.Outcome != Installed {
						t.Fatalf("%s, %v", done.Value, err)
					}
					n.Heal(t.Context())
					return v, h
				}
				plan := Schedule{Steps: []Step{{ID: 1, Fault: fault, Target: Follower, Seed: 1}}}
				first, h := drive(plan)
				plan.Steps[0].Seed = 2
				exactly := plan.Exactly(h)
				again, _ := drive(exactly)
				if diff := cmp.Diff(first.Chosen, again.Chosen); diff != "" || len(first.Chosen) == 0 {
					t.Errorf("chosen (-first +again):\n%s", diff)
				}
				for name := range plan.Repeat(h).Steps[0].Chosen {
					if strings.HasSuffix(name, nodesChoice) {
						t.Errorf("%s is repeated, but roles must be resolved again", name)
					}
				}
			})
		})
	}
}

// The other random choices of a step must not depend on how its target is written.
func TestNamedTargetConsumesAsManyNumbersAsItsRole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 5)
		at := func(target Target, rng *rand.Rand) *chooser {
			c := env.chooser(Step{Target: target})
			c.rng = rng
			return c
		}
		for _, role := range []Target{Minority, Majority} {
			generated, named := rand.New(rand.NewPCG(1, 2)), rand.New(rand.NewPCG(1, 2))
			if _, err := env.resolve(t.Context(), at(role, generated)); err != nil {
				t.Fatal(err)
			}
			ids, err := env.resolve(t.Context(), at(role+"=n2+n5", named))
			if d := cmp.Diff(ids, []sut.NodeID{"n2", "n5"}); d != "" || err != nil {
				t.Errorf("%s: %v (-got +want)\n%s", role, err, d)
			}
			if a, b := generated.Uint64(), named.Uint64(); a != b {
				t.Errorf("%s: the next choice is %d, was %d", role, b, a)
			}
		}
		if _, err := env.resolve(t.Context(), env.chooser(Step{Target: "leader=n77"})); !Skipped(err) {
			t.Errorf("an unknown node: got %v, want a skip", err)
		}
	})
}
