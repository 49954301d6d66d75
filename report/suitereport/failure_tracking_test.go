package suitereport

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// nightsOf returns the last of several nights, the earliest first. Each night has a run for each
// word: the classes of its findings, separated by commas, or "ok".
func nightsOf(t *testing.T, builds []string, nights ...string) *Suite {
	t.Helper()
	var last *Suite
	for i, words := range nights {
		s := &Suite{Schema: Schema, Results: night.Results{Began: time.Date(2026, 12, 1+i, 1, 0, 0, 0,
			time.UTC)}}
		for j, word := range strings.Fields(words) {
			r := night.Run{Name: fmt.Sprint("run ", j), Group: "store mixed", System: "store",
				Outcome: failure.Valid, Link: fmt.Sprintf("../%d-%d", i+1, j)}
			if i < len(builds) {
				r.Builds = []history.Build{{Version: builds[i]}}
			}
			if word != "ok" {
				r.Outcome = failure.Invalid
				for class := range strings.SplitSeq(word, ",") {
					class = strings.ReplaceAll(class, "_", " ")
					r.Problems = append(r.Problems, failure.Problem{Checker: "checker of " + class, Class: class,
						Outcome: failure.Invalid, Text: class})
				}
			}
			s.Runs = append(s.Runs, r)
		}
		if last != nil {
			read, err := ReadSuite(strings.NewReader(written(t, last.WriteJSON)))
			if err != nil {
				t.Fatal(err)
			}
			s.Remember(read)
		}
		last = s
	}
	return last
}

// TestNightsTellOfEachFailureOnce has several signs of one failure, and several failures.
func TestNightsTellOfEachFailureOnce(t *testing.T) {
	ok16, stale16 := strings.Repeat("ok ", 16), strings.Repeat("stale_read ", 16)
	for _, c := range []struct {
		why    string
		builds string
		nights []string
		want   []string
	}{
		{"other words for the same", "", []string{"stale_read ok", "version_went_back ok"},
			[]string{"still failing stale read (seen in 1 of 2 runs; first seen on 2026-12-01)"}},
		{"an effect that another failure has, too", "",
			[]string{strings.Repeat("lost_update,stale_read lost_update ", 8),
				"lost_update,stale_read " + stale16},
			[]string{"new stale read (seen in 17 of 17 runs; in some runs it follows from: lost update)",
				"still failing lost update (seen in 1 of 17 runs; first seen on 2026-12-01)"}},
		{"fixed, by the runs since it began", "v1 v1 v1 v2 v3",
			[]string{ok16, ok16, ok16, stale16, "ok ok ok ok"},
			[]string{"fixed stale read (absent from 4 runs in build v3; last seen on 2026-12-04 in " +
				"build v2)"}},
		{"absent from an unchanged build", "v2 v2", []string{stale16, "ok ok ok ok"},
			[]string{"not seen stale read (absent from 4 runs, though the build is the same; last " +
				"seen on 2026-12-01)"}},
		{"the builds", "v1 v2 v2", []string{ok16, stale16, stale16},
			[]string{"still failing stale read (seen in 16 of 16 runs; first seen on 2026-12-02 in " +
				"build v2; last good build v1)"}},
		{"too few runs to call a build good", "v1 v2", []string{"ok ok", "stale_read ok ok ok"},
			[]string{"new stale read (seen in 1 of 4 runs; first seen in build v2; older builds may " +
				"have the bug too)"}},
		{"new in an unchanged build", "v1 v1", []string{ok16, "stale_read ok"},
			[]string{"new stale read (seen in 1 of 2 runs; first seen in build v1; that build " +
				"did not show it on an earlier night)"}},
		{"fixed, and back again", "v1 v2 v3", []string{stale16, ok16, stale16},
			[]string{"new stale read (seen in 16 of 16 runs; back again in build v3, last seen on " +
				"2026-12-01; last good build v2)"}},
		{"absent for a night from a build that has it", "v1 v2 v2 v2", []string{ok16, stale16, ok16,
			stale16}, []string{"still failing stale read (seen in 16 of 16 runs; first seen on " +
			"2026-12-02 in build v2; last good build v1)"}},
		{"fixed long ago", "v1 v2 v2", []string{stale16, ok16, ok16}, nil},
	} {
		var got []string
		for _, f := range nightsOf(t, strings.Fields(c.builds), c.nights...).listedFailures() {
			facts := strings.Replace(f.Facts(), " of the affected combinations", "", 1)
			got = append(got, fmt.Sprintf("%s %s (%s)", f.State, f.Title, facts))
		}
		if d := cmp.Diff(c.want, got); d != "" {
			t.Errorf("%s (-want +got)\n%s", c.why, d)
		}
	}
}

