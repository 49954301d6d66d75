package knownissue

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/triage/failure"
)

func TestAKnownIssueNamesItsPromiseByAnyOfItsNames(t *testing.T) {
	row := check.Result{Checker: "trace-logs", Term: "log matching",
		Property: "the same entry has the same past in all logs"}
	for property, want := range map[string]bool{"": true, row.Checker: true, row.Term: true,
		row.Property: true, "leader completeness": false} {
		if got := (&issue{Promise: property}).matchesPromise(row); got != want {
			t.Errorf("an issue about %q: got %v, want %v", property, got, want)
		}
	}
}

// TestKnownFailureCoversAllItsFindings has a failure with findings of several checkers, and with
// effects that are failures of their own in other runs.
func TestKnownFailureCoversAllItsFindings(t *testing.T) {
	run := func(classes ...string) *runreport.Report {
		r := &runreport.Report{Verdict: check.Invalid,
			Properties: []check.Result{{Validity: check.Valid}}}
		for _, class := range classes {
			r.Properties = append(r.Properties, check.Result{Checker: "checker of " + class,
				Validity: check.Invalid, Findings: []check.Finding{{Class: class}}})
		}
		return r
	}
	for _, c := range []struct {
		failure string
		classes []string
		want    failure.Outcome
	}{
		{"stale read", []string{"stale read", "version went back", "out of order"}, failure.Known},
		{"stale read", []string{"stale read", "lost write"}, failure.Invalid},
		{"stale read", []string{"stale read", "node panicked"}, failure.Invalid},
		{"stale read", []string{"lost write"}, failure.Invalid},
		{"lost update", []string{"conflicting cas", "stale read"}, failure.Known},
		{"node crashed", []string{"node panicked", "never"}, failure.Known},
		{"node crashed", []string{"node panicked", "stale read"}, failure.Invalid},
	} {
		known := issueFor(c.failure, "")
		if got, _, _ := known.matchAndCount(evidenceOf(run(c.classes...))); got != c.want {
			t.Errorf("%s, %q: the run is %s, want %s", c.failure, c.classes, got, c.want)
		}
	}
}

func TestThePromiseOfAnIssueHasEitherKey(t *testing.T) {
	for keys, valid := range map[string]bool{"promise: a": true, "property: a": true,
		"promise: a, property: b": false} {
		path := filepath.Join(t.TempDir(), "known.yaml")
		text := "known: [{name: x, failure: f, until: 2999-01-01, " + keys + "}]"
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		if k, err := Read(path, time.Now()); (err == nil) != valid || valid && k[0].Promise != "a" {
			t.Errorf("%s: got %v and %v", keys, k, err)
		}
	}
}

// issueFor returns one issue with the keys "failure" and "finding".
func issueFor(failure, finding string) Issues {
	return Issues{{Name: "#1", failure: cause.ParseID(failure), finding: cause.ParseID(finding)}}
}
