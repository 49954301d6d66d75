package suitereport

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/triage/night"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// unwrapped returns a text with single spaces between its words.
func unwrapped(text string) string { return strings.Join(strings.Fields(text), " ") }

func TestTheTextFitsAScreen(t *testing.T) {
	for failures, commands := range map[int]int{1: 1, 5: 5, 20: 3} {
		runs := "v1 12*ok; v2 12*ok"
		for i := range failures {
			runs += fmt.Sprintf(" node_died:can't_open_%c", 'a'+i)
		}
		s := searchNights(t, runs+" save")
		s.File, s.Dir = "night.yaml", "out"
		s.Runs[0].Tested = &runfacts.Tested{Waived: []string{"recovery"}}
		for i := range failures {
			r := &s.Runs[12+i]
			r.Replay = "raftcheck replay store/20270101T211825Z-register-00000000918f5cf4"
			r.Problems[0].Headline = strings.Repeat("A node crashed. ", 20)
			s.Notes = append(s.Notes, strings.Repeat("a long note ", 12))
		}
		text, rows := written(t, s.WriteText), 0
		for line := range strings.Lines(text) {
			rows += 1 + (len(line)-2)/screenColumns
			if len(line) > screenColumns+1 && !strings.Contains(line, "raftcheck replay") {
				t.Errorf("this line is too long: %s", line)
			}
		}
		t.Logf("%d failures, %d rows:\n%s", failures, rows, text)
		const wrappedRows = 3 // of each long headline, which is never cut
		if rows > 40+commands*wrappedRows || !strings.HasSuffix(text, "\nsuite night.yaml: INVALID\n") {
			t.Error("want at most 40 rows and the headlines, and the verdict last")
		}
		if got := strings.Count(text, `cf4 --failure 'node crashed: can'`); got != commands {
			t.Errorf("got %d commands that name their failure", got)
		}
		if !strings.Contains(text, "waive: [recovery]") ||
			strings.Contains(text, "INVALID   8 more failures") != (failures == 20) {
			t.Error("a waiver or a failure was left out silently")
		}
	}
}

func TestTheTextAndThePagesAgree(t *testing.T) {
	for nights, wants := range map[string][]string{
		"v7 12*ok": {"VALID", "v7"},
		foundOnce + "v1 6*ok ? stale_read plan ok stale_read": {"1 of 7 runs (and in 1 of 2 replays)",
			"in 7 runs and 2 replays (1 more had no verdict).",
			"6 valid, 1 invalid, 1 unknown; replays of saved plans: 1 valid, 1 invalid"},
		foundOnce + "v2 10*ok plan 5*ok; v3 ok stale_read": {"0 new since", "1 back again",
			"Found 1 failure in 2 runs, back again after a fix."},
		"v1 12*ok grid ok stale_read": {"in 14 runs", "1 of 2 runs of the affected combinations"},
	} {
		all := formats(t, searchNights(t, nights))
		for _, format := range []string{"text", "summary", "page"} {
			for _, want := range wants {
				if !strings.Contains(unwrapped(all[format]), want) {
					t.Errorf("%s: the %s lacks %q", nights, format, want)
				}
			}
		}
	}
}

func TestACancelledNightNeedsNoLargerBudget(t *testing.T) {
	s := searchNights(t, "v1 - 4*ok")
	s.Interrupted, s.Controls = true, []night.Control{{Name: "crash", Result: night.ControlUndecided}}
	if text := written(t, s.WriteText); strings.Contains(text, "budget") ||
		!strings.Contains(text, "--resume") {
		t.Errorf("want only the advice to resume, got\n%s", text)
	}
}

func TestALongNameLeavesRoomForTheRate(t *testing.T) {
	var b textWriter
	f := searchNights(t, "v1 3*stale_read 37*ok").listedFailures()[0]
	b.heading(&f, strings.Repeat("long name ", 30), 1)
	if !strings.Contains(b.String(), "seen in 3 of 40 runs") {
		t.Errorf("got %q, want the rate", b.String())
	}
}

