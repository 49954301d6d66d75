package suitereport

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
	"github.com/raftcheck/raftcheck/triage/night"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// searchNight returns the night after last, which may be nil. The first word of text is the build,
// with the setup after a slash. The other words are runs as in [rowOf], with a count as in "3*ok".
// They belong to the search, or to the "plan" or "grid" that precedes them. "save" saves plans that
// need five passes.
func searchNight(t *testing.T, last *Suite, text string) *Suite {
	t.Helper()
	s := &Suite{Schema: Schema, Results: night.Results{Began: time.Date(2026, 12, 1, 1, 0, 0, 0,
		time.UTC)}}
	if last != nil {
		read, err := ReadSuite(strings.NewReader(written(t, last.WriteJSON)))
		if err != nil {
			t.Fatal(err)
		}
		s.Remember(read)
		s.Began = last.Began.AddDate(0, 0, 1)
	}
	words, group := strings.Fields(text), "search"
	build, setup, _ := strings.Cut(words[0], "/")
	for _, word := range words[1:] {
		n := 1
		switch count, rest, ok := strings.Cut(word, "*"); {
		case ok:
			n, _ = strconv.Atoi(count)
			word = rest
		case word == "plan" || word == "grid":
			group, n = word, 0
		case word == "save":
			savePlans(s)
			n = 0
		}
		for i := range n {
			r := rowOf(word)
			r.Group, r.Search, r.Name = "store "+group, group == "search", fmt.Sprint("run ", len(s.Runs))
			r.Builds = []history.Build{{Version: build}}
			r.Inputs = []runfacts.Input{{Kind: runfacts.Setup, Digest: "setup " + setup}}
			if group == "plan" {
				r.PlanOf = s.Plans[0].Failure
				if r.Outcome == failure.Valid {
					r.Observed = failure.Passed
				}
			}
			if i == n-1 && r.FailureSet() != "" {
				r.Dir, r.Link = fmt.Sprint("store/", len(s.Runs)), fmt.Sprint("../", len(s.Runs))
			}
			s.Runs = append(s.Runs, r)
		}
	}
	return s
}

// rowOf returns a run: "ok", "?" for unknown, "-" for not run, or classes of findings with commas.
// A class may have "=" in front if it is known, and a message after a colon.
func rowOf(word string) night.Run {
	r := night.Run{System: "store", Rate: 100, Took: 7 * time.Second, TimeLimit: 5 * time.Second}
	switch word {
	case "-":
	case "ok":
		r.Outcome = failure.Valid
	case "?":
		r.Outcome = failure.Unknown
		r.Problems = []failure.Problem{{Checker: "coverage", Class: "too few", Outcome: r.Outcome}}
	default:
		r.Outcome = failure.Known
		for text := range strings.SplitSeq(strings.ReplaceAll(word, "_", " "), ",") {
			p := failure.Problem{Checker: "checker", Outcome: failure.Invalid, Text: text, Known: "#1"}
			if text[0] != '=' {
				p.Known, r.Outcome = "", failure.Invalid
			}
			p.Class, p.Message, _ = strings.Cut(strings.TrimPrefix(text, "="), ":")
			r.Problems = append(r.Problems, p)
		}
	}
	return r
}

func savePlans(s *Suite) {
	for _, f := range s.Failures() {
		if s.NeedsPlan(f) {
			s.Plans = append(s.Plans, night.SavedPlan{System: f.System, Failure: f.Title,
				Text: "plan: []\n", File: "out/a.yaml", Link: "a.yaml", ReplaysFailed: 7, Replays: 10,
				Entry:  "  - name: '" + f.Title.String() + "'\n    until: 2027-01-31\n",
				Record: ledger.Record{Needed: 5}})
		}
	}
}

// searchNights returns the last of several nights, which are separated by semicolons.
func searchNights(t *testing.T, nights string) (s *Suite) {
	t.Helper()
	for text := range strings.SplitSeq(nights, ";") {
		s = searchNight(t, s, text)
	}
	return s
}

// foundOnce is a night whose search meets a failure and saves its plan.
const foundOnce = "v1 9*ok stale_read save;"

