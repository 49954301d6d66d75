package runreport

import (
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

func TestEachGroupHasItsOwnLeadersAndOutages(t *testing.T) {
	h := &history.History{Header: history.Header{Nodes: []string{"n1", "n2"}, Sharded: true,
		Groups: history.Groups{{Name: "a"}, {Name: "b", Members: []string{"n2"}}}}}
	for group, node := range map[string]string{"a": "n1", "b": "n2"} {
		h.Ops.Append(history.Op{Process: history.Observer, Type: history.Info, F: "status", Node: node,
			Group: group, Value: []byte(`{"role":"leader","term":1}`)})
	}
	for at := time.Second; at <= 6*time.Second; at += time.Second {
		for group, outcome := range map[string]history.Type{"a": history.Ok, "b": history.Fail} {
			for _, typ := range []history.Type{history.Invoke, outcome} {
				h.Ops.Append(history.Op{Type: typ, F: "read", Key: group, Group: group, Time: at})
			}
		}
	}
	r := build(sample{History: h})
	var lanes []string
	for _, l := range r.nodeLanes {
		lanes = append(lanes, l.Kind+":"+l.Node+strings.Repeat(" leads", len(l.Leaderships)))
	}
	const want = ":n1, :n2, group a:n1 leads, :n2, group b:n2 leads"
	if got := strings.Join(lanes, ", "); got != want || r.Tested.Counts[Elections] != 0 {
		t.Errorf("got the lanes %q and %v, want %q and no election", got, r.Tested.Counts, want)
	}
	if got := r.Figures.longestOutage(); !strings.Contains(got, "in group b") {
		t.Errorf("the longest outage is %q, want the outage of group b", got)
	}
}