func TestTheTextNeverCutsWhatExplainsAFailure(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 20 {
		runs, failures := "v1 12*ok; v2 12*ok", 1+rng.IntN(5)
		for i := range failures {
			runs += fmt.Sprintf(" node_died:%s%c", strings.Repeat("long_", rng.IntN(40)), 'a'+i)
		}
		s := searchNights(t, runs)
		s.Dir = "out"
		for i := range failures {
			s.Runs[12+i].Problems[0].Headline = fmt.Sprint(strings.Repeat("It crashed. ", rng.IntN(40)), i)
		}
		described, _, _ := strings.Cut(unwrapped(written(t, s.WriteText)), "page: ")
		for _, f := range s.listedFailures() {
			for _, want := range []string{f.DisplayName(), f.Details().Example.Headline} {
				if !strings.Contains(described, want) {
					t.Fatalf("%q is cut in\n%s", want, described)
				}
			}
		}
	}
}

func TestTheBannerNamesTheNewFailures(t *testing.T) {
	for nights, want := range map[string]string{
		"v1 ok stale_read": "Failing: store: stale read",
		"v1 12*ok; v2 stale_read; v3 stale_read node_died:oops": "New: store: node crashed: oops",
		"v1 12*ok; v2 stale_read; v3 stale_read":                "Failing: store: stale read",
	} {
		all := formats(t, searchNights(t, nights))
		page, _, _ := strings.Cut(all["page"], "</header>")
		summary, _, _ := strings.Cut(all["summary"], "####")
		text := all["text"][strings.LastIndex(all["text"], "\n\n"):]
		for _, banner := range []string{strings.ReplaceAll(page, "</b>", "\n"), summary, text} {
			if !strings.Contains(banner, want+"\n") {
				t.Errorf("%s: the banner lacks %q:\n%s", nights, want, banner[max(len(banner)-500, 0):])
			}
		}
	}
}

func TestTheExampleIsAWholeRunOfItsOwn(t *testing.T) {
	s := searchNights(t, foundOnce+"v2 node_died:oops plan node_died:oops grid node_died:oops")
	s.Runs[0].Cut = true
	for _, want := range []string{"run 2", "run 0 (cut short by the budget)"} {
		if f := s.listedFailures()[0]; f.runName(f.Runs[0]) != want {
			t.Errorf("got the example %q, want %q", f.runName(f.Runs[0]), want)
		}
		s.Runs = s.Runs[:2]
	}
	s.Runs = s.Runs[1:]
	if text := written(t, s.WriteMarkdown); !strings.Contains(text, "run 1 (a replay of another") {
		t.Errorf("the example does not say that it is a replay of another failure:\n%s", text)
	}
}

func TestEachCountSaysWhatItCounts(t *testing.T) {
	s := searchNights(t, foundOnce+"v1 3*stale_read,node_died:oops plan stale_read,node_died:oops "+
		"grid 5*ok")
	all := formats(t, s)
	for _, want := range []string{"in 8 runs and 1 replay.",
		"3 of 3 runs of its search (and in 1 of 1 replay)", "3 runs and 1 replay: "} {
		if !strings.Contains(all["page"], want) || !strings.Contains(all["summary"], want) {
			t.Errorf("the page or the summary lacks %q:\n%s", want, all["summary"])
		}
	}
}

func TestALongProofSaysHowLongItTakes(t *testing.T) {
	s := searchNights(t, foundOnce+"v2 12*ok plan 21*ok")
	s.Dir, s.Plans[0].Needed, s.Plans[0].Close = "out", 1321, "raftcheck suite close it"
	s.Notes = slices.Repeat([]string{"a note that leaves no room for details"}, screenRows)
	all, folded := formats(t, s), regexp.MustCompile(`(?s)<details>.*?</details>`)
	for _, format := range []string{"text", "summary", "page"} {
		got := unwrapped(folded.ReplaceAllString(all[format], ""))
		for _, want := range []string{"UNKNOWN", s.Plans[0].Close,
			"1300 more replays must pass, which takes about 62 nights"} {
			if !strings.Contains(got, want) {
				t.Errorf("the %s does not show %q", format, want)
			}
		}
	}
}
