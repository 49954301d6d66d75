package suitereport

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// listed returns the state, the title and the number of runs of each failure.
func listed(s *Suite) (all []string) {
	for _, f := range s.listedFailures() {
		all = append(all, strings.TrimSpace(fmt.Sprintf("%s %s in %d", f.State, f.Title, f.Shown)))
	}
	return all
}

func TestTwoBugsAreTwoFailures(t *testing.T) {
	for _, c := range []struct {
		why, builds string
		nights      []string
		want        []string
	}{
		{"a stale read returns no value that was never written", "v1 v2",
			[]string{"stale_read stale_read", "stale_read,garbage stale_read,garbage"},
			[]string{"new phantom value in 2", "still failing stale read in 2"}},
		{"lost updates begin with a later build than stale reads", "v1 v2",
			[]string{"stale_read stale_read", "stale_read lost_update,stale_read lost_update"},
			[]string{"new lost update in 2", "still failing stale read in 2"}},
		{"stale reads and lost updates never occur in one run", "v1",
			[]string{"stale_read stale_read lost_update"},
			[]string{"stale read in 2", "lost update in 1"}},
		{"lost updates are fixed, with too few runs to compare their share", "v1 v1 v2",
			[]string{"lost_update,stale_read lost_update stale_read ok ok ok",
				"lost_update,stale_read lost_update stale_read ok ok ok",
				"stale_read " + strings.Repeat("ok ", 25)},
			[]string{"still failing stale read in 1", "fixed lost update in 0"}},
		{"lost updates end, and stale reads go on", "v1 v2",
			[]string{strings.Repeat("lost_update,stale_read lost_update stale_read ", 4),
				strings.Repeat("stale_read ", 12)},
			[]string{"still failing stale read in 12", "fixed lost update in 0"}},
		{"stale reads become far more frequent", "v1 v2",
			[]string{"stale_read " + strings.Repeat("lost_update,stale_read lost_update ", 6),
				"lost_update " + strings.Repeat("stale_read ", 12)},
			[]string{"still failing stale read in 12", "still failing lost update in 1"}},
	} {
		got := listed(nightsOf(t, strings.Fields(c.builds), c.nights...))
		if d := cmp.Diff(c.want, got); d != "" {
			t.Errorf("%s (-want +got)\n%s", c.why, d)
		}
	}
}

func TestAFailureThatAlsoOccursAloneIsListed(t *testing.T) {
	together := strings.Repeat("replicas_differ,stale_read ", 20)
	if got := listed(nightsOf(t, nil, together)); len(got) != 1 {
		t.Errorf("got %q, want only the cause", got)
	}
	s := nightsOf(t, nil, together+"stale_read,node_died stale_read replicas_differ")
	var got []string
	for _, f := range s.listedFailures() {
		got = append(got, f.Title.String()+"|"+f.Runs[0]+"|"+f.MayFollowFrom.String())
	}
	want := []string{"stale read|run 21|replicas differ", "replicas differ|run 22|",
		"node crashed|run 20|"}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("failures with their examples and causes (-want +got)\n%s", d)
	}
	if !strings.Contains(written(t, s.WriteHTML), "it follows from: replicas differ") {
		t.Error("the page does not point to the possible cause")
	}
}

// formats returns the suite in each format, by the name of the format.
func formats(t *testing.T, s *Suite) map[string]string {
	t.Helper()
	return map[string]string{"page": written(t, s.WriteHTML), "text": written(t, s.WriteText),
		"summary": written(t, s.WriteMarkdown), "annotations": written(t, s.WriteAnnotations),
		"junit.xml": written(t, s.WriteJUnit), "suite.json": written(t, s.WriteJSON)}
}

func TestANewSymptomIsNews(t *testing.T) {
	s := nightsOf(t, nil, "replicas_differ,stale_read ok", "replicas_differ replicas_differ,garbage")
	all := formats(t, s)
	const news = "0 new since last night, 1 still failing (1 with a new finding), 0 fixed"
	for format, wants := range map[string][]string{
		"text":        {news, "replicas differ (new finding)"},
		"summary":     {news, "#### Still failing, with a new finding\n", "new: run 1: garbage\n"},
		"page":        {news, ">new finding<", `href="../2-1/report.html#checker-of-garbage-garbage"`},
		"annotations": {"title=INVALID%2C new finding%3A store", "run 1: garbage"},
		"junit.xml":   {`name="store: replicas differ, new finding: phantom value"`},
		"suite.json":  {`"new_symptoms": [`, `"symptom": "phantom value"`, `"run": "run 1"`},
	} {
		if format != "suite.json" && format != "junit.xml" {
			wants = append(wants, "new finding: malformed response")
		}
		for _, want := range wants {
			if !strings.Contains(unwrapped(all[format]), unwrapped(want)) {
				t.Errorf("%s: want %q in\n%.3000s", format, want, all[format])
			}
		}
	}
}

