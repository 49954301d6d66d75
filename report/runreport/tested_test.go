package runreport

import (
	"testing"
	"testing/fstest"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

func TestNoSnapshotIsKnownOnlyIfTheLogsWouldTell(t *testing.T) {
	const (
		taken     = `{"seq":1,"ev":"snapshot"}` + "\n"
		installed = `{"seq":2,"ev":"snapshot","detail":"installed"}` + "\n"
		logged    = "a1 starts to restore snapshot [index: 5, term: 1]\n"
	)
	for _, c := range []struct {
		log, own string
		n        int
		known    bool
	}{
		{"ready", "", 0, false},
		{`{"seq":1,"ev":"start"}`, "", 0, false},
		{taken, "", 0, true},
		{taken + `{"seq":1,"ev":"cut"}`, "", 0, false},
		{taken + installed, "", 1, true},
		{logged, "", 1, true},
		{logged + installed, "", 1, true},
		{"raft: entering leader state", "", 0, true},
		{"ready", "got state", 0, true},
		{"got state\ngot state", "got state", 2, true},
	} {
		dir := fstest.MapFS{"nodes/n1.log": {Data: []byte(c.log)}}
		if n, known := countSnapshots(dir, []string{"n1"}, c.own); n != c.n || known != c.known {
			t.Errorf("%q: got %d, %v, want %d, %v", c.log, n, known, c.n, c.known)
		}
	}
}

func TestFaultsCountByTheirEvidence(t *testing.T) {
	var ops []history.Op
	for _, value := range []string{
		`{"outcome":"installed","evidence":{"lost":{"n1":{"bytes":0}}}}`,
		`{"outcome":"installed","evidence":{"struck":{"power":{"lost":{"n1":{"bytes":4}}}}}}`,
		`{"outcome":"installed","evidence":{"lost":7},"members":["n2","n1"]}`,
		`{"outcome":"indeterminate","members":["n2"]}`,
		`{"outcome":"installed","members":["n1"]}`,
		`{"outcome":"healed","members":["n1","n2"]}`,
	} {
		ops = append(ops, history.Op{Process: history.Nemesis, Type: history.Info, Value: []byte(value)})
	}
	h := &history.History{Header: history.Header{Nodes: []string{"n1", "n2"}}}
	h.Ops = history.List(ops...)
	if all, lossy := countPowerFailures(h); all != 2 || lossy != 1 {
		t.Errorf("got %d power failures, %d with a loss, want 2 and 1", all, lossy)
	}
	if got := countMemberChanges(h); got != 2 {
		t.Errorf("got %d changes of members, want 2", got)
	}
}

func TestALeaderThatIsSeenAgainIsNoElection(t *testing.T) {
	for _, reigns := range [][]timeline.Reign{
		{{Node: "n1", Term: 1}, {Node: "n2", Term: 4}, {Node: "n1", Term: 1}, {Node: "n2", Term: 4}},
		{{Node: "n1"}, {Node: "n1"}, {Node: "n2"}},
	} {
		run := timeline.Timeline{Reigns: reigns}
		if got := len(run.Elections(timeline.Interval{To: history.Never})); got != 1 {
			t.Errorf("%v: got %d elections, want 1", reigns, got)
		}
	}
}

func TestOnlyAcknowledgedTransfersCount(t *testing.T) {
	var ops []history.Op
	for _, value := range []string{`{"op":"transfer","type":"invoke"}`, `{"op":"transfer","type":"ok"}`,
		`{"op":"transfer","type":"info"}`, `{"op":"set-members","type":"ok"}`} {
		ops = append(ops,
			history.Op{Process: history.Observer, Type: history.Info, F: "membership", Value: []byte(value)})
	}
	if got := countTransfers(&history.History{Ops: history.List(ops...)}); got != 1 {
		t.Errorf("got %d transfers, want 1", got)
	}
}
