package runreport

import (
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
)

func TestARedirectedWriteIsNamedAndNotWaivedAway(t *testing.T) {
	r := reportOf(check.Finding{Class: "stale read", Ops: []int64{0}}, nil,
		history.Op{Type: history.Invoke, F: "write", Key: "k", Value: []byte("1"), Node: "n2"},
		history.Op{Type: history.Ok, F: "write", Key: "k", Node: "n2", ServedBy: "n1", Time: time.Second,
			Redirects: []history.Redirect{{From: "n2", To: "n1", Error: "MOVED"}}})
	r.KeptReads = "sequential"
	got := r.evidenceOf(r.findings()[0]).Operations
	want := "0.000 s to 1.000 s, process 0 on n2, key k: write 1; n2 redirected it (MOVED), and " +
		"it was sent again to n1; served by n1"
	if len(got) != 1 || got[0] != want {
		t.Errorf("got %q, want %q", got, want)
	}
	advice := r.advice()
	if strings.Contains(advice, "--reads") || !strings.Contains(advice, "redirect") {
		t.Errorf("got the advice %q", advice)
	}
}

func TestTheSimplestFindingComesFirstAndAdviceLast(t *testing.T) {
	r := build(sample{Verdict: check.Invalid, KeptReads: "eventual", Results: []check.Result{
		{Checker: "a", Validity: check.Invalid, Findings: []check.Finding{
			{Class: "G-single-realtime", Text: "Long.", Ops: []int64{1, 2, 3, 4}}}},
		{Checker: "b", Validity: check.Invalid, Findings: []check.Finding{
			{Class: "stale read", Text: "Longer.", Ops: []int64{1, 2, 3, 4, 5}},
			{Class: "stale read", Text: "Short.", Ops: []int64{1, 2}}}},
	}})
	var out strings.Builder
	if err := r.WriteText(&out, Options{}); err != nil {
		t.Fatal(err)
	}
	rest := out.String()
	for _, part := range []string{"Stale read. Short.", "Long.", "Longer.",
		"verdict", "--reads"} {
		var found bool
		if _, rest, found = strings.Cut(rest, part); !found {
			t.Fatalf("%q is missing or out of order in\n%s", part, &out)
		}
	}
}

func TestAWaitThatTimedOutIsReportedInAValidRun(t *testing.T) {
	r := build(sample{Verdict: check.Valid, History: &history.History{Complete: true,
		Ops: history.List(
			history.Op{Process: history.Observer, Type: history.Info, F: "gave_up", Time: 30 * time.Second,
				Value: []byte(`{"what":"n3 to answer","length_ns":10000000000}`)})}})
	var text, page, bug strings.Builder
	for _, err := range []error{r.WriteText(&text, Options{Brief: true}), r.WriteHTML(&page),
		r.WriteMarkdown(&bug)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, out := range []string{text.String(), page.String(), bug.String()} {
		if !strings.Contains(out, "gave up after 10 s of waiting for n3 to answer") {
			t.Errorf("the wait is missing in\n%s", out)
		}
	}
}
