package failure

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
)

// runWithVerdict returns a run with a kill at 1 s and a pause at 3 s, in which the checker "set"
// has this result. Its findings are seen at 2 s.
func runWithVerdict(validity check.Validity, classes ...string) Run {
	row := check.Result{Checker: "set", Validity: validity, Reason: "no final read"}
	for _, class := range classes {
		row.Findings = append(row.Findings,
			check.Finding{Class: class, Time: 2 * time.Second, Ops: []int64{1}})
	}
	r := NewRun(validity, []check.Result{row}, nil, "")
	r.Faults = map[string]time.Duration{"kill": time.Second, "pause": 3 * time.Second}
	return r
}

func TestRunPassesOnlyIfItCouldHaveShownTheFailure(t *testing.T) {
	target := TargetOf(runWithVerdict(check.Invalid, "lost element"), cause.ParseID("lost update"))
	if !slices.Equal(target.Faults, []string{"kill"}) ||
		!slices.Equal(target.Checkers, []string{"set"}) {
		t.Fatalf("got %+v, want the checker, and only the fault that came before the finding", target)
	}
	validBut := func(change func(*Run)) Run {
		r := runWithVerdict(check.Valid)
		change(&r)
		return r
	}
	for name, c := range map[string]struct {
		run  Run
		want Observation
		why  string
	}{
		"valid":                   {runWithVerdict(check.Valid), Passed, ""},
		"the failure":             {runWithVerdict(check.Invalid, "lost element"), Shown, ""},
		"another of its symptoms": {runWithVerdict(check.Invalid, "lost write"), Shown, ""},
		"an unrelated failure":    {runWithVerdict(check.Invalid, "phantom value"), Passed, ""},
		"a similar failure": {runWithVerdict(check.Invalid, "stale read"), Inconclusive,
			"may hide"},
		"no verdict":           {runWithVerdict(check.Unknown), Inconclusive, "no final read"},
		"a later fault missed": {validBut(func(r *Run) { delete(r.Faults, "pause") }), Passed, ""},
		"its fault missed": {validBut(func(r *Run) { delete(r.Faults, "kill") }), Inconclusive,
			"no kill took effect"},
		"cut":              {validBut(func(r *Run) { r.Cut = true }), Inconclusive, "budget"},
		"raftcheck failed": {validBut(func(r *Run) { r.Outcome = Failed }), Inconclusive, "raftcheck"},
		"waived": {validBut(func(r *Run) { r.Results[0].Waived = "by the user" }), Inconclusive,
			"do not check set"},
		"not checked": {validBut(func(r *Run) { r.Results = nil }), Inconclusive,
			"do not check set"},
		"another checker has no verdict": {validBut(func(r *Run) { r.Outcome = Unknown }), Passed, ""},
	} {
		if got, why := target.Observe(c.run); got != c.want || !strings.Contains(why, c.why) {
			t.Errorf("%s: got %s (%s), want %s (%s)", name, got, why, c.want, c.why)
		}
	}
}

func TestFailureThatBothRunsOfAPairShowHidesNothing(t *testing.T) {
	const checker = "linearizability"
	target, other := targetOf(checker, "lost update"), checkedBy(checker, "phantom value")
	both := checkedBy(checker, "lost update")
	both.Problems = append(both.Problems, other.Problems...)
	if got, _ := target.ObserveBeside(other, both); got != Passed {
		t.Errorf("beside a run with both failures: got %s", got)
	}
	for _, beside := range []Run{other, runWithVerdict(check.Invalid, "lost element")} {
		if got, _ := target.ObserveBeside(other, beside); got != Inconclusive {
			t.Errorf("beside a run with %v: got %s", beside.Failures(), got)
		}
	}
}

func TestFailureOfTheOriginalBuildHidesNothing(t *testing.T) {
	for _, c := range [][3]string{
		{"linearizability", "lost update", "stale read"},
		{"node-health", "node died: bad log", "node died: bad term"},
		{"node-health", "assertion failed: a", "assertion failed: b"},
	} {
		target, other := targetOf(c[0], c[1]), checkedBy(c[0], c[2])
		if got, _ := target.Observe(other); got != Inconclusive {
			t.Errorf("%s beside a new %s: got %s", c[1], c[2], got)
		}
		target.AddOthers(other)
		if got, why := target.Observe(other); got != Passed {
			t.Errorf("%s beside an old %s: got %s (%s)", c[1], c[2], got, why)
		}
	}
}

func TestSimilarFailureDoesNotSetTheTimeOfTheTarget(t *testing.T) {
	r := runWithVerdict(check.Invalid, "lost update", "stale read")
	r.Problems[0].Time = time.Second
	if got := new(Named(cause.ParseID("stale read"))).FirstSeen(r); got != 2*time.Second {
		t.Errorf("got %v, want the time of the stale read", got)
	}
}
