package suitereport

import (
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

func countedRow(system string, outcome failure.Outcome, counts map[string]int) night.Run {
	r := night.Run{Name: system, Group: system, System: system, Outcome: outcome}
	if counts != nil {
		r.Tested = &runfacts.Tested{Counts: counts}
	}
	return r
}

func TestANightSaysWhatItTested(t *testing.T) {
	snapshots := func(system string, outcome failure.Outcome, n int) night.Run {
		return countedRow(system, outcome, map[string]int{"ok": 5, "snapshots": n})
	}
	valid := failure.Valid
	none, one, old := snapshots("a", valid, 0), snapshots("a", valid, 1), countedRow("a", valid, nil)
	blind := countedRow("a", valid, map[string]int{"power_failures": 1, "lossy_power_failures": 0})
	blind.Tested.Reads, blind.Tested.Waived = "eventual", []string{"conduct"}
	for _, c := range []struct {
		name      string
		runs      []night.Run
		want, not string
	}{
		{"counts add up", []night.Run{none, one},
			"10 successful operations checked, 1 snapshot received", "never happened"},
		{"never", []night.Run{none}, "no node ever received a snapshot; conf", "whether a node"},
		{"unseen is not never", []night.Run{blind}, "events.patterns.installing", "no node ever"},
		{"harmless power failures", []night.Run{blind}, "writes below node.data", "was injected"},
		{"old rows claim nothing", []night.Run{old}, "1 valid", "happened"},
		{"old rows limit a claim", []night.Run{old, none}, "a snapshot (counted in 1 of 2 runs)",
			"waive"},
		{"unknown runs prove nothing", []night.Run{none, snapshots("a", failure.Unknown, 1)},
			"5 successful operations checked (counted in 1 of 2 runs)", "1 snapshot"},
		{"systems are apart", []night.Run{one, snapshots("b", valid, 0)}, "b: no node ever", "a, b: no "},
		{"weaker reads", []night.Run{blind, one}, "reads: eventual (in 1 of 2 runs)", "consistency"},
		{"waivers", []night.Run{blind}, "conduct]", " runs)"},
	} {
		made := &Suite{Schema: Schema, Results: night.Results{Runs: c.runs}}
		s, err := ReadSuite(strings.NewReader(written(t, made.WriteJSON)))
		if err != nil {
			t.Fatal(err)
		}
		for _, got := range []string{written(t, s.WriteMarkdown), written(t, s.WriteHTML)} {
			if _, body, ok := strings.Cut(got, "<body>"); ok {
				got = body
			}
			if !strings.Contains(got, c.want) || strings.Contains(got, c.not) {
				t.Errorf("%s: got\n%s\nwant %q and not %q", c.name, got, c.want, c.not)
			}
		}
	}
}

func TestAdviceFitsTheSettings(t *testing.T) {
	const noDisk = "the system file lacks node.data"
	for _, c := range []struct {
		name      string
		faults    map[string]string
		search    bool
		want, not string
	}{
		{"not enabled", map[string]string{"pause": ""}, true, "add disk-power to the faults", "budget"},
		{"unsupported", map[string]string{"disk-power": noDisk, "disk-torn": noDisk}, true, noDisk,
			"budget"},
		{"too few runs", map[string]string{"disk-power": ""}, true, "1 run: raise the budget",
			"add disk"},
		{"too short runs", map[string]string{"disk-torn": ""}, false, "raise time_limit", "budget"},
		{"kill is there", map[string]string{"kill": ""}, false, "compact its log sooner", "add kill"},
		{"an earlier release", nil, true, "needs the fault disk-power", "add "},
	} {
		r := countedRow("a", failure.Valid, map[string]int{"lossy_power_failures": 0, "snapshots": 0})
		r.Search = c.search
		s, err := Merge([]*Suite{{Results: night.Results{Shard: "1/2", Runs: []night.Run{r}}},
			{Results: night.Results{Shard: "2/2"}, Faults: night.Faults{"a": c.faults}}})
		if err != nil {
			t.Fatal(err)
		}
		got := factLines(s.testedFacts(failure.Valid, false)...)
		if !strings.Contains(got, c.want) || strings.Contains(got, c.not) {
			t.Errorf("%s: got%s\nwant %q and not %q", c.name, got, c.want, c.not)
		}
	}
}

func TestARedNightSaysWhatItCheckedButRulesOutNothing(t *testing.T) {
	s := searchNights(t, "v1 20*ok stale_read")
	s.Runs[0].Tested = &runfacts.Tested{Service: runfacts.Service{Worked: 4, Checked: 1}}
	got := written(t, s.WriteText)
	if !strings.Contains(got, "checked for 25 % of the time") || strings.Contains(got, labelRuledOut) {
		t.Errorf("got\n%s", got)
	}
}

func TestAMissedOrUndecidedControlMakesANightUnknown(t *testing.T) {
	began := time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)
	const passed, skipped = `errors="0" skipped="0"`, `errors="0" skipped="1"`
	for _, c := range []struct {
		result      night.ControlResult
		accepted    bool
		verdict     failure.Outcome
		text, junit string
	}{
		{night.ControlNoticed, false, failure.Valid, "controls noticed   crash (2026-03-01)", passed},
		{night.ControlAllowed, false, failure.Valid, "control crash is allowed: <why>", skipped},
		{night.ControlNotPossible, false, failure.Valid, "be seen  control crash", skipped},
		{night.ControlUndecided, false, failure.Unknown, "is undecided on a: <why>", `errors="1"`},
		{night.ControlUndecided, true, failure.Valid, "control crash is undecided", skipped},
		{night.ControlMissed, true, failure.Valid, "crash is missed and accepted: <why>", skipped},
		{night.ControlMissed, false, failure.Unknown,
			"<why>\n          To accept the miss, set controls: {accept: [crash]}", `errors="1"`},
	} {
		runs := []night.Run{countedRow("a", failure.Valid, nil)}
		controls := []night.Control{{System: "a", Name: "crash", Result: c.result, Accepted: c.accepted,
			Text: "<why>", Advice: "edit", Link: "c", Ran: began.Add(-time.Hour)}}
		s, err := Merge([]*Suite{{Results: night.Results{Shard: "2/2", Began: began, Runs: runs}},
			{Results: night.Results{Shard: "1/2", Began: began, Runs: runs, Controls: controls}}})
		if err != nil {
			t.Fatal(err)
		}
		if got := s.Judge(); got != c.verdict || len(s.listedFailures()) > 0 {
			t.Errorf("%s: got %v with failures %v, want %v with none", c.result, got, s.listedFailures(),
				c.verdict)
		}
		junit := written(t, s.WriteJUnit)
		for want, got := range map[string]string{c.text: written(t, s.WriteText), c.junit: junit,
			`name="a control crash"`: junit, "&lt;why&gt;": written(t, s.WriteHTML)} {
			if !strings.Contains(got, want) {
				t.Errorf("%s: got\n%s\nwant %q", c.result, got, want)
			}
		}
		if got := written(t, s.WriteAnnotations); (got != "") != (c.verdict == failure.Unknown) {
			t.Errorf("%s: got annotations %q, want some only for an unknown night", c.result, got)
		}
	}
}

func TestOnlyItsPlanSuggestsThatAKnownIssueIsFixed(t *testing.T) {
	s := &Suite{Results: night.Results{Known: []night.KnownIssue{{Name: "a", Possible: 2},
		{Name: "b", Possible: 2}},
		Plans: []night.SavedPlan{{Failure: cause.ParseID("stale read"), Known: "a"}}}}
	got := s.AllNotes()
	if len(got) != 2 || !strings.Contains(got[0], "plan decides") || !strings.HasSuffix(got[1], "?") {
		t.Errorf("got %q, want a question only about b", got)
	}
}
