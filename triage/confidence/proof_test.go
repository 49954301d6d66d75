package confidence

import (
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/triage/failure"
)

func TestOnlyTheOriginalBuildPassesWithAFailureThatMayHideTheTarget(t *testing.T) {
	runWith := func(class string) failure.Run {
		return failure.NewRun(check.Invalid, []check.Result{{Checker: "linearizability",
			Validity: check.Invalid, Findings: []check.Finding{{Class: class}}}}, nil, "")
	}
	lost, stale := runWith("lost update"), runWith("stale read")
	for otherBuild, runs := range map[bool]int{false: 2, true: 1} {
		s := Sample{Target: failure.TargetOf(lost, "lost update"), OtherBuild: otherBuild}
		s.Add(stale)
		s.Add(lost)
		if got, want := s.Rate(), (Rate{Failed: 1, Runs: runs}); got != want {
			t.Errorf("another build: %t: got %v, want %v", otherBuild, got, want)
		}
	}
}
