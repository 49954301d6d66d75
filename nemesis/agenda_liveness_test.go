package nemesis

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// lasting returns a step from one time to another, in milliseconds.
func lasting(fault string, from, to time.Duration, scenario string) Step {
	return Step{Fault: fault, Target: "n1", At: from * time.Millisecond,
		For: (to - from) * time.Millisecond, Scenario: scenario}
}

// orderOf runs steps on a, and returns the actions in the order in which they began: +1 injects the
// first step, and -1 heals it. Each action takes the time took. The fault freeze is always skipped.
func orderOf(t *testing.T, a agenda, took time.Duration, steps ...Step) string {
	t.Helper()
	plan := Schedule{Steps: steps}.Number()
	a.maxOpen, a.tested = plan.AtOnce(), map[string]bool{}
	a.deposesLeader = func(Step) bool { return false }
	for _, s := range plan.Steps {
		f, err := s.configuredFault()
		if err != nil {
			t.Fatal(err)
		}
		a.add(s, definitionOf(f), s.At, s.At+s.For)
	}
	var order []string
	results := map[time.Duration][]Value{}
	for now := time.Duration(0); !a.isDone(); now += 10 * time.Millisecond {
		if now > 3*time.Minute {
			t.Fatalf("the plan hangs after %v: %+v", order, plan.Steps)
		}
		for p, _ := a.checkedNext(t, now); p != nil; p, _ = a.checkedNext(t, now) {
			v, sign := Value{Step: p.step.ID, Action: "inject", Outcome: Installed}, "+"
			if !p.injects() {
				v.Action, v.Outcome, sign = "heal", Healed, "-"
			} else if p.step.Fault == "freeze" {
				v.Outcome = SkippedFault
			}
			order, results[now+took] = append(order, fmt.Sprint(sign, v.Step)), append(results[now+took], v)
		}
		for _, v := range results[now] {
			a.checkedResult(t, v, now, true)
		}
	}
	return strings.Join(order, " ")
}