// TestNightsOfTheReleaseBeforeAreRemembered reads problems that were counted by class.
func TestNightsOfTheReleaseBeforeAreRemembered(t *testing.T) {
	s := nightsOf(t, nil, "stale_read ok")
	old := night.Night{Began: s.Began.AddDate(0, 0, -1),
		Groups: []night.NightGroup{{Group: "store mixed",
			System: "store", Runs: map[failure.Outcome]int{failure.Invalid: 4},
			Problems: []night.NightProblem{
				{Checker: "versions", Class: "version went back", Outcome: failure.Invalid, Runs: 3},
				{Checker: "linearizability", Class: "stale read", Outcome: failure.Invalid, Runs: 4},
				{Checker: "linearizability", Class: "lost write", Outcome: failure.Invalid, Runs: 2}}}}}
	first := night.Night{Began: old.Began.AddDate(0, 0, -1),
		Groups: []night.NightGroup{{Group: "store mixed",
			System: "store", Runs: map[failure.Outcome]int{failure.Invalid: 1, failure.Valid: 1},
			Problems: []night.NightProblem{
				{Property: "linearizable reads and writes", Outcome: failure.Invalid, Runs: 1}}}}}
	s.Nights = []night.Night{old, first}
	read, err := ReadSuite(strings.NewReader(written(t, s.WriteJSON)))
	if err != nil {
		t.Fatal(err)
	}
	all := read.listedFailures()
	const want = "seen in 1 of 2 runs of the affected combinations; first seen on 2026-11-29"
	if len(all) != 1 || all[0].Facts() != want || all[0].State != night.Still {
		t.Errorf("got %+v, want one failure since the first night", all)
	}
}

// TestEachNightLinksToARun looks at the table at the top of the page.
func TestEachNightLinksToARun(t *testing.T) {
	s := nightsOf(t, nil, "ok ok", "ok stale_read", "version_went_back ok")
	s.Owners = []night.Owner{{Pattern: "^etcd$", Name: "others"},
		{Pattern: "stale", Name: "the readers' team"}}
	var got []string
	for _, c := range NewNightTable(s).Failures[0].Cells {
		got = append(got, c.Sign+" "+c.Link)
	}
	want := []string{"0/2 ", "1/2 ../2-1/report.html#checker-of-stale-read-stale-read",
		"1/2 ../3-0/report.html#checker-of-version-went-back-version-went-back"}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("(-want +got)\n%s", d)
	}
	for name, text := range map[string]string{"page": written(t, s.WriteHTML),
		"text": written(t, s.WriteText), "summary": written(t, s.WriteMarkdown),
		"annotations": written(t, s.WriteAnnotations), "junit.xml": written(t, s.WriteJUnit)} {
		if !strings.Contains(strings.ReplaceAll(strings.ReplaceAll(text, "&#39;", "'"), "&#39", "'"),
			"the readers' team") {
			t.Errorf("%s does not name the owner:\n%s", name, text)
		}
	}
}

// TestMetricsCompareLikeWithLike has a slow combination on the last night only.
func TestMetricsCompareLikeWithLike(t *testing.T) {
	nightOf := func(day int, rates map[string]float64) night.Night {
		n := night.Night{Began: time.Date(2026, 12, day, 0, 0, 0, 0, time.UTC)}
		for _, group := range collect.SortedKeys(rates) {
			n.Groups = append(n.Groups, night.NightGroup{Group: group, System: "store", Rate: rates[group],
				P99: time.Millisecond})
		}
		return n
	}
	got := trendsOf("store", []night.Night{nightOf(1, map[string]float64{"fast": 100}),
		nightOf(2, map[string]float64{"fast": 200, "slow": 1})})
	if len(got) != 2 || got[0].Last != "200.0" || got[0].LargestChange != "+100 % on 2026-12-02" ||
		got[1].Last != "1.0 ms" || got[1].LargestChange != "" {
		t.Errorf("got %+v", got)
	}
}
