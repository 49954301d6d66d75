package runreport

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
)

// runStart returns when the runs of these tests began.
func runStart() time.Time { return time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC) }

// logged is a line of a node, and the second of the run in which it was received.
type logged struct {
	node   string
	second float64
	text   string
}

// logFiles returns a run directory with the lines and their times.
func logFiles(lines ...logged) fstest.MapFS {
	dir := fstest.MapFS{}
	for _, l := range lines {
		log, times := "nodes/"+l.node+".log", "nodes/"+l.node+".times"
		if dir[log] == nil {
			dir[log], dir[times] = &fstest.MapFile{}, &fstest.MapFile{}
		}
		at := runStart().Add(time.Duration(l.second * float64(time.Second)))
		dir[times].Data = fmt.Appendf(dir[times].Data, "%d %d\n", len(dir[log].Data), at.UnixMicro())
		dir[log].Data = append(dir[log].Data, l.text+"\n"...)
	}
	return dir
}

// reportOf returns the report of a run of two nodes with one finding.
func reportOf(f check.Finding, dir fstest.MapFS, ops ...history.Op) *Report {
	return build(sample{
		History: &history.History{Complete: true, Ops: history.List(ops...),
			Header: history.Header{Started: runStart(), Nodes: []string{"n1", "n2"}}},
		Verdict: check.Invalid, Dir: dir,
		Results: []check.Result{{Checker: "c", Validity: check.Invalid, Findings: []check.Finding{f}}},
	})
}

func mergedText(r *Report, most int) (all []string) {
	for _, l := range r.mergedLog.Lines(most) {
		all = append(all, strings.Join(strings.Fields(l.String()), " "))
	}
	return all
}

func TestLogsAreMergedByTheTimeOfReceipt(t *testing.T) {
	lines := []logged{{"n1", 1, "tick 1"}, {"n2", 2, "before the window"},
		{"n1", 8.5, "2020-01-01T00:00:00Z a wrong clock"}, {"n2", 9.5, "\x1b[31mdial failed\x1b[0m\r"}}
	for i := range 5 {
		lines = append(lines, logged{"n1", 9 + float64(i)/4, fmt.Sprint("tick ", i+2)})
	}
	fault := history.Op{Process: history.Nemesis, Type: history.Info, F: "pause",
		Time:  9200 * time.Millisecond,
		Value: []byte(`{"step":1,"action":"inject","outcome":"installed","nodes":["n2"]}`)}
	r := reportOf(check.Finding{Class: "stale read", Time: 10 * time.Second},
		logFiles(append(lines, logged{"n2", 11, "after the window"})...), fault)
	want := []string{"8.500 n1 a wrong clock", "9.000 n1 tick 2", "9.200 -- fault begins: pause on n2",
		"9.500 n2 dial failed", "10.000 n1 tick 6 (3 similar lines omitted before this one)"}
	if diff := cmp.Diff(mergedText(r, 10), want); diff != "" {
		t.Errorf("all lines (-got +want):\n%s", diff)
	}
	if diff := cmp.Diff(mergedText(r, 1), want[3:4]); diff != "" {
		t.Errorf("a new warning comes first (-got +want):\n%s", diff)
	}
}

func TestACrashWithoutATimeShowsItsStackTrace(t *testing.T) {
	lines := []logged{{"n1", 20, "panic: boom"}, {"n1", 20, "main.apply()"}}
	for i := range 200 {
		lines = append(lines, logged{"n2", 20, "error " + strings.Repeat("x", i)})
	}
	r := reportOf(check.Finding{Class: "node panicked", Node: "n1",
		Log: &check.LogQuote{Number: 1, Line: "panic: boom"}}, logFiles(lines...))
	want := []string{"20.000 n1 panic: boom", "20.000 n1 main.apply()"}
	if diff := cmp.Diff(mergedText(r, 2), want); diff != "" {
		t.Errorf("lines (-got +want):\n%s", diff)
	}
}

func TestOldRunsShowTheTimesThatTheyHave(t *testing.T) {
	r := reportOf(check.Finding{Class: "unavailable", Time: 3 * time.Second, Until: 5 * time.Second},
		fstest.MapFS{
			"nodes/n1.log": {Data: []byte(strings.Repeat("x", 2<<20) + "\n2026-01-01T00:00:03Z elected\n")},
			"nodes/n2.log": {Data: []byte("early\nlate\n")},
			"usage.jsonl":  {Data: []byte(`{"time_ns":4000000000,"node":"n2","memory_bytes":1,"log_bytes":6}`)},
		})
	if diff := cmp.Diff(mergedText(r, 9), []string{"3.000 n1 elected", "4.000 n2 late"}); diff != "" {
		t.Errorf("lines (-got +want):\n%s", diff)
	}
	if got := r.mergedLog.Caption(9); !strings.Contains(got, "estimates") {
		t.Errorf("the caption %q does not say that the times are estimates", got)
	}
}

func TestABugReportIsShortAndKeepsTextInCodeBlocks(t *testing.T) {
	var lines []logged
	for i := range 1000 {
		lines = append(lines, logged{"n1", 9, "``` @all <img> " + strings.Repeat("x", i)})
	}
	r := reportOf(check.Finding{Class: "stale read", Node: "`@k", Time: 10 * time.Second,
		Text: strings.Repeat("# Title\n", 100)}, logFiles(lines...))
	var out strings.Builder
	if err := r.WriteMarkdown(&out); err != nil {
		t.Fatal(err)
	}
	if n := strings.Count(out.String(), "\n"); n > maxMarkdownLines || n < maxMarkdownLines-3 {
		t.Errorf("got %d lines, want about %d", n, maxMarkdownLines)
	}
	for _, want := range []string{"# INVALID: `Stale read on '@k. # Title`\n", "\n````text\n"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the report lacks %q:\n%.1000s", want, &out)
		}
	}
}

func TestABugReportHasLogsHoweverManyStepsItHas(t *testing.T) {
	r := reportOf(check.Finding{Class: "stale read", Text: "a", Time: 10 * time.Second},
		logFiles(logged{"n1", 9, "dial failed"}))
	for len(r.Steps) < 2*maxMarkdownLines {
		r.Steps = append(r.Steps, "curl")
		var out strings.Builder
		if err := r.WriteMarkdown(&out); err != nil || !strings.Contains(out.String(), "dial failed") {
			t.Fatalf("%d steps: got the error %v and the report:\n%s", len(r.Steps), err, &out)
		}
	}
}

func TestLinesWithANumberOfTheFindingAreNotFolded(t *testing.T) {
	var lines []logged
	for i := range 900 {
		lines = append(lines, logged{"n1", 1 + float64(i)/100, fmt.Sprint("apply index=", 2000+i)})
	}
	r := reportOf(check.Finding{Class: "stale read", Time: 10 * time.Second,
		Text: "At 9.2755 s it had index 2750."}, logFiles(lines...))
	if diff := cmp.Diff(mergedText(r, 1), []string{"8.500 n1 apply index=2750"}); diff != "" {
		t.Errorf("lines (-got +want):\n%s", diff)
	}
}
