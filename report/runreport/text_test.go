package runreport

import (
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
)

func TestTableOfPromisesLeavesOutQuotedLogs(t *testing.T) {
	for reason, want := range map[string]string{
		"n1 died. No fault was in force. Its log:\n  a. B\n  c": "n1 died. No fault was in force.",
		"n1 died. Cause: unknown.":                              "n1 died. Cause: unknown.",
	} {
		var out strings.Builder
		r := &Report{Properties: []check.Result{{Validity: check.Invalid, Reason: reason}}}
		if err := r.WriteText(&out, Options{}); err != nil {
			t.Fatal(err)
		}
		if got := out.String(); !strings.Contains(got, want+"\n") {
			t.Errorf("no row ends with %q:\n%s", want, got)
		}
	}
}

func TestAShortFailureIsNotDrawnLikeASuccess(t *testing.T) {
	a := &axis{to: 10, columns: 10}
	for length, want := range []string{"x", "xx", "[x]"} {
		if got := a.callBar(Call{Outcome: history.Fail, To: time.Duration(length)}); got != want {
			t.Errorf("a failure of %d columns: got %q, want %q", length+1, got, want)
		}
	}
}
