package night

import (
	"testing"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
)

// showInstead makes a run show only a finding of this class.
func showInstead(r *Run, class string, o failure.Outcome) {
	r.Outcome, r.Problems = o, []failure.Problem{{Class: class, Outcome: o}}
}

// foundBySearch returns a story whose first search has shown the bug in some of 108 runs, and two
// leaders in another. No replay has failed.
func foundBySearch(failed int) *story {
	s, rate := &story{}, confidence.Rate{Failed: 1, Runs: 22}
	first := s.begin(true)
	s.searching(first, failed, true)
	showInstead(s.searching(first, 108-failed, false)[0], "two leaders", failure.Invalid)
	first.Plans = []SavedPlan{{System: "store", Failure: cause.ParseID(bug),
		Record: ledger.Record{Rate: rate,
			Needed: rate.PassesNeeded()}}}
	s.end(first)
	return s
}

// closesAfter runs a night whose runs all pass, and reports whether the failure is called fixed.
func (s *story) closesAfter(replays, searchRuns int) bool {
	tonight := s.passing(s.begin(false), replays)
	s.searching(tonight, searchRuns, false)
	s.end(tonight)
	return len(s.failures.Open) == 0
}

func TestOnlyTheSameSearchIsEvidenceOfAFix(t *testing.T) {
	shows := func(class string, o failure.Outcome) func(*Run) {
		return func(r *Run) { showInstead(r, class, o) }
	}
	for _, c := range []struct {
		name   string
		runs   int // how many of the 300 runs are changed
		change func(*Run)
		fixed  bool
	}{
		{"the search is the same", 0, nil, true},
		{"the budget is larger", 300, func(r *Run) { r.SearchSetup.Budget *= 2 }, true},
		{"the budget is smaller", 300, func(r *Run) { r.SearchSetup.Budget /= 2 }, false},
		{"the settings differ", 300, func(r *Run) { r.SearchSetup.Digest = "other" }, false},
		{"the runs were steered", 300,
			func(r *Run) { r.SearchSetup = r.SearchSetup.Without([]string{"kill"}) }, false},
		{"the system differs", 300, func(r *Run) { r.System = "other" }, false},
		{"the build is the same", 300, func(r *Run) { r.Inputs[0].Digest = "build 1" }, false},
		{"the runs were cut", 300, func(r *Run) { r.Cut = true }, false},
		{"an old failure remains", 30, shows("two leaders", failure.Invalid), true},
		{"an old failure ends most runs", 280, shows("two leaders", failure.Invalid), false},
		{"a new failure takes its place", 30, shows("lost update", failure.Invalid), false},
		{"as many runs are undecided", 30, shows("timeout", failure.Unknown), false},
		{"one run is undecided", 1, shows("timeout", failure.Unknown), true},
	} {
		s := foundBySearch(11)
		tonight := s.passing(s.begin(false), 10)
		for _, r := range s.searching(tonight, 300, false)[:c.runs] {
			c.change(r)
		}
		if s.end(tonight); (len(s.failures.Open) == 0) != c.fixed {
			t.Errorf("%s: got the open failures %+v, want fixed = %v", c.name, s.failures.Open, c.fixed)
		}
	}
}

func TestSearchAloneProvesNoFix(t *testing.T) {
	if foundBySearch(1).closesAfter(250, 5000) {
		t.Error("the search counts for a failure that it has shown once")
	}
	if foundBySearch(2).closesAfter(250, 300) {
		t.Error("a search that may have missed the failure by chance counts")
	}
	if foundBySearch(11).closesAfter(9, 300) {
		t.Error("nine replays suffice")
	}
	if s := foundBySearch(11); s.closesAfter(10, 0) || s.closesAfter(0, 300) {
		t.Error("a night without a replay proves a fix")
	}
}

func TestSearchPassesAddUpUntilARelapse(t *testing.T) {
	if s := foundBySearch(11); s.closesAfter(5, 80) || !s.closesAfter(5, 80) {
		t.Error("want a fix on the second night")
	}
	s := foundBySearch(11)
	s.closesAfter(0, 300)
	s.end(s.begin(true))
	if !s.failures.Open[0].Relapsed || s.closesAfter(10, 300) {
		t.Error("the search from before a relapse still counts")
	}
}

func TestReplaysLeaveTimeToASearchThatCounts(t *testing.T) {
	s := foundBySearch(30)
	all := s.failures.Open[0].Needed
	if got := replaysBefore(*s.begin(false), usualSearch); got != 10 {
		t.Errorf("got %d replays before the same search, want 10", got)
	}
	if got := replaysBefore(*s.begin(false), ledger.SearchSetup{Digest: "other"}); got != all {
		t.Errorf("got %d replays before another search, want %d", got, all)
	}
	s.closesAfter(0, 0)
	if got := replaysBefore(*s.begin(false), usualSearch); got != all {
		t.Errorf("got %d replays after a search without passes, want %d", got, all)
	}
}
