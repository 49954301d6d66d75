package suite

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

func differs(read string) cause.ID { return cause.NewID("responses differ", read) }

// searchWithPlans returns a search that has saved a whole plan for each of some reads.
func searchWithPlans(t *testing.T, reads ...string) *search {
	t.Helper()
	x := &search{Search: explore.Search{System: "store"},
		night: &suite{opts: Options{Out: t.TempDir()}, summary: &suitereport.Suite{}}}
	x.turnsOf = map[cause.ID]turns{}
	for _, read := range reads {
		x.night.summary.Plans = append(x.night.summary.Plans,
			night.SavedPlan{System: "store", Failure: differs(read)})
	}
	return x
}

// addFailedRuns adds n runs that sent some writes, and in which some reads differ. It returns the
// last.
func addFailedRuns(x *search, n int, sent cause.Writes, reads ...string) *night.Run {
	s := x.night
	for range n {
		name := fmt.Sprint("run ", len(s.summary.Runs))
		r := night.Run{Name: name, Dir: name, Group: "search", System: "store", Search: true,
			Outcome: failure.Invalid}
		for _, read := range reads {
			r.Problems = append(r.Problems, failure.Problem{Class: "responses differ", Message: read,
				Cause: differs(read), Sent: sent, Outcome: failure.Invalid})
		}
		s.summary.Runs, s.ownRunDirs = append(s.summary.Runs, r), append(s.ownRunDirs, name)
	}
	return &s.summary.Runs[len(s.summary.Runs)-1]
}

func TestTheOrderOfTurns(t *testing.T) {
	for _, c := range []struct {
		why      string
		frequent turns
		want     []string
	}{
		{"the most frequent comes first, and its companion last",
			turns{}, []string{"frequent", "rare", "companion"}},
		{"a second turn waits for the first turn of another bug",
			turns{shrinking: 1, isReplayed: true}, []string{"rare", "frequent", "companion"}},
		{"finished work gets no turn",
			turns{shrinking: 1, isReplayed: true, areOver: true}, []string{"rare", "companion"}},
	} {
		x := searchWithPlans(t, "rare", "companion", "frequent")
		addFailedRuns(x, 10, "", "rare")
		addFailedRuns(x, 1, "", "frequent")
		addFailedRuns(x, 20, "", "companion", "frequent")
		x.turnsOf[differs("frequent")] = c.frequent
		var got []string
		for _, f := range x.newFailures(x.night.summary.Failures()) {
			got = append(got, f.Message)
		}
		if diff := cmp.Diff(got, c.want); diff != "" {
			t.Errorf("%s (-got +want):\n%s", c.why, diff)
		}
	}
}

func TestATurnTakesARunThatNoStoryExplains(t *testing.T) {
	x := searchWithPlans(t, "jobs", "queues")
	story := &x.night.summary.Plans[1]
	story.Shrunk, story.Writes = true, "claim"
	addFailedRuns(x, 2, "claim, submit", "jobs")
	want := addFailedRuns(x, 1, "submit", "jobs").Dir
	replay := addFailedRuns(x, 1, "claim", "jobs", "queues")
	replay.Search, replay.PlanOf, replay.Observed = false, story.Failure, failure.Shown

	f := x.night.summary.Failures()[0]
	if f.Message != "jobs" || f.Dir == want {
		t.Fatalf("the failure of %s has the run %q already", f.Message, f.Dir)
	}
	if opts := x.followUpOptions(&f); f.Dir != want || len(opts.OtherRuns) > 0 {
		t.Errorf("got the run %q and the other runs %q, want only %q", f.Dir, opts.OtherRuns, want)
	}
}

func TestOnlyAPlanThatHasFailedAgainSteersTheSearch(t *testing.T) {
	x := searchWithPlans(t, "jobs", "queues")
	for i, fault := range []string{"kill", "pause"} {
		p := &x.night.summary.Plans[i]
		p.Shrunk, p.Faults, p.ReplaysFailed, p.Replays = true, []string{fault}, i, 20
	}
	addFailedRuns(x, 10, "", "jobs")
	addFailedRuns(x, 10, "", "queues")
	got := x.needsOfFrequent(x.night.summary.Failures())
	if len(got) != 1 || !cmp.Equal(got[0].Faults, []string{"pause"}) {
		t.Errorf("got %+v, want only the pause", got)
	}
}
