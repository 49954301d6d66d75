package runreport

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

func TestEmptyLogsDoNotShowThatNoNodePanicked(t *testing.T) {
	h := &history.History{Complete: true, Header: history.Header{Nodes: []string{"n1", "n2"}},
		Ops: history.List(history.Op{Type: history.Invoke, F: "write"},
			history.Op{Index: 1, Type: history.Ok, F: "write"})}
	for log, isEmpty := range map[string]bool{"": true, "started\n": false} {
		dir := fstest.MapFS{"nodes/n1.log": {}, "nodes/n2.log": {Data: []byte(log)}}
		v := check.Judge(t.Context(), &check.Input{History: h, Promises: check.PromisesOf(h), Dir: dir},
			[]check.Checker{check.NodeHealth{}})
		r := build(sample{History: h, Verdict: v.Validity, Results: v.Results, Dir: dir})
		property, notes := v.Results[0].Property, strings.Join(serviceNotes(r), " ")
		if strings.Contains(property, "panicked") == isEmpty || r.Tested.UnreadLogs != isEmpty ||
			strings.Contains(notes, "No node printed") != isEmpty || r.Tested.Service.Suspicion != "" {
			t.Errorf("%q: got %q, the notes %q and %+v", log, property, notes, r.Tested)
		}
	}
}

func TestAValidRunOfOwnRequestsSaysThatItSawNoSnapshot(t *testing.T) {
	for _, c := range []struct {
		workload  string
		snapshots int
		want      bool
	}{{api.Workload, 0, true}, {api.Workload, 1, false}, {"mixed", 0, false}} {
		r := &Report{Verdict: check.Valid,
			Tested: &runfacts.Tested{Counts: map[string]int{Restarts: 3, Snapshots: c.snapshots}}}
		r.Run.Workload, r.Run.Nodes = c.workload, []string{"n1", "n2", "n3"}
		if got := strings.Join(serviceNotes(r), " "); strings.Contains(got, "snapshot") != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
