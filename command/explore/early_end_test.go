package explore

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/knownissue"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// knownFailure returns a list with one issue.
func knownFailure(t *testing.T, name string) knownissue.Issues {
	t.Helper()
	path := filepath.Join(t.TempDir(), "known.yaml")
	text := "known: [{name: a, system: fake, failure: " + name + ", until: 2999-01-01}]"
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	issues, err := knownissue.Read(path, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return issues
}

// searchCrashes makes three runs in which a node crashes, and returns them with the output.
func searchCrashes(t *testing.T, issues knownissue.Issues) (runs []Run, printed string) {
	t.Helper()
	cfg := config.Default()
	cfg.Runtime, cfg.Fake, cfg.Store = "fake", "crash", t.TempDir()
	cfg.TimeLimit, cfg.Rate, cfg.Faults = 30*time.Second, 50, []string{"partition-leader"}
	var out strings.Builder
	s := Search{Space: Space{Base: cfg}, Known: issues,
		Request: Requests(run.Env{Known: issues}), Campaign: campaign.Campaign{Progress: &out}}
	s.Generate = func(n int) run.Plan {
		cfg.Seed = uint64(n)
		return run.Plan{Config: cfg}
	}
	s.Ended = func(r Run) { runs = append(runs, r) }
	next := func() (*campaign.Job, error) {
		if len(runs) == 3 {
			return nil, nil
		}
		return s.Next()
	}
	synctest.Test(t, func(t *testing.T) {
		if err := s.Campaign.Run(t.Context(), next); err != nil {
			t.Fatal(err)
		}
	})
	return runs, out.String()
}

func TestAFrequentFailureEndsHalfOfTheRuns(t *testing.T) {
	runs, printed := searchCrashes(t, nil)
	for i, want := range []bool{true, false, true} {
		if r := runs[i]; (!r.EndedBy.IsZero()) != want || r.Row.Outcome != failure.Invalid {
			t.Errorf("run %d is %v and was ended by %q", i+1, r.Row.Outcome, r.EndedBy)
		}
	}
	if strings.Count(printed, "failing node crashed") != 1 {
		t.Errorf("got %q, want the failure once", printed)
	}
}

func TestAKnownIssueEndsNoRun(t *testing.T) {
	issues := knownFailure(t, "node crashed")
	runs, _ := searchCrashes(t, issues)
	for _, r := range runs {
		if !r.EndedBy.IsZero() {
			t.Errorf("a run was ended by %q", r.EndedBy)
		}
	}
	if seen := issues.Tally()[0].Seen; seen != len(runs) {
		t.Errorf("the issue was counted %d times in %d runs", seen, len(runs))
	}
}

func TestAFailureEndsOnlyOneRunInVain(t *testing.T) {
	s := Search{Ended: func(Run) {}}
	s.recordRun(Run{Result: run.Result{EndedBy: cause.ParseID("stale read"),
		Report: &runreport.Report{}}})
	p := invalidRun("linearizability", "stale read").Checked.Problems[0]
	if s.endsEarlyFor(1).Has(&p) {
		t.Errorf("the next run ends for %+v", p)
	}
}
