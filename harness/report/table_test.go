package report

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/check"
)

func TestTableAlignsNumbersAndSharesRemarks(t *testing.T) {
	table := Table{Head: []string{"run", "ops", "link", "why"}, Below: true, Rows: [][]string{
		{"first", "7", "", "no time | left"}, {"second", "1200", "", "no time | left"},
		{"third", "30", "", ""},
	}}
	for what, c := range map[string][2]string{
		"text": {table.Text(), "run      ops\n" +
			"first      7\n" +
			"second  1200\n" +
			"         no time | left\n" +
			"third     30\n"},
		"Markdown": {table.Markdown(), "| run | ops | why |\n|---|--:|---|\n" +
			"| first | 7 | no time \\| left |\n| second | 1200 | no time \\| left |\n| third | 30 |  |\n"},
	} {
		if d := cmp.Diff(c[0], c[1]); d != "" {
			t.Errorf("%s (-got +want)\n%s", what, d)
		}
	}
}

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