func TestNightsThatSearch(t *testing.T) {
	for _, c := range []struct{ why, nights, want string }{
		{"some runs have no verdict", "v1 38*ok 2*?", "valid"},
		{"too few runs", "v1 9*ok", "UNKNOWN"},
		{"a reason for no verdict recurs", "v1 20*ok 10*?", "UNKNOWN; test coverage: too few in 10"},
		{"most runs have no verdict", "v1 2*ok 3*?", "UNKNOWN; test coverage: too few in 3"},
		{"the search made no run", "v1 - grid ok", "UNKNOWN"},
		{"the search did not end", "v1 - 9*ok", "UNKNOWN"},
		{"a search shows no fix", "v1 50*stale_read; v2 500*ok", "valid; not seen stale read in 0"},
		{"the plan was not run", foundOnce + "v2 500*ok", "UNKNOWN; not seen stale read in 0"},
		{"too few passes", foundOnce + "v2 10*ok plan 4*ok 3*?", "UNKNOWN; not seen stale read in 0"},
		{"enough passes", foundOnce + "v2 10*ok plan 5*ok 6*?", "valid; fixed stale read in 0"},
		{"the same build", foundOnce + "v1 10*ok plan 5*ok", "UNKNOWN; not seen stale read in 0"},
		{"another setup", foundOnce + "v1/b 10*ok plan 5*ok", "UNKNOWN; not seen stale read in 0"},
		{"an older bad build", foundOnce + "v2 stale_read; v1 10*ok plan 5*ok",
			"UNKNOWN; not seen stale read in 0"},
		{"passes add up", foundOnce + "v2 10*ok plan 3*ok; v3 10*ok plan 2*ok",
			"valid; fixed stale read in 0"},
		{"a failure resets them", foundOnce + "v2 10*ok plan 3*ok; v3 stale_read; v4 10*ok plan 4*ok",
			"UNKNOWN; not seen stale read in 0"},
		{"the search overrules the plan", foundOnce + "v2 stale_read plan 5*ok",
			"INVALID; still failing stale read in 1"},
		{"another failure is no pass", foundOnce + "v2 10*ok plan 5*garbage",
			"INVALID; new phantom value in 5; not seen stale read in 0"},
		{"a fix is told once", foundOnce + "v2 10*ok plan 5*ok; v2 10*ok", "valid"},
		{"back again", foundOnce + "v2 10*ok plan 5*ok; v3 stale_read save",
			"INVALID; new stale read in 1"},
		{"beyond the remembered nights", foundOnce + strings.Repeat("v1 10*ok;",
			20) + "v1 10*ok plan 5*ok",
			"UNKNOWN; not seen stale read in 0"},
		{"and then it shows", foundOnce + strings.Repeat("v1 10*ok;", 20) + "v1 10*ok plan stale_read",
			"INVALID; still failing stale read in 1"},
		{"a plan proves only its own failure fixed",
			foundOnce + "v1 9*replicas_differ,stale_read; v2 10*ok plan 5*ok",
			"valid; fixed stale read in 0; not seen replicas differ in 0"},
		{"a known failure absorbs nothing",
			"v1 40*replicas_differ,lost_update; v1 40*=replicas_differ lost_update",
			"INVALID; still failing lost update in 1; still failing replicas differ in 40"},
		{"panics of an earlier release",
			"v1 grid 9*node_panicked; v2 grid 8*node_panicked:a node_panicked:b",
			"INVALID; new node crashed: b in 1; still failing node crashed: a in 8"},
	} {
		s := searchNights(t, c.nights)
		if got := strings.Join(slices.Insert(listed(s), 0, s.Judge().String()), "; "); got != c.want {
			t.Errorf("%s: got %q, want %q", c.why, got, c.want)
		}
		junit := formats(t, s)["junit.xml"]
		if strings.Contains(junit, `failures="0" errors="0"`) != (s.Judge() == failure.Valid) {
			t.Errorf("%s: the night is %v, but junit.xml is\n%s", c.why, s.Judge(), junit)
		}
	}
}

func TestRunsWanted(t *testing.T) {
	for nights, want := range map[string]int{"v2 -": 5, "v2 - plan 2*ok ?": 3, "v1 - plan 5*ok": 0,
		"v2 - plan stale_read": 0, "v2 - plan 10*?": 0, "v2 10*ok plan 4*ok; v2 -": 1} {
		s := searchNights(t, foundOnce+nights)
		if got := s.RunsWanted(s.Plans[0]); got != want {
			t.Errorf("%s: got %d, want %d", nights, got, want)
		}
	}
}

func TestAKnownFailureNeedNotShow(t *testing.T) {
	pasted := []night.KnownIssue{{Name: "#7: stale read"}}
	for _, c := range []struct {
		why           string
		before, after []night.KnownIssue
		want          failure.Outcome
	}{
		{"its entry was pasted", nil, pasted, failure.Valid},
		{"the issue did not explain it", pasted, pasted, failure.Unknown},
		{"it expired", nil, []night.KnownIssue{{Name: "stale read", Ended: time.Unix(1, 0)}},
			failure.Unknown},
	} {
		first := searchNights(t, "v1 stale_read save")
		first.Known = c.before
		s := searchNight(t, first, "v1 10*ok plan 5*ok")
		if s.Known = c.after; s.Judge() != c.want {
			t.Errorf("%s: got %v, want %v", c.why, s.Judge(), c.want)
		}
	}
}

