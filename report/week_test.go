package report_test

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/triage/night"
)

// week returns the suites of the nights from Monday to Friday, made from saved runs of stores in
// memory: one loses writes all week, one has torn reads from Wednesday on, and one returns stale
// counters until Thursday. Each night gets the suite.json of the night before.
func week(t testing.TB) (nights []*suitereport.Suite) {
	t.Helper()
	b, err := os.ReadFile("testdata/week.json")
	if err != nil {
		t.Fatal(err)
	}
	var saved map[string][]night.Run
	if err := json.Unmarshal(b, &saved); err != nil {
		t.Fatal(err)
	}
	for day := range 5 {
		s := &suitereport.Suite{Schema: suitereport.Schema, Seed: uint64(day),
			Results: night.Results{File: "nightly.yaml",
				Began: time.Date(2026, 12, 14+day, 1, 30, 0, 0, time.UTC), Took: 26 * time.Minute}}
		failing := slices.Clone(saved["early-ack"])
		if day >= 2 {
			failing = append(failing, saved["torn-reads"]...)
		}
		if day < 3 {
			failing = append(failing, saved["local-reads"]...)
		}
		for _, r := range saved["valid"] {
			i := slices.IndexFunc(failing, func(f night.Run) bool { return f.Name == r.Name })
			if i >= 0 {
				r = failing[i]
			}
			s.Runs = append(s.Runs, r)
		}
		if day > 0 {
			last, err := suitereport.ReadSuite(strings.NewReader(written(t, nights[day-1].WriteJSON)))
			if err != nil {
				t.Fatal(err)
			}
			s.Remember(last)
		}
		nights = append(nights, s)
	}
	return nights
}

// TestSuiteReportsNewFailures checks the top of each night's page.
func TestSuiteReportsNewFailures(t *testing.T) {
	again := "raftcheck test --seed 1849948409 --nodes 5 --workload bank"
	for day, want := range [][]string{
		{"Failing; no earlier night", "lost update", "stale read"},
		{"0 new since last night", "Still failing", "lost update", "stale read"},
		{"1 new since last night", "New since last night (2026-12-15", "torn transaction", "wrong sum",
			"4 of 4 runs", again, "Still failing", "lost update", "stale read"},
		{"Still failing", "torn transaction", "first seen on 2026-12-16", "lost update",
			"first seen on 2026-12-14"},
		{"0 new since last night", "Still failing", "torn transaction", "lost update", "Fixed",
			"stale read", "last seen on 2026-12-16", "6 valid, 6 invalid"},
	} {
		summary := written(t, week(t)[day].WriteMarkdown)
		rest := strings.ToLower(summary)
		for _, text := range want {
			_, after, found := strings.Cut(rest, strings.ToLower(text))
			if !found {
				t.Errorf("day %d: no %q after the others of %q in\n%.2000s", day, text, want, summary)
				break
			}
			rest = after
		}
	}
}

func written(t testing.TB, write func(io.Writer) error) string {
	t.Helper()
	var b bytes.Buffer
	if err := write(&b); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// TestSuiteMatchesGoldenFiles has what the last morning of the week shows in each format.
func TestSuiteMatchesGoldenFiles(t *testing.T) {
	s := week(t)[4]
	for ext, write := range map[string]func(io.Writer) error{
		"txt": s.WriteText, "md": s.WriteMarkdown, "html": s.WriteHTML, "xml": s.WriteJUnit,
		"github": s.WriteAnnotations,
	} {
		compareGolden(t, "week."+ext, []byte(written(t, write)))
	}
}
