package failure

import (
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// checkedBy returns a run of one checker with the named problem, or a valid run for "".
func checkedBy(checker, problem string) Run {
	r := Run{Outcome: Valid, Results: []check.Result{{Checker: checker, Validity: check.Valid}},
		Limits: Limits{time.Minute, 2 * time.Second, 2 * time.Second},
		Alarms: sut.Alarms{Ignore: []string{"old"}, Patterns: []sut.AlarmPattern{{Name: "oops"}}}}
	if class, message, _ := strings.Cut(problem, ": "); problem != "" {
		r.Outcome, r.Results[0].Validity = Invalid, check.Invalid
		r.Problems = []Problem{{Checker: checker, Class: class, Message: message, Outcome: Invalid}}
	}
	return r
}

func targetOf(checker, problem string) *Target {
	r := checkedBy(checker, problem)
	return new(TargetOf(r, r.Failures()[0]))
}

func TestPassNeedsACheckThatIsAtLeastAsStrict(t *testing.T) {
	wider := func(r *Run) { r.Limits.Recovery *= 2 }
	ignores := func(r *Run) { r.Alarms.Ignore = []string{"new"} }
	noPatterns := func(r *Run) { r.Alarms.Patterns = nil }
	for _, c := range []struct {
		checker, problem string
		change           func(*Run)
		why              string // empty for a pass
	}{
		{"recovery", "unavailable", wider, "recovery_limit 2s, which is now 4s"},
		{"degradation", "high latency", wider, "recovery_limit"},
		{"availability", "unavailable", func(r *Run) { r.Limits.Availability = 0 }, "now off"},
		{"availability", "unavailable", func(r *Run) { r.Limits.Availability /= 2 }, ""},
		{"crash-states", "node hung", wider, "recovery_limit"},
		{"set", "lost element", wider, ""},
		{"node-health", "does not start", func(r *Run) { r.Limits.Boot *= 2 }, "boot_limit"},
		{"node-health", "data race", ignores, `ignores "new"`},
		{"node-health", "data race", func(r *Run) { r.Alarms.Off = []string{"race"} }, "turns off"},
		{"node-health", "data race", noPatterns, ""},
		{"node-health", "logged oops", noPatterns, `the pattern "oops"`},
		{"node-health", "node died", ignores, ""},
	} {
		r := checkedBy(c.checker, "")
		c.change(&r)
		got, why := targetOf(c.checker, c.problem).Observe(r)
		if (got == Passed) != (c.why == "") || !strings.Contains(why, c.why) {
			t.Errorf("%s: got %s (%s), want the reason %q", c.problem, got, why, c.why)
		}
	}
}

func TestKnownIssueHidesOnlyRelatedFailures(t *testing.T) {
	for _, c := range []struct {
		checker, problem, known string
		want                    Observation
	}{
		{"node-health", "node panicked: bad log", "data race", Passed},
		{"node-health", "assertion failed: a", "assertion failed: b", Passed},
		{"node-health", "node panicked: bad log", "node died: bad term", Inconclusive},
		{"node-health", "node panicked: bad log", "node panicked: recovered", Passed},
		{"node-health", "node panicked: bad log", "node panicked: bad log", Shown},
		{"set", "lost element", "stale read", Inconclusive},
		{"linearizability", "phantom value", "stale read", Inconclusive},
	} {
		r := checkedBy(c.checker, c.known)
		r.Outcome, r.Problems[0].Known = Known, "#7"
		if got, why := targetOf(c.checker, c.problem).Observe(r); got != c.want {
			t.Errorf("%s beside %s: got %s (%s), want %s", c.problem, c.known, got, why, c.want)
		}
	}
}

func TestCutRunDoesNotTurnALossIntoAStaleRead(t *testing.T) {
	for _, c := range []struct {
		problem, earlier string
		cut, want        bool
	}{
		{"stale read", "lost update", true, true},
		{"stale read", "lost update", false, false},
		{"stale read", "data race", true, false},
		{"phantom", "lost update", true, false},
	} {
		r := checkedBy("set", c.problem)
		if r.Cut = c.cut; r.IsUnfinishedLoss([]cause.ID{{Kind: c.earlier}}) != c.want {
			t.Errorf("%+v: got %t", c, !c.want)
		}
	}
}