func TestTheOrderOfThePlanOfASearch(t *testing.T) {
	search := agenda{times: timing.Faults{HurryAfter: time.Second, Hold: 6 * time.Second,
		Stall: time.Minute}}
	stuck := search
	stuck.hasRecovered = func() bool { return false }
	background := lasting("maintenance", 0, 900, "")
	background.Params = Params{"when": whenThroughout}
	for _, c := range []struct {
		name  string
		a     agenda
		took  time.Duration
		steps []Step
		want  string
	}{
		{"the ending waits for late steps, and begins before the last heal", search, time.Second,
			[]Step{lasting("start-elsewhere", 0, 100, ""), lasting("start-elsewhere", 200, 300, ""),
				lasting("pause", 400, 900, ""), lasting("kill", 850, 950, timing.Ending)},
			"+1 -1 +3 +4 -3 -4"},
		{"the ending does not restart a stuck node", stuck, 0,
			[]Step{lasting("pause", 0, 100, ""), lasting("kill", 200, 300, timing.Ending)}, "+1 -1"},
		{"a fault may disturb a recovery, unless that is overdue", stuck, 0, []Step{
			lasting("pause", 0, 100, ""), lasting("stop", 200, 300, ""), lasting("kill", 2000, 2100, ""),
			lasting("kill", 2200, 2300, timing.Ending)},
			"+1 -1 +2 -2"},
		{"an upgrade is completed", search, 0,
			[]Step{lasting("upgrade", 0, 100, ""), lasting("upgrade", 2000, 2100, "")}, "+1 -1 +2 -2"},
		{"a skipped step is not retried", search, 0,
			[]Step{lasting("freeze", 0, 100, ""), lasting("kill", 200, 300, timing.Ending)}, "+1 -1 +2 -2"},
		{"but it is in a plan without an ending, as regression files have it", search, 0,
			[]Step{lasting("freeze", 0, 100, ""), lasting("kill", 200, 300, "")},
			"+1 -1 +2 -2" + strings.Repeat(" +1 -1", maxRetries)},
		{"and once the only step of the ending is to be retried", search, 0,
			[]Step{lasting("kill", 0, 100, ""), lasting("freeze", 200, 300, timing.Ending)},
			"+1 -1 +2 -2" + strings.Repeat(" +2 -2", maxRetries)},
		{"and if nothing took effect", search, 0, []Step{lasting("freeze", 0, 100, "")},
			"+1 -1" + strings.Repeat(" +1 -1", maxRetries)},
		{"a solitary fault ignores the background", search, 0,
			[]Step{background, lasting("start-elsewhere", 200, 300, "")}, "+1 +2 -2 -1"},
	} {
		if got := orderOf(t, c.a, c.took, c.steps...); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

func TestASavedPlanKeepsItsPolicy(t *testing.T) {
	for scenario, want := range map[string]bool{
		"": false, ", scenario: catch-up/kill/subject": false, ", scenario: ending": true,
	} {
		env := up(t, 3)
		text := "steps:\n  - {at: 0s, for: 1s, fault: kill" + scenario + "}"
		plan, err := Catalog{}.ReadPlan(strings.NewReader(text), time.Minute, 3, nil)
		if err != nil {
			t.Fatal(err)
		}
		n, err := New(env, plan, 0, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		if got := n.agenda.stopsIfDown(); got != want {
			t.Errorf("%s: it stops if the cluster is down: got %t, want %t", text, got, want)
		}
	}
}

func TestTheEndingComesLastInAnyPlan(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		steps := []Step{lasting("kill", 950, 1100, timing.Ending),
			lasting("kill-all", 1120, 1140, timing.Ending),
			lasting("maintenance", 100, 200, "other"), lasting("maintenance", 300, 1000, "other")}
		for range rng.IntN(8) {
			at := time.Duration(rng.IntN(950))
			steps = append(steps, lasting([]string{"pause", "freeze", "start-elsewhere"}[rng.IntN(3)], at,
				min(1000, at+1+time.Duration(rng.IntN(600))), ""))
		}
		took := time.Duration(rng.IntN(50)) * 10 * time.Millisecond
		if got := orderOf(t, agenda{}, took, steps...); !strings.HasSuffix(got, "-1 +2 -2") {
			t.Fatalf("got %s for %+v", got, steps)
		}
	}
}

func TestTheMinimalQuorumHasTheNodeThatWasHitLast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for seed := range uint64(10) {
			bare := lasting("kill", 950, 1100, timing.Ending).withTarget(others)
			bare.Seed = seed
			n, err := New(up(t, 4), Schedule{Steps: []Step{
				lasting("kill", 0, 1000, "").withTarget("n1+n3+n4"),
				lasting("kill", 500, 1000, "").withTarget("n2"), bare}}.Number(), 0,
				slog.New(slog.DiscardHandler))
			if err != nil {
				t.Fatal(err)
			}
			v := injected(t, actConcurrently(t, n, 0), 3)
			if v.Outcome != Installed || len(v.Nodes) != 1 || v.Nodes[0] == "n2" {
				t.Errorf("got %+v, want that one node other than n2 stays down", v)
			}
		}
	})
}

func TestANodeIsStartedOnASlowDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		env.faults.set(partID{step: 9},
			faultStates{"n1": {disk: wire.DiskFaults{SyncDelay: time.Second}}})
		actConcurrently(t, scenarioOf(t, env, "at: 0s, for: 20ms, fault: kill, target: n1"), 0)
		if err := checkProcess(t.Context(), env, "n1", cluster.Running); err != nil {
			t.Error(err)
		}
		if !env.faults.stateOf("n1").isUnreliable() {
			t.Error("n1 counts towards a majority")
		}
	})
}

func TestEndingPausesADeadOutsiderWhenItStarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		killed, err := kill(t.Context(), env, Step{ID: 1, Target: "n2"})
		if err == nil {
			_, err = pause(t.Context(), env, Step{ID: 2, Target: "n2", Scenario: timing.Ending})
		}
		if err == nil {
			_, err = killed.Undo(t.Context())
		}
		if err == nil {
			err = checkProcess(t.Context(), env, "n2", cluster.Stopped)
		}
		if err != nil {
			t.Error(err)
		}
	})
}
