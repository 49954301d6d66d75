package report_test

import (
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/report/runreport"
)

// TestSummaryDoesNotContradictAnOutageFinding has reads that succeed at once while a checker finds
// that no write did.
func TestSummaryDoesNotContradictAnOutageFinding(t *testing.T) {
	h := &history.History{Complete: true, Ops: history.List(
		history.Op{Type: history.Invoke, F: "read"},
		history.Op{Index: 1, Type: history.Ok, F: "read", Time: 68 * time.Millisecond})}
	for class, want := range map[string]bool{"unavailable": false, "stale read": true} {
		var out strings.Builder
		r := build(sample{History: h, Verdict: check.Invalid, Results: []check.Result{
			{Validity: check.Invalid, Findings: []check.Finding{{Class: class}}}}})
		if err := r.WriteText(&out, runreport.Options{Brief: true}); err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(out.String(), "outage"); got != want {
			t.Errorf("%s: the summary has the outage of all operations: %t, want %t\n%s", class, got,
				want, &out)
		}
	}
}
