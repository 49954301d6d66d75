package nemesis

import (
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timing"
)

func agendaWithStandby(times timing.Faults) *agenda {
	a := &agenda{tested: map[string]bool{}, times: times,
		deposesLeader: func(s Step) bool { return s.Target == Leader }}
	a.standby.CatchUp = 20 * time.Second
	return a
}

func TestAFaultIsHeldOnlyIfAStandbyMustTakeOver(t *testing.T) {
	const s = time.Second
	for _, c := range []struct {
		name   string
		at     time.Duration
		target Target
		nodes  []sut.NodeID
		held   bool
	}{
		{"the leader of a whole cluster", 20 * s, Leader, []sut.NodeID{"n1"}, true},
		{"the leader of a new cluster", 5 * s, Leader, []sut.NodeID{"n1"}, false},
		{"a follower of a new cluster", 5 * s, Follower, []sut.NodeID{"n2"}, true},
		{"a minority without the leader", 5 * s, Minority, []sut.NodeID{"n2"}, true},
		{"a minority with the leader", 5 * s, Minority, []sut.NodeID{"n1"}, false},
		{"a follower, and then the leader", 20 * s, Follower, []sut.NodeID{"n1", "n2"}, false},
	} {
		a := agendaWithStandby(timing.Faults{Hold: time.Minute})
		addEnding(a)
		a.leader, a.isServing = "n1", func() bool { return false }
		a.add(Step{ID: 1, Fault: "kill", Target: c.target}, fault{}, c.at, c.at+s)
		a.checkedNext(t, c.at)
		a.checkedResult(t, Value{Step: 1, Action: "inject", Outcome: Installed, Nodes: c.nodes,
			Harms: history.EndsProcess}, c.at, false)
		if heal, _ := a.checkedNext(t, c.at+2*s); (heal == nil) != c.held {
			t.Errorf("%s: held %t, want %t", c.name, heal == nil, c.held)
		}
	}
}

// addEnding makes a the agenda of a search.
func addEnding(a *agenda) {
	a.add(Step{ID: 9, At: time.Hour, Scenario: timing.Ending}, fault{}, time.Hour, 2*time.Hour)
}

func TestAFailoverWaitsForTheStandby(t *testing.T) {
	const s = time.Second
	a := agendaWithStandby(timing.Faults{})
	a.add(Step{ID: 1, Fault: "kill", Target: Leader}, fault{}, s, 2*s)
	a.add(Step{ID: 2, Fault: "pause", Target: Follower}, fault{}, 3*s, 4*s)
	if p, _ := a.checkedNext(t, 19*s); p != nil {
		t.Fatalf("at 19 s: got %s, want no fault", p.step.Fault)
	}
	if p, _ := a.checkedNext(t, 20*s); p == nil || p.step.ID != 1 {
		t.Errorf("at 20 s: got %+v, want the kill", p)
	}
}

func TestASearchWaitsForTheStandbyOnlyInItsLivenessPhase(t *testing.T) {
	for scenario, waits := range map[string]bool{"": false, "deposed": false, timing.Ending: true} {
		a := agendaWithStandby(timing.Faults{})
		addEnding(a)
		a.add(Step{ID: 1, Fault: "kill", Target: Leader, Scenario: scenario}, fault{}, 1, 2)
		if p, _ := a.checkedNext(t, time.Second); (p == nil) != waits {
			t.Errorf("in scenario %q: waits %t, want %t", scenario, p == nil, waits)
		}
	}
}
