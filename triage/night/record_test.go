package night

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// matrixNight returns the next night of a suite without a search. The first word of text is its
// build. Each other word has the runs of a group: "a:1/4" says that 1 of 4 runs of a show the bug.
func (s *story) matrixNight(text string) *Results {
	tonight, words := s.begin(false), strings.Fields(text)
	tonight.Runs = nil
	for _, word := range words[1:] {
		var failed, runs int
		group, rate, _ := strings.Cut(word, ":")
		_, _ = fmt.Sscanf(rate, "%d/%d", &failed, &runs) // a mistake leaves no runs
		for i := range runs {
			r := s.runOf(group, i < failed)
			r.Builds, r.Inputs = []history.Build{{Version: words[0]}}, nil
			tonight.Runs = append(tonight.Runs, r)
		}
	}
	return tonight
}

// afterNights returns the last of several nights of [story.matrixNight], separated by semicolons.
func afterNights(nights string) (tonight *Results) {
	s := &story{}
	for text := range strings.SplitSeq(nights, ";") {
		tonight = s.matrixNight(text)
		s.end(tonight)
	}
	return tonight
}

func TestTheRecordOfAFailureWithoutAPlan(t *testing.T) {
	const always = "v1 a:10/10;" // three passes prove a fix
	for _, c := range []struct {
		why, nights string
		state       State
		rate        string
	}{
		{"passes add up", always + "v2 a:0/2; v3 a:0/1", Fixed, "10 of 10"},
		{"a build with the bug is never fixed, even after a fix",
			always + "v2 a:0/3; v3 a:10/10; v1 a:0/99", Unseen, "10 of 10"},
		{"a fixed failure comes back", always + "v2 a:0/3; v3 a:1/1", New, "10 of 10"},
		{"it then has a new rate", always + "v2 a:0/3; v3 a:1/1; v4 a:0/3", Unseen, "1 of 1"},
		{"the passes of its proof were luck", always + "v2 a:0/3; v2 a:1/1; v3 a:0/3", Unseen,
			"11 of 14"},
		{"passes beside a failure are no relapse", always + "v2 a:9/10; v3 a:0/5", Fixed, "19 of 20"},
		{"a group that never showed it proves nothing", always + "v2 a:0/2 b:0/99", Unseen, "10 of 10"},
		{"the earlier passes of a further group count",
			"v1 a:7/7 b:0/2; v2 b:0/90; v1 b:1/1; v3 b:0/50", Unseen, "8 of 100"},
		{"a rate outlasts the remembered nights",
			"v1 a:1/10;" + strings.Repeat("v1 a:1/1;", 20) + "v2 a:0/3", Unseen, "21 of 30"},
	} {
		var got []string
		for _, f := range afterNights(c.nights).Failures() {
			got = append(got, fmt.Sprint(f.State, ", ", f.record.Rate))
		}
		if want := string(c.state) + ", " + c.rate; !slices.Equal(got, []string{want}) {
			t.Errorf("%s: got %q, want %q", c.why, got, want)
		}
	}
}

func TestARecordEndsWithTheLastNightThatShowedItsFailure(t *testing.T) {
	for nights, want := range map[int]int{NightsKept: 1, NightsKept + 1: 0} {
		tonight := afterNights("v1 a:1/9" + strings.Repeat("; v1 a:0/1", nights))
		if got := len(tonight.Nights[0].Records); got != want || len(tonight.Failures()) != want {
			t.Errorf("%d nights later there are %d records, want %d", nights, got, want)
		}
	}
}

func TestOnlyItsPlanHasTheCountsOfAnOpenFailure(t *testing.T) {
	s := newStory(1, 0.5)
	tonight := s.matrixNight("v2 a:10/10")
	tonight.Runs = append(tonight.Runs, s.begin(false).Runs...)
	next := tonight.HandOn()
	if r := next.Nights[0].Records; len(r) != 1 || r[0].Needed != 0 || next.Plans[0].Needed == 0 {
		t.Errorf("got the records %+v, and the plans %+v", r, next.Plans)
	}
}

func TestSummariesAloneGiveTheSameRecords(t *testing.T) {
	classes := []string{"replicas differ", bug, "node died"}
	for seed := range uint64(100) {
		rng, s := rand.New(rand.NewPCG(seed, 0)), &story{}
		for range 1 + rng.IntN(NightsKept) {
			tonight := s.matrixNight(fmt.Sprintf("v%d a:0/%d b:0/%d search:0/%d", s.number/2+rng.IntN(2),
				1+rng.IntN(9), rng.IntN(9), rng.IntN(3)))
			share := []float64{0, 0, 0.1, 0.9}[rng.IntN(4)]
			for _, r := range tonight.runs() {
				r.Search = r.Group == "search"
				for _, class := range classes {
					if rng.Float64() < share {
						r.Outcome = failure.Invalid
						r.Problems = append(r.Problems, failure.Problem{Class: class, Outcome: r.Outcome})
					}
				}
			}
			s.end(tonight)
		}
		old := Results{Nights: slices.Clone(s.earlier)}
		old.Nights[0].Records = nil
		old.AddRecords()
		anyOrder := cmpopts.SortSlices(func(a, b runfacts.Input) bool { return a.Digest < b.Digest })
		if diff := cmp.Diff(old.Nights, s.earlier, anyOrder); diff != "" {
			t.Fatalf("seed %d (-upgraded +stored):\n%s", seed, diff)
		}
	}
}
