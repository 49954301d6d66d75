package knownissue

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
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
	run := func(classes ...string) failure.Run {
		results := []check.Result{{Validity: check.Valid}}
		for _, class := range classes {
			results = append(results, check.Result{Checker: "checker of " + class,
				Validity: check.Invalid, Findings: []check.Finding{{Class: class}}})
		}
		return failure.NewRun(check.Invalid, results, nil, "")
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
		if got := known.Apply(run(c.classes...)).Outcome; got != c.want {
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

func TestAStaleReadMayBeAKnownLoss(t *testing.T) {
	results := []check.Result{{Checker: "linearizability", Validity: check.Invalid,
		Findings: []check.Finding{{Class: "stale read"}}}}
	for name, want := range map[string]bool{"lost update": true, "node crashed": false} {
		k := issueFor(name, "")
		soFar := k.Apply(failure.NewRun(check.Invalid, results, nil, ""))
		if got := k.MayExplain(&soFar, &soFar.Problems[0]); got != want {
			t.Errorf("a known %s may explain a stale read: got %t", name, got)
		}
	}
}

func TestEntriesWithOneNameAreCountedApart(t *testing.T) {
	k := append(issueFor("node crashed", ""), issueFor("stale read", "")...)
	k.Count(k.Apply(stored(t, finding("stale read", "n1", "old")).Evidence))
	if got := k.Tally(); got[0].Seen != 0 || got[1].Seen != 1 || got[0].Possible != 1 {
		t.Errorf("got %+v, want only the second entry to be seen", got)
	}
}
