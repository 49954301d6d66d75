package night

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
)

// passing adds runs of the saved plan that pass.
func (s *story) passing(tonight *Results, runs int) *Results {
	for range runs {
		r := s.runOf("plan", false)
		r.PlanOf = cause.ParseID(bug)
		tonight.Runs = append(tonight.Runs, r)
	}
	return tonight
}

func TestRecordingANightTwiceCountsItsPassesOnce(t *testing.T) {
	s := newStory(1, 0.1)
	tonight := s.passing(s.begin(false), 5)
	s.failures.Record(tonight)
	s.failures.Record(tonight)
	if open := s.failures.Open; len(open) != 1 || open[0].Passed != 5 {
		t.Errorf("got %+v, want one failure with 5 passes", open)
	}
	if got := tonight.Judge(); got != failure.Unknown {
		t.Errorf("the night is %v", got)
	}
}

func TestNightThatDoesNotKnowAFailureLeavesItOpen(t *testing.T) {
	s := newStory(1, 0.1)
	want, tonight := s.failures.Open[0], s.begin(false)
	tonight.Plans, tonight.Nights = nil, nil
	s.failures.Record(tonight)
	if diff := cmp.Diff([]SavedPlan{want}, s.failures.Open); diff != "" {
		t.Error(diff)
	}
}

func TestClosedFailureOpensOnlyIfItShowsAgain(t *testing.T) {
	s := newStory(1, 0.1)
	plan, last := s.failures.Open[0], s.passing(s.begin(false), 5)
	s.failures.Close(plan, "the feature is gone", last.Began.Add(2*time.Hour))
	if s.failures.Record(last); len(s.failures.Open) != 0 {
		t.Fatal("the last night has opened the failure again")
	}
	tonight := s.begin(true)
	tonight.Plans = []SavedPlan{{System: plan.System, Failure: plan.Failure}}
	if s.failures.Record(tonight); len(s.failures.Open) != 1 {
		t.Error("a failure that showed after it was closed is not open")
	}
}

// Release c25ebf3 named no outage by its extent, and no exit by its code.
func TestOpenFailureOfAnEarlierReleaseTakesItsNewName(t *testing.T) {
	for class, message := range map[string]string{
		"unavailable": "no writes in the cluster", "node crashed": "exit code 139"} {
		s := &story{}
		first := s.begin(true)
		first.Runs[0].Problems[0].Class = class
		first.Plans = []SavedPlan{{System: "store", Failure: cause.ParseID(class),
			Record: ledger.Record{Needed: 3}}}
		s.end(first)

		tonight := s.begin(true)
		p := &tonight.Runs[0].Problems[0]
		p.Class, p.Message = class, message
		all := tonight.Failures()
		if len(all) != 1 || all[0].State != Still || tonight.NeedsPlan(all[0]) {
			t.Errorf("%s: got %+v, want one failure that still fails", class, all)
		}
		if s.end(tonight); len(s.failures.Open) != 1 || s.failures.Open[0].Failure != p.Failure() {
			t.Errorf("%s: the open failures are %+v", class, s.failures.Open)
		}
	}
}

func TestOpenFailureWithoutItsErrorFollowsItsPlan(t *testing.T) {
	const former = "node crashed: cannot start"
	crash := func(r Run, message string) Run {
		r.Problems = []failure.Problem{{Class: "node died", Message: message, Outcome: failure.Invalid}}
		return r
	}
	s := &story{}
	first := s.begin(true)
	first.Runs = []Run{crash(first.Runs[0], "cannot start")}
	first.Plans = []SavedPlan{{System: "store", Failure: cause.ParseID(former),
		Record: ledger.Record{Needed: 3}}}
	s.end(first)

	tonight := s.begin(true)
	frequent := crash(tonight.Runs[0], "cannot start; error: bad snapshot")
	planned := crash(frequent, "cannot start; error: bad log")
	planned.Group, planned.PlanOf, planned.Search = "plan", cause.ParseID(former), false
	tonight.Runs = []Run{frequent, frequent, planned}
	all := tonight.Failures()
	if len(all) != 2 || all[0].State != New || all[1].State != Still || tonight.NeedsPlan(all[1]) {
		t.Errorf("got %+v, want a new failure and one that still fails", all)
	}
	s.end(tonight)
	if open := s.failures.Open; len(open) != 1 ||
		open[0].Failure.String() != former+"; error: bad log" {
		t.Errorf("the open failures are %+v", open)
	}
}

func TestAFailureStaysOpenUntilEachOfItsBranchesHasAFix(t *testing.T) {
	s := &story{}
	for i, c := range []struct {
		branch string
		found  bool
		passes int
		state  State
		open   string
	}{
		{"main", true, 0, "", "main"}, // a first night has no states
		{"feature", false, 3, Fixed, "main"},
		{"main", false, 1, Unseen, "main"},
		{"release", true, 0, Still, "main release"},
		{"main", false, 2, Unseen, "main release"},
		{"release", false, 2, Unseen, "main release"},
		{"main", false, 1, Fixed, "release"},
		{"release", false, 1, Fixed, ""},
	} {
		tonight := s.passing(s.begin(c.found), c.passes)
		if tonight.Branch = c.branch; i == 0 {
			tonight.Plans = []SavedPlan{{System: "store", Failure: cause.ParseID(bug),
				Record: ledger.Record{Needed: 3}}}
		}
		state, open := tonight.Failures()[0].State, ""
		if s.end(tonight); len(s.failures.Open) > 0 {
			open = strings.Join(s.failures.Open[0].Branches, " ")
		}
		if state != c.state || open != c.open {
			t.Fatalf("night %d, %+v: the failure is %v, and open on %q", i, c, state, open)
		}
	}
}
