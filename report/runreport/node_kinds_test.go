package runreport

import (
	"regexp"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/history"
)

func TestReportsGroupNodesByKind(t *testing.T) {
	joins := history.Op{Process: history.Nemesis, Type: history.Info, F: "heal", Time: 1e9,
		Value: []byte(`{"members":["n1","n3"]}`)}
	r := build(sample{History: &history.History{Ops: history.List(joins), Header: history.Header{
		System: "store", Nodes: []string{"n1", "n2"}, Kinds: history.Kinds{
			{Name: "server", Nodes: []string{"n1"}, Votes: true},
			{Name: "<proxy>", Nodes: []string{"n2"}, Serves: true, Needed: 1},
		}}}})
	const nodes = "2 nodes (server: n1; <proxy>: n2)"
	if got, want := r.describeRun(), nodes; !strings.Contains(got, want) {
		t.Errorf("got %q, want it to contain %q", got, want)
	}
	var page strings.Builder
	if err := r.WriteHTML(&page); err != nil {
		t.Fatal(err)
	}
	want := regexp.MustCompile(
		`>server <small>votes<.*"n1".*"n3".*>&lt;proxy&gt; <small>serves clients, 1 needed<.*"n2"`)
	if !want.MatchString(page.String()) {
		t.Errorf("the page does not match %s", want)
	}
}
