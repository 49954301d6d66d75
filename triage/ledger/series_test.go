package ledger

import (
	"encoding/json"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

func TestOnlyTheOriginalBuildPassesWithAFailureThatMayHideTheTarget(t *testing.T) {
	runWith := func(class string) failure.Run {
		return failure.NewRun(check.Invalid, []check.Result{{Checker: "linearizability",
			Validity: check.Invalid, Findings: []check.Finding{{Class: class}}}}, nil, "")
	}
	lost, stale := runWith("lost update"), runWith("stale read")
	for otherBuild, runs := range map[bool]int{false: 2, true: 1} {
		s := Series{Target: failure.TargetOf(lost, cause.ParseID("lost update")), OtherBuild: otherBuild}
		s.Add(stale)
		s.Add(lost)
		if got, want := s.Rate(), (confidence.Rate{Failed: 1, Runs: runs}); got != want {
			t.Errorf("another build: %t: got %v, want %v", otherBuild, got, want)
		}
	}
}

func TestASeriesEndsSoonIfEveryRunHasAChangedRequest(t *testing.T) {
	refused := failure.Run{Outcome: failure.Unknown, Results: []check.Result{{Checker: "coverage",
		Details: json.RawMessage(`{"writes": [{"send": "add", "before": 1}]}`)}}}
	for passes, want := range []bool{true, false} {
		var s Series
		for range passes {
			s.Add(failure.Run{Outcome: failure.Valid})
		}
		for range 3 {
			s.Add(refused)
		}
		if s.HasChanged() != want || !s.CanAccept() {
			t.Errorf("after %d passes: got %+v, want a change: %t", passes, s.Round(), want)
		}
	}
}
