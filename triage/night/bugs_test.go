package night

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// showing adds n runs of the search in which some reads differ, and returns the last.
func (s *story) showing(tonight *Results, n int, reads ...string) (r *Run) {
	for range n {
		r = s.searching(tonight, 1, true)[0]
		r.Name, r.Dir, r.Problems = fmt.Sprint(len(tonight.Runs)), fmt.Sprint(len(tonight.Runs)), nil
		for _, read := range reads {
			r.Problems = append(r.Problems, failure.Problem{Class: "responses differ", Message: read,
				Cause: cause.NewID("responses differ", read), Outcome: failure.Invalid})
		}
	}
	return r
}

func TestFailuresWithOneCauseAreOneBug(t *testing.T) {
	shrunk := func(read string, writes cause.Writes, faults ...string) SavedPlan {
		p := planFor("responses differ: " + read)
		p.Shrunk, p.Writes, p.Faults = true, writes, faults
		return p
	}
	showInPlan := func(s *story, n *Results, p SavedPlan, reads ...string) {
		n.Plans = append(n.Plans, p)
		r := s.showing(n, 1, reads...)
		r.Search, r.PlanOf, r.Observed = false, p.Failure, failure.Shown
	}
	for _, c := range []struct {
		why   string
		build func(*story, *Results)
		want  []string
	}{
		{"always together", func(s *story, n *Results) {
			s.showing(n, 5, "a", "b")
			s.showing(n, 1, "a")
		}, []string{"a b"}},
		{"a rare failure meets a frequent one by chance", func(s *story, n *Results) {
			s.showing(n, 3, "a", "b")
			s.showing(n, 60, "a")
		}, []string{"a", "b"}},
		{"once apart", func(s *story, n *Results) {
			s.showing(n, 5, "a", "b")
			s.showing(n, 2, "a")
			s.showing(n, 1, "b")
		}, []string{"a", "b"}},
		{"the same needs", func(s *story, n *Results) {
			s.showing(n, 2, "a")
			s.showing(n, 1, "b")
			n.Plans = []SavedPlan{shrunk("a", "claim", "kill"), shrunk("b", "claim", "kill")}
		}, []string{"a b"}},
		{"together, but with other needs", func(s *story, n *Results) {
			s.showing(n, 5, "a", "b")
			n.Plans = []SavedPlan{shrunk("a", "claim", "kill"), shrunk("b", "claim", "pause")}
		}, []string{"a", "b"}},
		{"the story of one shows the other", func(s *story, n *Results) {
			s.showing(n, 3, "a")
			showInPlan(s, n, shrunk("b", "claim"), "a", "b")
		}, []string{"b a"}},
		{"it also occurs without the writes of that story", func(s *story, n *Results) {
			s.showing(n, 3, "a").Problems[0].Sent = "submit"
			showInPlan(s, n, shrunk("b", "claim"), "a", "b")
		}, []string{"a", "b"}},
		{"a bug that needs little shows in the story of another", func(s *story, n *Results) {
			showInPlan(s, n, shrunk("a", "submit"), "a")
			showInPlan(s, n, shrunk("b", "claim, submit"), "a", "b")
		}, []string{"a", "b"}},
	} {
		s := &story{}
		tonight := s.begin(false)
		s.searching(tonight, 40, false)
		c.build(s, tonight)
		var got []string
		for _, b := range Bugs(tonight.Found()) {
			names := []string{b.Message}
			for _, f := range b.Others {
				names = append(names, f.Message)
			}
			got = append(got, strings.Join(names, " "))
		}
		slices.Sort(got)
		if diff := cmp.Diff(got, c.want); diff != "" {
			t.Errorf("%s (-got +want):\n%s", c.why, diff)
		}
	}
}
