package run

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/report/runreport"
)

func TestDisksThatHoldNoLogAreNamed(t *testing.T) {
	h := &history.History{Header: history.Header{Nodes: []string{"n1", "n2"}}}
	for range manyWrites {
		h.Ops.Append(history.Op{Type: history.Ok, F: "write"})
	}
	for _, c := range []struct {
		why    string
		n1, n2 *int64
		want   bool
	}{
		{"the nodes saved only their IDs", new(int64(16)), new(int64(16)), true},
		{"one node was down", new(int64(0)), new(int64(1 << 20)), false},
		{"the run did not measure writes", nil, nil, false},
	} {
		r := &runreport.Report{Usage: []runreport.NodeUsage{
			{Node: "n1", Written: c.n1}, {Node: "n2", Written: c.n2}}}
		if got := describeUnsynced(h, r); strings.Contains(got, "node.data") != c.want {
			t.Errorf("%s: got %q", c.why, got)
		}
	}
}
