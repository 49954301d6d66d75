package runreport

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
)

func TestThePageLeadsWithTheReasonAndTheNextStep(t *testing.T) {
	run := Run{Replay: "replay", Repeat: "test", Recheck: "check"}
	lost := []check.Result{{Validity: check.Invalid,
		Findings: []check.Finding{{Class: "stale read", Text: "It was old.\nEvidence."}}}}
	for name, c := range map[string]struct {
		in   Input
		want pageHeader
	}{
		"a bug": {Input{Verdict: check.Invalid, Results: lost},
			pageHeader{Title: "Stale read", Summary: "It was old.", Command: "replay"}},
		"an imported history": {Input{Verdict: check.Invalid, Results: lost,
			History: &history.History{Header: history.Header{Imported: true}}},
			pageHeader{Title: "Stale read", Summary: "It was old.", Command: "check"}},
		"a shared reason": {
			Input{Results: []check.Result{{Checker: "a", Reason: "cut"}, {Checker: "b", Reason: "cut"}}},
			pageHeader{Title: "No verdict", Summary: "A, b: cut", Command: "test"}},
		"a harness failure": {Input{Failure: "no engine\n  one\n  two"},
			pageHeader{Title: "raftcheck could not finish the run", Summary: "Error: no engine",
				Details: []paragraph{{"one\ntwo", true}}, Command: "test"}},
	} {
		c.in.Run = run
		p := newPage(Build(c.in))
		c.want.NextStep = p.Header.NextStep
		if diff := cmp.Diff(p.Header, c.want); diff != "" {
			t.Errorf("%s (-got +want):\n%s", name, diff)
		}
		if len(p.Groups) > 0 && len(p.Groups[0].Problems) != 1 {
			t.Errorf("%s: got %d rows, want 1", name, len(p.Groups[0].Problems))
		}
	}
}

func TestTheQuotedLineIsShownWhateverTheFindingSays(t *testing.T) {
	lines := []logged{{"n2", 1, "started"}}
	for i := range 9 {
		lines = append(lines, logged{"n1", 5 + float64(i)/100, "odd " + strings.Repeat("1", i+1)})
	}
	f := newPage(reportOf(check.Finding{Node: "n1",
		Log: &check.LogQuote{Number: 4, Line: "odd 1111"}}, logFiles(lines...))).Findings[0]
	var got []string
	for _, row := range f.Log.Rows {
		if row.Quoted {
			got = append(got, row.Time)
		}
	}
	if !cmp.Equal(got, []string{"5.030"}) || f.ActiveFaults == "" {
		t.Errorf("got marks at %q and the faults %q, want a mark at 5.030 and faults",
			got, f.ActiveFaults)
	}
}

func TestChartsShadeOutagesAndCutOffBursts(t *testing.T) {
	var ops []history.Op
	add := func(f string, at time.Duration) {
		ops = append(ops, history.Op{Type: history.Invoke, F: f, Time: at},
			history.Op{Type: history.Ok, F: f, Time: at})
	}
	for at := time.Duration(0); at < 10*time.Second; at += time.Second / 10 {
		add("read", at)
		add("write", at)
	}
	for range 199 {
		add("read", 10*time.Second)
	}
	p := newPage(Build(Input{History: &history.History{Ops: history.List(ops...)},
		Results: []check.Result{{Checker: "availability", Validity: check.Valid, Details: []byte(
			`{"examples":[{"access":"writes","gap":{"from_ns":1000000000,"to_ns":3000000000},
			"verdict":"exempt","exemptions":[{"name":"no quorum"}]}]}`)}}}))
	reads, writes := p.Charts.ByAccess[0], p.Charts.ByAccess[1]
	if top := reads.Rate[2].Label; top != "12/s" || reads.Peak != 2000 || writes.Peak != 0 {
		t.Errorf("got the top %s and peaks of %d and %d, want 12/s, 2000 and 0", top, reads.Peak,
			writes.Peak)
	}
	if len(reads.Bands) != 0 || len(writes.Bands) != 1 {
		t.Fatalf("got %d and %d bands, want only a band on the writes", len(reads.Bands),
			len(writes.Bands))
	}
	if b := writes.Bands[0]; b.Text != "exempt: no quorum" || b.X != 100 || b.Width != 200 {
		t.Errorf("got the band %q at %g, %g wide", b.Text, b.X, b.Width)
	}
}

func TestLanesShowPrimariesAndLeadersWithoutTerms(t *testing.T) {
	r := &Report{Leaders: []Leader{{Node: "n1"}}, primaries: []Leader{{Node: "n2"}}}
	lanes := nodeLanes(r,
		timeline.New(&history.History{Header: history.Header{Nodes: []string{"n1", "n2"}}}))
	if got := lanes[0].Leaderships[0].Text + ", " +
		lanes[1].Leaderships[0].Text; got != "leader, primary" {
		t.Errorf("got %q, want a leader and a primary", got)
	}
}
