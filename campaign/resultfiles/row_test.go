package resultfiles

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/campaign/knownissue"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/runtest"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// knownCrash returns a run with a crash that is a known issue, and with another result.
func knownCrash(t *testing.T, other check.Result) (run.Result, knownissue.Issues) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "known.yaml")
	text := "known: [{name: a, failure: node crashed, until: 2999-01-01}]"
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	issues, err := knownissue.Read(path, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return runtest.Result(run.Request{Known: issues}, &runreport.Report{Verdict: check.Invalid,
		Properties: []check.Result{other,
			{Checker: "a", Validity: check.Invalid, Findings: []check.Finding{{Class: "node died"}}}},
	}), issues
}

func TestASearchGetsNoVerdictFromARunThatAKnownIssueHasBlocked(t *testing.T) {
	for _, c := range []struct {
		inSearch bool
		other    check.Result
		want     failure.Outcome
	}{
		{true, check.Result{Validity: check.Unknown, BlockedBy: "outage"}, failure.Unknown},
		{true, check.Result{Validity: check.Valid}, failure.Known},
		{false, check.Result{Validity: check.Unknown, BlockedBy: "outage"}, failure.Known},
	} {
		res, issues := knownCrash(t, c.other)
		row := night.Run{Search: c.inSearch}
		FillRow(&row, res, "", issues)
		if row.Outcome != c.want || len(row.Known) != 1 {
			t.Errorf("%+v: got %v with the issues %q", c, row.Outcome, row.Known)
		}
	}
}

func TestAKnownIssueExemptsNoErrorOfRaftcheck(t *testing.T) {
	res, issues := knownCrash(t, check.Result{Validity: check.Valid})
	res.Failure = errors.New("no logs")
	var row night.Run
	FillRow(&row, res, "", issues)
	if row.Outcome != failure.Failed || !cmp.Equal(row.Why, []string{"no logs"}) {
		t.Errorf("got %v, because of %q", row.Outcome, row.Why)
	}
}

func TestASavedRowFollowsTheKnownIssuesOfToday(t *testing.T) {
	res, issues := knownCrash(t, check.Result{Validity: check.Valid})
	res.Report.Failures = res.Checked.List()
	raw, err := json.Marshal(res.Report)
	if err != nil {
		t.Fatal(err)
	}
	var row night.Run
	FillRow(&row, res, "", issues)
	first := row
	for _, today := range []knownissue.Issues{nil, issues} {
		var saved runreport.Report
		if err := json.Unmarshal(raw, &saved); err != nil {
			t.Fatal(err)
		}
		RefillRow(&row, &saved, today)
		isNew := row.Outcome == failure.Invalid && row.Problems[0].Known == ""
		if isNew != (today == nil) {
			t.Errorf("with %d issues, got %v and %+v", len(today), row.Outcome, row.Problems)
		}
	}
	if row.Outcome != first.Outcome || !cmp.Equal(row.Known, first.Known) {
		t.Errorf("got %v as %q, want %v as %q", row.Outcome, row.Known, first.Outcome, first.Known)
	}
}
