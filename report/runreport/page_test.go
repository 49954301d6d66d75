package runreport

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

func TestThePageLeadsWithTheReasonAndTheNextStep(t *testing.T) {
	run := Run{Replay: "replay", Repeat: "test", Recheck: "check"}
	lost := []check.Result{{Validity: check.Invalid,
		Findings: []check.Finding{{Class: "stale read", Text: "It was old.\nEvidence."}}}}
	for name, c := range map[string]struct {
		in   sample
		want pageHeader
	}{
		"a bug": {sample{Verdict: check.Invalid, Results: lost},
			pageHeader{Title: "Stale read", Summary: "It was old.", Command: "replay"}},
		"an imported history": {sample{Verdict: check.Invalid, Results: lost,
			History: &history.History{Header: history.Header{Imported: true}}},
			pageHeader{Title: "Stale read", Summary: "It was old.", Command: "check"}},
		"a shared reason": {
			sample{Results: []check.Result{{Checker: "a", Reason: "cut"}, {Checker: "b", Reason: "cut"}}},
			pageHeader{Title: "No verdict", Summary: "A, b: cut", Command: "test"}},
		"a harness failure": {sample{Failure: "no engine\n  one\n  two"},
			pageHeader{Title: "raftcheck could not finish the run", Summary: "Error: no engine",
				Details: []paragraph{{"one\ntwo", true}}, Command: "test"}},
	} {
		c.in.Run = run
		p := newPage(build(c.in))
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
	p := newPage(build(sample{History: &history.History{Ops: history.List(ops...)},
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
	r := &Report{Leaders: []timeline.Reign{{Node: "n1"}}, primaries: []timeline.Reign{{Node: "n2"}}}
	lanes := nodeLanes(r,
		timeline.New(&history.History{Header: history.Header{Nodes: []string{"n1", "n2"}}}))
	if got := lanes[0].Leaderships[0].Text + ", " +
		lanes[1].Leaderships[0].Text; got != "leader, primary" {
		t.Errorf("got %q, want a leader and a primary", got)
	}
}

// brokenBy returns the input of a run of a minute with these findings. Client 0 makes an operation
// every second; operation n has the index 2n, and takes 100 ms.
func brokenBy(found ...check.Finding) sample {
	in := sample{Verdict: check.Invalid, History: &history.History{}}
	for n := range int64(60) {
		at := time.Duration(n) * time.Second
		in.History.Ops.Append(history.Op{Index: 2 * n, Type: history.Invoke, F: "read", Time: at},
			history.Op{Index: 2*n + 1, Type: history.Ok, F: "read", Time: at + 100*time.Millisecond})
	}
	for i, f := range found {
		in.Results = append(in.Results, check.Result{Checker: fmt.Sprint("checker ", i),
			Validity: check.Invalid, Findings: []check.Finding{f}})
	}
	return in
}

func TestAViolationIsMarkedWhenItHappened(t *testing.T) {
	for seed := range uint64(20) {
		rng := rand.New(rand.NewPCG(seed, 0))
		first, n, last := rng.Int64N(20), 20+rng.Int64N(20), 41+rng.Int64N(19)
		at, response := time.Duration(n)*time.Second, 100*time.Millisecond
		ops, wrong := []int64{2 * first, 2 * n, 2 * last}, &check.WrongResult{Op: 2 * n}
		for kind, c := range map[string]struct {
			found check.Finding
			want  []time.Duration
		}{
			"a wrong result": {check.Finding{Ops: ops, Time: at, Wrong: wrong},
				[]time.Duration{at + response}},
			"a wrong result that a later operation reveals": {
				check.Finding{Ops: ops, Time: time.Duration(last) * time.Second, Wrong: wrong},
				[]time.Duration{at + response}},
			"operations with a time":    {check.Finding{Ops: ops, Time: at}, []time.Duration{at}},
			"operations without a time": {check.Finding{Ops: ops[:2]}, []time.Duration{at + response}},
			"an outage": {check.Finding{Class: "unavailable", Ops: ops[1:], Time: at, Until: time.Minute,
				Outage: &check.Outage{}}, []time.Duration{at}},
			"an exit": {check.Finding{Class: "node died", Ops: []int64{999}, Time: at, Exit: &check.Exit{}},
				[]time.Duration{at}},
			"an event at the start": {check.Finding{Time: time.Millisecond},
				[]time.Duration{time.Millisecond}},
			"an event without a time": {check.Finding{Ops: []int64{999}}, nil},
		} {
			var got []time.Duration
			for _, mark := range newPage(build(brokenBy(c.found))).ViolationTimes {
				got = append(got, time.Duration(mark)*time.Microsecond)
			}
			if !cmp.Equal(got, c.want) {
				t.Errorf("seed %d: %s is marked at %v, want %v", seed, kind, got, c.want)
			}
		}
	}
}

func TestTheWrongResultOfASecondFailureIsMarked(t *testing.T) {
	var page strings.Builder
	err := build(brokenBy(check.Finding{Class: "node died", Time: time.Second, Exit: &check.Exit{}},
		check.Finding{Class: "stale read", Ops: []int64{20, 60}, Time: 30 * time.Second,
			Wrong: &check.WrongResult{Op: 60, Expected: "7"}})).WriteHTML(&page)
	_, card, _ := strings.Cut(page.String(), "<h3>Stale read")
	if unfolded, _, _ := strings.Cut(card, "<details>"); err != nil ||
		!strings.Contains(unfolded, "expected 7") {
		t.Errorf("got the error %v, and no expected result in\n%s", err, unfolded)
	}
}

func TestAnOutageOfTheClusterIsDrawnOnce(t *testing.T) {
	outage := func(scope, key string, from, to time.Duration, functions ...string) check.Finding {
		from, to = from*time.Second, to*time.Second
		return check.Finding{Class: "unavailable", Key: key, Time: from, Until: to, Outage: &check.Outage{
			Scope: scope, Functions: functions, From: from, To: to, Limit: 2 * time.Second}}
	}
	total, writes := outage("cluster", "", 10, 20), outage("cluster", "", 10, 20, "write")
	inGroup := total
	inGroup.Group = "g1"
	for name, c := range map[string]struct {
		cluster, key check.Finding
		want         int
	}{
		"the same time":          {total, outage("key", "k", 10, 20), 1},
		"a little longer":        {total, outage("key", "k", 11, 21), 1},
		"the same functions":     {writes, outage("key", "k", 10, 20, "write"), 1},
		"much longer":            {total, outage("key", "k", 10, 30), 2},
		"much earlier":           {total, outage("key", "k", 2, 20), 2},
		"more functions":         {writes, outage("key", "k", 10, 20), 2},
		"another function":       {writes, outage("key", "k", 10, 20, "read"), 2},
		"only one of the groups": {inGroup, outage("key", "k", 10, 20), 2},
	} {
		p := newPage(build(brokenBy(c.cluster, c.key)))
		bars, marks := len(slices.Concat(p.Outages.Rows...)), len(p.ViolationTimes)
		if bars != c.want || marks != c.want {
			t.Errorf("%s: got %d bars and %d marks, want %d", name, bars, marks, c.want)
		}
	}
}
