package runreport

import (
	"io"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
)

func TestReportsDescribeARunningCluster(t *testing.T) {
	h := &history.History{Header: history.Header{Nodes: []string{"n1"},
		Attached: &history.Attached{Endpoints: map[string]string{"n1": "db1.example:2379"}}}}
	r := build(sample{History: h, Dir: fstest.MapFS{},
		Results: []check.Result{{Checker: "node-health", Validity: check.NotObservable}}})
	for format, write := range map[string]func(io.Writer) error{
		"HTML": r.WriteHTML, "JSON": r.WriteJSON, "Markdown": r.WriteMarkdown,
		"summary": func(w io.Writer) error { return r.WriteText(w, Options{Brief: true}) },
		"text":    func(w io.Writer) error { return r.WriteText(w, Options{All: true}) },
	} {
		var b strings.Builder
		if err := write(&b); err != nil {
			t.Fatal(err)
		}
		for text, want := range map[string]bool{
			"db1.example:2379": true, "node health": true, "n1.log": false,
		} {
			if got := strings.Contains(b.String(), text); got != want {
				t.Errorf("%s has %q: got %t, want %t", format, text, got, want)
			}
		}
	}
}
