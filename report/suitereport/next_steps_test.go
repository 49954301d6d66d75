package suitereport

import (
	"regexp"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/triage/failure"
)

func TestANightBeginsWithWhatHappenedAndWhatToDo(t *testing.T) {
	for _, c := range []struct{ nights, headline, step string }{
		{"v1 12*ok", "No failure in 12 runs.", ""},
		{"v1 11*ok =stale_read", "Only known issues in 12 runs.", ""},
		{"v1 4*ok", "No failure in 4 runs, but the test is incomplete.", "Raise the budget."},
		{"v1 2*?", "No run had a verdict", "Find out why runs end without a verdict."},
		{"v1 12*ok; v2 ok stale_read", "Found 1 new failure in 2 runs.", "store: stale read"},
		{foundOnce + "v2 10*ok plan ok", "1 earlier failure may not be fixed.", "store: stale read"},
	} {
		text := written(t, searchNights(t, c.nights).WriteMarkdown)
		_, steps, _ := strings.Cut(text, "What to do next\n\n  1. ")
		if !strings.Contains(strings.Split(text, "\n")[2], c.headline) ||
			!strings.HasPrefix(steps, c.step) || c.step == "" && steps != "" {
			t.Errorf("%s: got\n%s\nwant %q and the step %q", c.nights, text, c.headline, c.step)
		}
	}
}

func TestPeopleSeeAnExampleInPlaceOfAPattern(t *testing.T) {
	headline := "Node crashed on n2. " + strings.Repeat("It was long. ", 30) + "The end."
	first := searchNights(t, "v1 9*ok node_died:index_#_is_gone,stale_read save")
	p := &first.Runs[9].Problems[0]
	p.Quote, p.Headline, p.Text = "index 7 is gone", headline, "node died"
	first.Plans[0].Entry = ""
	fromLedger := searchNight(t, first, "v2 10*ok plan ok")
	fromLedger.Nights, fromLedger.Runs[10].Group = nil,
		"store plan of "+first.Plans[0].Failure.String()
	withoutPlan := searchNight(t, first, "v2 10*ok")
	withoutPlan.Plans = nil
	for i, s := range []*Suite{first, fromLedger, withoutPlan} {
		all := formats(t, s)
		for _, format := range []string{"page", "text", "summary", "annotations"} {
			got, isListed := unwrapped(all[format]), s != withoutPlan || format == "summary"
			if strings.Contains(got, "index #") ||
				isListed && (!strings.Contains(got, p.Quote) || !strings.Contains(got, headline)) {
				t.Errorf("night %d: the %s has a pattern, or lacks the example:\n%s", i, format, got)
			}
		}
		if !strings.Contains(all["junit.xml"], `name="store: node crashed: index # is gone"`) {
			t.Errorf("night %d: the JUnit name has changed:\n%s", i, all["junit.xml"])
		}
	}
}

func TestTheWaysToSilenceAFailureAreFolded(t *testing.T) {
	s := searchNights(t, foundOnce+"v2 10*ok")
	s.Plans[0].Close = "raftcheck suite close"
	folded := regexp.MustCompile(`(?s)<details>.*?</details>`)
	for _, got := range []string{written(t, s.WriteHTML), written(t, s.WriteMarkdown)} {
		for _, text := range []string{s.Plans[0].Close, "\n    until: 2027-01-31"} {
			if !strings.Contains(got, text) || strings.Contains(folded.ReplaceAllString(got, ""), text) {
				t.Errorf("%q is missing or not folded in\n%s", text, got)
			}
		}
	}
}

func TestOnlyAProvenFixGetsATick(t *testing.T) {
	for runs, want := range map[string]string{"10*ok": "?", "ok plan 4*ok": "?",
		"ok plan 5*ok": "✓"} {
		table := NewNightTable(searchNights(t, foundOnce+"v2 "+runs))
		if got := table.Failures[0].Cells[1].Sign; got != want {
			t.Errorf("%s: got %s, want %s", runs, got, want)
		}
	}
	s := searchNights(t, foundOnce+"v2 plan ok")
	s.Runs[0].Observed = failure.Inconclusive
	if page := written(t, s.WriteHTML); strings.Contains(page, "✓") {
		t.Errorf("a replay that could not have shown the failure has a tick:\n%s", page)
	}
}

func TestVariantsAreLabelled(t *testing.T) {
	s := searchNights(t, "v1 stale_read stale_read stale_read")
	for i, variant := range []string{"timeout", "timeout", "disk full"} {
		s.Runs[i].Variants = map[cause.ID][]string{{Kind: "stale read"}: {variant}}
	}
	if got := s.listedFailures()[0].Details().Variants; len(got) != 1 || got[0].Run != "run 2" {
		t.Errorf("got the variants %v, want only run 2", got)
	}
	if !strings.Contains(written(t, s.WriteHTML), "Findings with other errors (1)") {
		t.Error("the page lists no variant")
	}
}

func TestAFailedRunOfAPlanInEveryFormat(t *testing.T) {
	s := searchNights(t, "v1 stale_read")
	r := &s.Runs[0]
	r.Name, r.PlanOf = "store plan of node crashed: index # run 1",
		cause.ParseID("node crashed: index #")
	r.Replay = "raftcheck replay RUN"
	r.Problems[0].Headline, r.Problems[0].Text = "Stale read. Summary.", "Summary.\nEvidence."
	all := formats(t, s)
	for _, format := range []string{"page", "text", "summary", "annotations"} {
		if got := all[format]; strings.Contains(got, "# run") || !strings.Contains(got, "plan of") {
			t.Errorf("the %s has the stored name of the run:\n%s", format, got)
		}
	}
	for format, want := range map[string]string{"junit.xml": "Evidence.",
		"text": r.Replay + " --failure 'stale read'\n"} {
		if !strings.Contains(all[format], want) {
			t.Errorf("the %s lacks %q:\n%s", format, want, all[format])
		}
	}
}