func TestWhichSymptomsAreNew(t *testing.T) {
	const cause, both = "replicas_differ", "replicas_differ,garbage"
	for _, c := range []struct {
		why    string
		nights []string
		want   bool
	}{
		{"it is a new effect", []string{cause, both}, true},
		{"the failure showed it two nights ago", []string{both, cause, both}, false},
		{"it is another word for an old symptom", []string{"replicas_differ,phantom", both}, false},
		{"it is another word for the failure", []string{cause, "two_entries_applied"}, false},
		{"the failure itself is new", []string{"ok", both}, false},
		{"there is no earlier night", []string{both}, false},
		{"it is listed as a new failure", []string{cause, both + " garbage"}, false},
	} {
		text := written(t, nightsOf(t, nil, c.nights...).WriteText)
		if got := strings.Contains(text, "new finding"); got != c.want {
			t.Errorf("%s: new is %v in\n%s", c.why, got, text)
		}
	}
}

func TestAFailureIsNotListedAsASymptomOfAnother(t *testing.T) {
	for _, f := range nightsOf(t, nil, "stale_read,garbage garbage").listedFailures() {
		if len(f.Also) > 0 {
			t.Errorf("%s also has %q, which is listed by itself", f.Title, f.Also)
		}
	}
}

func TestLastGoodBuildMayHaveHadAnotherFailure(t *testing.T) {
	ok, crashed := strings.Repeat("ok ", 8), strings.Repeat("ok ", 7)+"node_died"
	stale := strings.Repeat("stale_read ", 8)
	for _, c := range []struct {
		why, builds string
		nights      []string
		want        string
	}{
		{"it had no failure", "v1 v2", []string{ok, stale}, "last good build v1"},
		{"it had another", "v1 v2", []string{crashed, stale}, "last good build for this failure: v1"},
		{"it had another on an earlier night", "v1 v1 v2", []string{crashed, ok, stale},
			"last good build for this failure: v1"},
		{"an earlier build had another", "v0 v1 v2", []string{crashed, ok, stale}, "last good build v1"},
	} {
		for format, text := range formats(t, nightsOf(t, strings.Fields(c.builds), c.nights...)) {
			if format == "suite.json" {
				if got := strings.Contains(text, `"good_build_failed": true`); got !=
					strings.Contains(c.want, "for this") {
					t.Errorf("%s: good_build_failed is %v", c.why, got)
				}
			} else if !strings.Contains(text, c.want) {
				t.Errorf("%s: %s does not say %q", c.why, format, c.want)
			}
		}
	}
}

func TestAFindingIsNotWordedAsItsPromise(t *testing.T) {
	const promise = "no acknowledged element is lost"
	stale := []check.Finding{{Class: "stale read"}}
	row := night.Run{Name: "run", Outcome: failure.Invalid}
	rep := &runreport.Report{Verdict: check.Invalid, Properties: []check.Result{
		{Checker: "linearizability", Validity: check.Invalid, Reason: "1 key", Findings: stale},
		{Checker: "set", Property: promise, Validity: check.Invalid, Reason: "3 stale reads",
			Findings: stale}}}
	rep.ReadEvidence()
	Tell(&row, rep)
	all := formats(t, &Suite{Results: night.Results{Runs: []night.Run{row}}})
	delete(all, "suite.json") // its problems name their promises
	for format, text := range all {
		if strings.Contains(text, promise) {
			t.Errorf("%s has the promise:\n%s", format, text)
		}
	}
	for format, want := range map[string]string{"summary": "also: stale read (set)\n",
		"junit.xml": "Stale read"} {
		if !strings.Contains(all[format], want) {
			t.Errorf("%s: want %q in\n%s", format, want, all[format])
		}
	}
}

func TestAKnownIssueCountsInRunsWithoutAVerdict(t *testing.T) {
	s := nightsOf(t, nil, "node_died ok")
	s.Runs[0].Search, s.Runs[1].Search = true, true
	s.Runs[0].Outcome, s.Runs[0].Problems[0].Known = failure.Unknown, "#1"
	if all := s.listedFailures(); len(all) != 1 || all[0].Facts() != "seen in 1 of 2 runs" {
		t.Errorf("got %+v, want the known issue in 1 of 2 runs", all)
	}
}
