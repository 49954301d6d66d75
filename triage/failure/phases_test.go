package failure

import (
	"testing"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timing"
)

func TestAFailureKeepsThePhasesOfItsCheckers(t *testing.T) {
	foundBy := func(checkers ...string) Target {
		return Target{Name: cause.ParseID("a failure"), Checkers: checkers}
	}
	alarm := foundBy("node-health")
	alarm.Alarms = &sut.Alarms{}
	for _, c := range []struct {
		target  Target
		isStory bool
		want    timing.Skips
	}{
		{foundBy(), true, timing.Skips{}},
		{foundBy("node-health"), true,
			timing.Skips{Idle: true, CrashStates: true, Reference: true, AfterFailure: true}},
		{alarm, false, timing.Skips{CrashStates: true}},
		{foundBy("re-execution"), false, timing.Skips{CrashStates: true}},
		{foundBy("rest"), false, timing.Skips{CrashStates: true}},
		{foundBy("node-health", "crash-states"), false, timing.Skips{Idle: true}},
		{foundBy("same-as-reference"), true, timing.Skips{Idle: true, CrashStates: true}},
		{foundBy("same-responses"), false, timing.Skips{Idle: true, CrashStates: true}},
	} {
		if got := c.target.Skips(c.isStory); got != c.want {
			t.Errorf("%v: got %+v, want %+v", c.target.Checkers, got, c.want)
		}
	}
}
