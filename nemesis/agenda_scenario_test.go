package nemesis

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timing"
)

// scenarioOf returns a nemesis for steps in YAML, all of which are part of a scenario.
func scenarioOf(t *testing.T, env *Env, steps ...string) *Nemesis {
	t.Helper()
	text := "steps:\n"
	for _, step := range steps {
		text += "  - {scenario: test, " + step + "}\n"
	}
	plan, err := Catalog{}.ReadPlan(strings.NewReader(text), time.Minute, len(env.voters()),
		env.System)
	if err != nil {
		t.Fatal(err)
	}
	n, err := New(env, plan, 0, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// actConcurrently carries out a plan as a run does, in a synctest bubble. Each action takes the
// time delay longer. It returns the invocations and the results in the order in which they came.
func actConcurrently(t *testing.T, n *Nemesis, delay time.Duration) (all []Value) {
	t.Helper()
	record := func(op history.Op) {
		var v Value
		if err := json.Unmarshal(op.Value, &v); err != nil {
			t.Fatal(err)
		}
		all = append(all, v)
	}
	began, results := time.Now(), make(chan history.Op)
	for !n.agenda.isDone() {
		if time.Since(began) > 5*time.Minute {
			t.Fatalf("the plan does not end: %+v", all)
		}
		if op, state := n.checkedNext(t, time.Since(began)); state == generator.Ready {
			record(op)
			go func() {
				done := n.Do(t.Context(), op)
				time.Sleep(delay)
				results <- done
			}()
			continue
		}
		select {
		case done := <-results:
			n.checkedUpdate(t, done)
			record(done)
		case <-time.After(time.Millisecond):
		}
	}
	return all
}

// injected returns the result of the injection of a step.
func injected(t *testing.T, all []Value, step int) Value {
	t.Helper()
	for _, v := range all {
		if v.Step == step && v.Action == "inject" && v.Outcome != "" {
			return v
		}
	}
	t.Fatalf("step %d was not injected: %+v", step, all)
	return Value{}
}

func TestScenarioKeepsItsOrderOnASlowCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := scenarioOf(t, up(t, 5),
			"at: 0s, for: 60ms, fault: kill, target: n1",
			"at: 20ms, for: 20ms, fault: pause, target: n2",
			"at: 80ms, for: 20ms, fault: kill, target: n3")
		var got []string
		for _, v := range actConcurrently(t, n, time.Second) {
			got = append(got, strings.TrimSpace(fmt.Sprint(v.Action, " ", v.Step, " ", v.Outcome)))
		}
		want := []string{"inject 1", "inject 1 installed", "inject 2", "inject 2 installed",
			"heal 2", "heal 2 healed", "heal 1", "heal 1 healed",
			"inject 3", "inject 3 installed", "heal 3", "heal 3 healed"}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("(-want +got)\n%s", diff)
		}
	})
}

func TestAHealWaitsForServiceOnlyIfCrashesLeftAMajority(t *testing.T) {
	for nodes, wantWait := range map[int]bool{3: false, 5: true} {
		synctest.Test(t, func(t *testing.T) {
			n := scenarioOf(t, up(t, nodes), "at: 0s, for: 20ms, fault: pause, target: n1")
			n.env.Crashed = func() []sut.NodeID { return []sut.NodeID{"n2"} }
			n.Follow(timing.Faults{Hold: 10 * time.Second},
				func() bool { return false }, func() bool { return true })
			began := time.Now()
			actConcurrently(t, n, 0)
			if took := time.Since(began); (took >= 10*time.Second) != wantWait {
				t.Errorf("with %d nodes, the plan took %v", nodes, took)
			}
		})
	}
}

func TestScenarioWaitsForRecoveryBeforeItRestartsANode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := scenarioOf(t, up(t, 3), "at: 0s, for: 20ms, fault: pause, target: n1",
			"at: 40ms, for: 20ms, fault: kill, target: n1")
		began := time.Now()
		n.Follow(timing.Faults{Hold: time.Minute}, func() bool { return true },
			func() bool { return n.agenda.steps[0].stage != finished || time.Since(began) > 9*time.Second })
		actConcurrently(t, n, 0)
		if took := time.Since(began); took < 9*time.Second || took > 20*time.Second {
			t.Errorf("the plan took %v, want a little more than the 9s until the recovery", took)
		}
	})
}
