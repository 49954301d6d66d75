package runreport

import (
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
)

func briefOf(t *testing.T, r *Report) string {
	t.Helper()
	var out strings.Builder
	if err := r.WriteText(&out, Options{Brief: true}); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestTextsHaveTheHeadlineOnceAndMarkTheWrongOperation(t *testing.T) {
	r := reportOf(check.Finding{Class: "version went back", Node: "n1", Ops: []int64{0},
		Text: "A read returned 1.\nOne step. Same line.", Wrong: &check.WrongResult{Expected: "2"}}, nil,
		history.Op{Type: history.Invoke, F: "read", Key: "k", Node: "n1"},
		history.Op{Type: history.Ok, F: "read", Key: "k", Value: []byte("1"), Time: time.Second})
	var bug strings.Builder
	if err := r.WriteMarkdown(&bug); err != nil {
		t.Fatal(err)
	}
	for _, got := range []string{briefOf(t, r), bug.String()} {
		for _, want := range []string{"Stale read on n1. A read", "returned 1", "One step. Same line.",
			"^ WRONG: expected 2\n"} {
			if strings.Count(got, want) != 1 {
				t.Errorf("want %q once in\n%s", want, got)
			}
		}
	}
}

func TestTheHeadlineShowsTheFirstFailureAndPrefersAWrongOperation(t *testing.T) {
	r := build(sample{Verdict: check.Invalid, Results: []check.Result{
		{Checker: "a", Validity: check.Invalid, Findings: []check.Finding{
			{Class: "first", Text: "Short.", Ops: []int64{1}},
			{Class: "first", Text: "Marked.", Ops: []int64{1, 2}, Wrong: &check.WrongResult{Op: 1}},
			{Class: "second", Text: "Other.", Ops: []int64{1}, Wrong: &check.WrongResult{Op: 1}}}}}})
	if want := "First. Marked."; r.Headline != want {
		t.Errorf("got %q, want %q", r.Headline, want)
	}
}

func TestTheSummaryNamesExemptionsAndWhatWasNotChecked(t *testing.T) {
	got := briefOf(t, build(sample{Verdict: check.Valid, Results: []check.Result{
		{Checker: "availability", Validity: check.Valid, Notes: []string{"a long story"},
			Details: []byte(`{"examples":[{"exemptions":[{"name":"no quorum"}]}]}`)},
		{Checker: "lease", Validity: check.Valid, Notes: []string{"expiry was not checked"}},
		{Checker: "crash-states", Validity: check.Valid, Summary: "3 skipped"}}}))
	for text, want := range map[string]bool{"a long story": false, "[no quorum]": true,
		"expiry was not checked": true, "3 skipped": true} {
		if strings.Contains(got, text) != want {
			t.Errorf("%q: want %v in\n%s", text, want, got)
		}
	}
}
