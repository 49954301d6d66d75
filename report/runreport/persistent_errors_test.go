package runreport

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/goccy/go-yaml"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

// historyWithPartition returns a run of 20 s in which n1 is cut off from 2 s to 5 s, and waits
// for a CPU from 15 s to 18 s.
func historyWithPartition() *history.History {
	h := &history.History{Header: history.Header{Nodes: []string{"n1"},
		Alarms: []byte(`{"ignore":["metrics"]}`)}}
	for i, step := range []string{`"inject","outcome":"installed"`, `"heal","outcome":"healed"`} {
		for _, kind := range []history.Type{history.Invoke, history.Info} {
			h.Ops.Append(history.Op{Process: history.Nemesis, Type: kind, F: "partition",
				Time:  time.Duration(2+3*i) * time.Second,
				Value: []byte(`{"step":1,"nodes":["n1"],"harms":["cuts_links"],"action":` + step + "}")})
		}
	}
	h.Ops.Append(history.Op{Process: history.Observer, Type: history.Info, F: history.Starved,
		Node: "n1", Value: []byte(`{"for_ns":3000000000}`), Time: 18 * time.Second})
	h.Ops.Append(history.Op{Process: history.Observer, Type: history.Info, F: "phase",
		Value: []byte(`"final"`), Time: 20 * time.Second})
	return h
}

func TestPersistentErrors(t *testing.T) {
	const snapshot = `{"level":"ERROR","msg":"take snapshot","error":"no entry @"}`
	for _, c := range []struct {
		name, line string
		seconds    []int
		want       string
	}{
		{"it never stops", snapshot, []int{3, 8, 13, 18}, "3: take snapshot; error: no entry #"},
		{"a plain warning", "[WARN] entry @ is bad", []int{18, 19}, "2: [WARN] entry # is bad"},
		{"a warning on a busy machine", "[WARN] slow", []int{16, 18}, ""},
		{"an error on a busy machine", "[ERROR] bad", []int{16, 18}, "2: [ERROR] bad"},
		{"it preceded the fault", snapshot, []int{1, 8, 13, 18}, ""},
		{"it ends with the fault", snapshot, []int{3, 4, 5}, ""},
		{"it stops soon after the heal", snapshot, []int{4, 5, 6, 7, 8}, ""},
		{"a single late timeout", snapshot, []int{3, 4, 19}, ""},
		{"it is no error", `level=info msg="dial" error=EOF`, []int{18, 19}, ""},
		{"the level has a line of its own", "=ERROR REPORT==== @ ===\ncannot save", []int{18, 19},
			"2: cannot save"},
		{"a peer stays unreachable", "[ERROR] dial failed", []int{6, 8, 14, 19},
			"3: [ERROR] dial failed"},
		{"it is ignored", "ERROR metrics", []int{18, 19}, ""},
	} {
		var log, times []byte
		for _, s := range c.seconds {
			times = fmt.Appendf(times, "%d %d\n", len(log), s*1e6)
			log = fmt.Appendln(log, strings.ReplaceAll(c.line, "@", fmt.Sprint(s)))
		}
		dir := fstest.MapFS{"nodes/n1.log": {Data: log}, "nodes/n1.times": {Data: times}}
		h, r := historyWithPartition(), &Report{Run: Run{Started: time.Unix(0, 0)}}
		var got strings.Builder
		for _, n := range r.persistentErrors(dir, h, timeline.New(h)) {
			fmt.Fprintf(&got, "%d: %s", n.Count, n.Message)
		}
		if got.String() != c.want {
			t.Errorf("%s: got %q, want %q", c.name, &got, c.want)
		}
	}
}

func TestTheOfferedAlarmMatchesItsMessageInOtherRuns(t *testing.T) {
	for _, format := range []string{
		`{"level":"ERROR","msg":"take snapshot","index":%[1]d,"error":"open /data/%[1]d: it's gone"}`,
		`2027-01-02 10:00:%[1]d [ERROR] raft: take snapshot (index=%[1]d): "a\b" é`,
		`level=error err="no entry %[1]d" msg="take snapshot"`,
	} {
		line := fmt.Sprintf(format, 17)
		var file struct{ Alarms sut.Alarms }
		if err := yaml.Unmarshal([]byte(alarmFor(line, cause.Stable(line))), &file); err != nil {
			t.Fatal(err)
		}
		patterns, err := logalarm.New(file.Alarms)
		if err != nil {
			t.Fatal(err)
		}
		if patterns.Find(fmt.Appendf(nil, format, 42)).Pattern == nil ||
			patterns.Find([]byte("ERROR send snapshot")).Pattern != nil {
			t.Errorf("%+v does not match exactly the lines like %s", file.Alarms, line)
		}
	}
}

func TestAnAbsentPeerExplainsOnlyErrorsAboutIt(t *testing.T) {
	const now = 10 * time.Second
	during := func(state timeline.State, from, to time.Duration) map[string][]timeline.Span {
		return map[string][]timeline.Span{"n1": {{To: time.Hour}}, "n2": {{To: time.Hour}},
			"n3": {{State: state, From: from, To: to}}}
	}
	removed, spare := during(timeline.Outside, 1, time.Hour), during(timeline.Outside, 0, time.Hour)
	wasDown := during(timeline.Stopped, 1, now/2)
	for _, c := range []struct {
		states map[string][]timeline.Span
		line   string
		want   time.Duration
	}{
		{removed, "dial tcp 10.0.0.13:7000: connect: connection refused", now},
		{removed, "rejecting vote request since we have a leader", now},
		{removed, "cannot send a snapshot to n3", now},
		{removed, "n1 cannot dial n2", 0},
		{removed, "cannot take a snapshot", 0},
		{spare, "dial tcp 10.0.0.12:7000: i/o timeout", 0},
		{wasDown, "failed to heartbeat to n3", now / 2},
		{wasDown, "n3 has a newer term", now / 2},
		{wasDown, "n2 has a newer term", 0},
		{during(timeline.Slowed, 1, now), "failed to heartbeat to n3", 0},
		{during(timeline.Cut, 2*now, 3*now), "failed to heartbeat to n3", 0},
	} {
		if got := absenceBehind(c.states, "n1", c.line, now); got != c.want {
			t.Errorf("%q with %v: got %v, want %v", c.line, c.states["n3"], got, c.want)
		}
	}
}