func TestAFailureStaysOpenWithoutItsSystemOrItsSearch(t *testing.T) {
	for _, runs := range []string{"v2 10*ok", "v2 grid ok"} {
		s := searchNights(t, foundOnce+runs)
		for i := range s.Runs {
			s.Runs[i].System, s.Runs[i].Group = "other", "other runs"
		}
		s.Plans[0].Blocked, s.Plans[0].Close = "it is gone", "raftcheck suite close my_night.yaml"
		next := searchNight(t, s, "v2 ok")
		if s.Judge() != failure.Unknown || len(next.Plans) != 1 || next.Plans[0].Blocked != "" {
			t.Errorf("%s: the night is %v, and leaves the plans %v", runs, s.Judge(), next.Plans)
		}
		for format, text := range formats(t, s) {
			for _, want := range []string{"no budget", s.Plans[0].Blocked, s.Plans[0].Close} {
				if !strings.Contains(text, want) && (format != "annotations" || want != s.Plans[0].Close) {
					t.Errorf("%s: the %s lacks %q", runs, format, want)
				}
			}
		}
	}
}

func TestALaterPartTakesOverOnlyThePlansOfEarlierNights(t *testing.T) {
	first, later := searchNights(t, foundOnce+"v2 ok plan ok; v2 garbage save plan ok"), &Suite{}
	later.Remember(&Suite{Results: night.Results{Nights: first.Nights, Plans: first.Plans}})
	if diff := cmp.Diff(later.Plans, first.Plans[:1]); diff != "" {
		t.Errorf("-got +want:\n%s", diff)
	}
}

func TestEveryFormatTellsTheMorning(t *testing.T) {
	for nights, wants := range map[string][]string{
		"v1 181*ok 3*? 24*two_leaders two_leaders,lost_update save": {"25 of 206 runs", "run 207",
			"failed in 7 of 10 replays", "out/a.yaml", "could not be shrunk",
			"1 run: two leaders in a term + lost update"},
		foundOnce + "v2 ok plan 3*ok": {"passed 3 of the 5 replays needed to prove a fix",
			"raise the budget: 2 more replays must pass"},
		foundOnce + "v1 9*ok stale_read plan ok stale_read": {
			"1 of 10 runs (and in 1 of 2 replays)"},
		"v1 ok 3*?": {"most runs had no verdict", "3 runs without a verdict: coverage: too few"},
	} {
		all := formats(t, searchNights(t, nights))
		delete(all, "suite.json")
		for format, text := range all {
			text = strings.NewReplacer("%0A", "\n", "&#xA;", "\n", "&#43;", "+", "store/", "run ").
				Replace(text)
			for _, want := range wants {
				isLeftToPage := format == "text" && strings.Contains(want, " + ")
				if !isLeftToPage && !strings.Contains(unwrapped(text), want) {
					t.Errorf("%s: the %s lacks %q", nights, format, want)
				}
			}
		}
	}
}

func TestALongSearchHasShortReports(t *testing.T) {
	s := searchNights(t, "v1 ok; v1 10000*ok 10000*two_leaders,stale_read save")
	for format, text := range formats(t, s) {
		if format != "suite.json" && len(text) > 30_000 {
			t.Errorf("the %s has %d bytes", format, len(text))
		}
	}
	if f := s.listedFailures()[0]; f.Dir != "store/19999" {
		t.Errorf("the example is %q, want the run that was kept", f.Runs[0])
	}
	if trends := NewNightTable(s).Systems; trends != nil || s.Beside("store grid") != 0 {
		t.Errorf("the search gave the trends %v and the overhead %v", trends, s.Beside("store grid"))
	}
}

func TestPartsThatSearchAreMerged(t *testing.T) {
	var parts []*Suite
	for i := range 2 {
		p := searchNights(t, foundOnce+"v2 5*ok garbage save plan 3*ok")
		p.Shard, p.Plans[1].Shrunk = fmt.Sprintf("%d/2", i+1), i == 1
		p.Scenarios = []Scenario{{Name: "a", Tried: i, Hit: i}, {Name: "b", Tried: 1 - i}}
		if steps := p.actionableFailures(); len(steps) != 2 || !steps[1].IsUnresolved() {
			t.Errorf("part %s has too few passes of its own, but lists %q", p.Shard, listed(p))
		}
		parts = append(parts, p)
	}
	s, err := Merge(parts)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]any{listed(s), s.Plans, s.Scenarios}, []any{
		[]string{"new phantom value in 2", "fixed stale read in 0"}, parts[1].Plans,
		[]Scenario{{Name: "a", Tried: 1, Hit: 1}, {Name: "b", Tried: 1}}}); diff != "" {
		t.Errorf("-got +want:\n%s", diff)
	}
}
