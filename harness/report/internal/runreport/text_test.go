package runreport

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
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
