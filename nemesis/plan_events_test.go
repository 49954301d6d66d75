package nemesis

import (
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster/beside"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
)

func TestOnEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		faults, err := Catalog{}.Select(
			[]string{"kill", "pause", "partition-minority", "membership-add"}, 5)
		if err != nil {
			t.Fatal(err)
		}
		plan, err := Plan(Wishes{Faults: faults, Nodes: 5, TimeLimit: 5 * time.Minute,
			Interval: time.Second, Duration: 500 * time.Millisecond}, rand.New(rand.NewPCG(1, 2)))
		if err != nil {
			t.Fatal(err)
		}
		system := fake.New(fake.Behaviour{})
		waiting, struck := 0, 0
		for _, step := range plan.OnEvents(0.5, system, rand.New(rand.NewPCG(3, 4))).Steps {
			switch {
			case step.On == "":
			case !reportsEvent(system, step.On):
				t.Errorf("step %d waits for %q, which no node reports", step.ID, step.On)
			case step.Fault == "membership-add":
				t.Errorf("step %d changes members and waits for %q", step.ID, step.On)
			default:
				waiting++
				if step.Target == Struck {
					struck++
				}
			}
		}
		if n := len(plan.Steps); waiting < n/4 || waiting > n/2 || struck < waiting/3 {
			t.Errorf("%d of %d steps wait, %d of them target the node of the event", waiting, n, struck)
		}
		for _, step := range plan.Steps {
			if step.On != "" {
				t.Fatal("the plan itself was changed")
			}
		}
	})
}

// raftcheck writes some events itself, also to the logs of nodes without a trace. These nodes must
// still be polled.
func TestHarnessMarksAreNotATrace(t *testing.T) {
	var events Events
	events.listen(t.Context(), "become_leader")
	for _, line := range []string{beside.UpgradeLine("n1", "next"), beside.DamageLine("n1", true),
		beside.DamageLine("n1", false)} {
		if events.Feed("n1", []byte(line)); events.hasTrace() {
			t.Fatalf("taken for a trace: %s", line)
		}
	}
	if events.Feed("n1", []byte(`{"ev":"start"}`)); !events.hasTrace() {
		t.Error("a trace was not noticed")
	}
}

func TestTheFirstOfSeveralEventsCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		env.Events = &Events{}
		env.Events.Feed("n1", []byte(`{"ev":"start"}`))
		wait, err := env.listen(t.Context(), "truncate", "snapshot", "disk_sync")
		if err != nil {
			t.Fatal(err)
		}
		env.Events.Feed("n1", []byte(`{"ev":"commit"}`))
		env.Events.Feed("n2", []byte(`{"ev":"snapshot"}`))
		env.Events.Feed("n3", []byte(`{"ev":"truncate"}`))
		if ev, ok := wait(t.Context()); !ok || ev.Name != "snapshot" || ev.Node != "n2" {
			t.Errorf("got %+v, %v; want the snapshot of n2", ev, ok)
		}
	})
}
