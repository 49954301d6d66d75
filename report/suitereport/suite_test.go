package suitereport

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// TestASuiteIsNeverGreenerThanItsRuns checks that no format hides a failed run.
func TestASuiteIsNeverGreenerThanItsRuns(t *testing.T) {
	s := &Suite{Schema: Schema, Results: night.Results{File: "<b>.yaml", Began: time.Unix(0, 0),
		Runs: []night.Run{
			{Name: "good", Outcome: failure.Valid},
			{Name: "left out"},
			{Name: "known", Outcome: failure.Known, Known: []string{"#1"}},
			{Name: "broken | <script>alert(1)</script>", Outcome: failure.Invalid,
				Why: []string{"<i>stale"}},
			{Name: "no Docker", Outcome: failure.Failed}, {Name: "open", Outcome: failure.Unknown},
		}}}
	s.Upgrade() // derives the problems
	written := func(write func(io.Writer) error) string { return written(t, write) }
	junit := written(s.WriteJUnit)
	if want := `tests="8" failures="2" errors="4" skipped="1"`; !strings.Contains(junit, want) {
		t.Errorf("junit.xml: want %s in\n%s", want, junit)
	}
	if err := xml.Unmarshal([]byte(junit), new(render.JUnitSuites)); err != nil {
		t.Error(err)
	}
	page := written(s.WriteHTML)
	for _, c := range []struct{ what, text, want string }{
		{"the worst stands first", written(s.WriteMarkdown), "-|\n| INVALID"},
		{"a case that was not run says why", junit, ">it has not run yet, or the suite ended"},
		{"the page's title", page, "<h1>INVALID</h1>"},
		{"the summary", written(s.WriteMarkdown), "1 valid, 1 known, 1 invalid, 1 unknown, 1 failed"},
		{"nothing is markup", page, "&lt;script&gt;"},
		{"a cell stays one", written(s.WriteMarkdown), `broken \| &lt;script>`},
	} {
		if !strings.Contains(c.text, c.want) {
			t.Errorf("%s: want %q in\n%s", c.what, c.want, c.text)
		}
	}
	back, err := ReadSuite(strings.NewReader(written(s.WriteJSON)))
	if err != nil || back.Summary() != s.Summary() {
		t.Errorf("read back: %v, %v, want %s", back, err, s.Summary())
	}
	back.Remember(back) // runs that were not made are remembered too
	if _, err := ReadSuite(strings.NewReader(written(back.WriteJSON))); err != nil {
		t.Errorf("with a night before: %v", err)
	}
}

func written(t *testing.T, write func(io.Writer) error) string {
	t.Helper()
	var b bytes.Buffer
	if err := write(&b); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// TestJUnitNamesLeaveOutTheSeed checks that the names of cases are the same each night.
func TestJUnitNamesLeaveOutTheSeed(t *testing.T) {
	names := func(seeds ...uint64) string {
		s := &Suite{Results: night.Results{Runs: []night.Run{}}}
		for i, seed := range seeds {
			s.Runs = append(s.Runs, night.Run{Name: fmt.Sprint("etcd register all seed ", seed),
				Group: "etcd register all", Seed: seed, Number: i + 1, Outcome: failure.Invalid,
				Why: []string{"it lies"}})
		}
		text := written(t, s.WriteJUnit)
		var x render.JUnitSuites
		if err := xml.Unmarshal([]byte(text), &x); err != nil {
			t.Fatal(err)
		}
		var all []string
		for i, c := range x.Suite.Cases[:len(seeds)] {
			if !strings.Contains(c.Failure.Text, "it lies") ||
				c.Properties.All[0].Value != fmt.Sprint(seeds[i]) {
				t.Errorf("case %d: %+v", i, c)
			}
			all = append(all, c.Name)
		}
		return strings.Join(all, "; ")
	}
	a, b := names(7, 8), names(1234, 99)
	if want := "etcd register all; etcd register all, run 2"; a != want || b != want {
		t.Errorf("one night %q, another %q, want %q", a, b, want)
	}
}

// TestTextOfASuiteIsEscaped has names and reasons that are commands for a terminal or a CI server.
func TestTextOfASuiteIsEscaped(t *testing.T) {
	const evil = "\n::error::owned\r\n::stop-commands::x \x1b[2J ##[error]y ##vso[task] ]]> \u202e|"
	r := night.Run{Name: evil, Group: evil, System: evil, Workload: evil, FaultSet: evil, Dir: evil,
		Repeat: evil + "\n```\n<script>", Anomaly: evil, Number: 1}
	r.Fail(evil)
	r.Outcome = failure.Failed
	s := &Suite{Schema: Schema, Notes: []string{evil}, Results: night.Results{File: evil, Shard: evil,
		Runs: []night.Run{r},
		Nights: []night.Night{{Groups: []night.NightGroup{{Group: evil,
			Runs: map[failure.Outcome]int{failure.Valid: 9}}}}}}}
	text, notes := written(t, s.WriteText), written(t, s.WriteAnnotations)
	for line := range strings.Lines(text) {
		if strings.HasPrefix(strings.TrimSpace(line), "::") || strings.Contains(line, "##") ||
			strings.ContainsAny(line, "\x1b\r") {
			t.Errorf("the terminal would obey %q", line)
		}
	}
	if got := strings.Count(notes, "\n"); got != 2 || strings.Count(notes, "\n::") != 1 {
		t.Errorf("want one annotation for the failure and one for the note, got\n%s", notes)
	}
	for what, text := range map[string]string{"summary": written(t, s.WriteMarkdown), "notes": notes,
		"junit.xml": written(t, s.WriteJUnit)} {
		if strings.ContainsAny(text, "\x1b") {
			t.Errorf("%s: there is an escape code in it", what)
		}
	}
	if got := strings.Count(written(t, s.WriteMarkdown), "\n    ````"); got != 2 {
		t.Errorf("the block of code has %d fences", got)
	}
}

// TestHarnessFailuresDoNotHideInvalidRuns has more failures of the harness than GitHub shows
// annotations.
func TestHarnessFailuresDoNotHideInvalidRuns(t *testing.T) {
	s := &Suite{}
	for i := range 12 {
		r := night.Run{Name: fmt.Sprint("run ", i), Outcome: failure.Failed}
		r.Fail(strings.Repeat("x", i+1) + ": no Docker")
		s.Runs = append(s.Runs, r)
	}
	s.Runs = append(s.Runs, night.Run{Name: "the one", Outcome: failure.Invalid,
		Problems: []failure.Problem{
			{Checker: "linearizability", Class: "stale read", Outcome: failure.Invalid}}})
	first, _, _ := strings.Cut(written(t, s.WriteAnnotations), "\n")
	if !strings.HasPrefix(first, "::error title=INVALID%3A stale read::") {
		t.Errorf("the first annotation is %q", first)
	}
}

func TestTheFirstAnomalyIsTheFirstThatHasATime(t *testing.T) {
	broken := func(class string, at time.Duration) check.Result {
		return check.Result{Checker: class, Validity: check.Invalid,
			Findings: []check.Finding{{Class: class, Time: at}}}
	}
	for _, c := range []struct {
		rows []check.Result
		want string
	}{
		{[]check.Result{broken("lost", 0), broken("stale read", 2*time.Second),
			broken("late", 3*time.Second)}, "stale read at 2.000 s"},
		{[]check.Result{broken("lost", 0)}, "lost"},
	} {
		var r night.Run
		Tell(&r, &runreport.Report{Verdict: check.Invalid, Properties: c.rows})
		if r.Anomaly != c.want {
			t.Errorf("got %q, want %q", r.Anomaly, c.want)
		}
	}
}
