package knownissue

import (
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// formerly returns a finding about key k0 with former names.
func formerly(class string, names ...string) []check.Finding {
	return []check.Finding{{Class: class, Key: "k0", Node: "n1", Formerly: names}}
}

func TestOfferedStaleReadHidesNoLostWrite(t *testing.T) {
	// The stored reports of c25ebf3 have this former name of a lost write.
	r := stored(t, formerly("stale read", "lost write"), formerly("lost write", "stale read"))
	for commit, entries := range offered(t) {
		if got := news(paste(t, entries["register-stale.zip"], today), r); got != "lost update" {
			t.Errorf("%s: new is %q, want the lost update", commit, got)
		}
	}
}

func TestAnIssueMatchesWhatItNames(t *testing.T) {
	and := slices.Concat[[]check.Finding]
	leaders, stale := formerly("two leaders"), formerly("stale read", "lost write", "time travel")
	lost, update := formerly("lost write", "time travel"), formerly("lost update", "lost write")
	aborted := formerly("aborted read", "phantom value")
	const inRuns = "failure: two leaders in a term, "
	for _, c := range []struct {
		keys  string
		found []check.Finding
		want  string // the failures that are new
	}{
		{"evidence: ^lost write of k0", stale, ""},
		{"evidence: ^phantom value", aborted, ""},
		{"failure: stale read, evidence: time travel", stale, ""},
		{"failure: stale read, evidence: time travel", and(stale, lost), "lost update"},
		{inRuns + "evidence: two leaders|phantom value", and(leaders, aborted), "refused but done"},
		{inRuns + "evidence: two leaders|lost write", and(leaders, stale), "stale read"},
		{"failure: stale read", and(stale, lost), "lost update"},
		{"failure: version went back", and(stale, lost), "lost update"},
		{"failure: stale read, evidence: stale read|lost write", and(stale, lost), ""},
		{"failure: two leaders in a term", and(leaders, stale, lost), ""},
		{"finding: stale read", and(stale, lost), "lost update"},
		{"finding: lost write", lost, ""},
		{"finding: lost write", update, "lost update"},
		{"finding: lost write", stale, "stale read"},
		{"finding: lost update", and(lost, update), ""},
		{"finding: phantom value", aborted, "refused but done"},
		{"finding: stale read, evidence: of k1", stale, "stale read"},
		{"finding: unavailable", and(outage("add"), stuck("n1", "down")), ""},
		{"failure: unavailable", and(outage("add"), stuck("n1", "down")), ""},
		{"failure: Stale read", and(stale, lost), "lost update"},
		{"failure: Write Applied Twice", formerly("duplicate"), ""},
		{"finding: write skew", formerly("G2-item"), ""},
		{"finding: write skew", and(formerly("G2-item"), formerly("wrong sum")), "torn transaction"},
		{"failure: Missed watch event", formerly("gap"), ""},
		{"failure: Missed watch event", and(formerly("gap"), lost), "lost update"},
		{"finding: inconsistent versions",
			and(formerly("two versions"), formerly("swapped before it was written")), ""},
		{"finding: rejected write applied", aborted, ""},
		{"failure: 'Node crashed: exit code 1: bad term 3'", died("bad term 41"), ""},
		{"failure: 'Node crashed: exit code 2: bad term 3'", died("bad term 3"),
			"node crashed: exit code 1: bad term #"},
		{"evidence: first.*second", finding("stale read", "n1", "first\nsecond"), ""},
		{"evidence: 'n1 printed in line 1 of its log: panic: gap$'", logged(t, "panic: gap\n"), ""},
		{"failure: 'node crashed: exit code 1: bye'", died("<Fatal> no vote", "bye"), ""},
		{"failure: 'node crashed: FATAL see above'",
			died("FATAL no vote", "FATAL got signal 6", "FATAL see above"), ""},
		{"failure: 'node crashed: exit code 1: bye'", died("FATAL no vote", cause.Gap, "bye"), ""},
		{"failure: 'node crashed: <Fatal> no log'", died("<Fatal> no vote", "bye"),
			"node crashed: <Fatal> no vote"},
		{"failure: node crashed", died("bad term"), ""},
	} {
		k := paste(t, "  - {name: x, until: 2999-01-01, "+c.keys+"}", today)
		r := stored(t, c.found)
		if got := news(k, r); got != c.want {
			t.Errorf("%s, %v: new is %q, want %q", c.keys, c.found, got, c.want)
		}
		last := c.found[len(c.found)-1]
		if name, _ := k.Exempting(r.Evidence, r.Properties[1], last); (name != "") != (c.want == "") {
			t.Errorf("%s: %s is exempted by %q, but new is %q", c.keys, last.Class, name, c.want)
		}
	}
}

func TestARewordedReasonMatchesByItsCode(t *testing.T) {
	for keys, verdict := range map[string]check.Validity{
		"failure: 'c: old # words', evidence: old 7": check.Unknown,
		"failure: New 9 words":                       check.Unknown,
		"failure: old 7 words":                       check.Invalid,
		"evidence: ^old 7":                           check.Invalid,
	} {
		r := failure.NewRun(verdict, []check.Result{
			{Checker: "c", Validity: verdict, Reason: "new 7 words", Code: "old 7 words"}}, nil, "")
		row := paste(t, "  - {name: x, until: 2999-01-01, "+keys+"}", today).Apply(r)
		if len(row.Known) != 1 {
			t.Errorf("%s does not match %+v", keys, row.Problems)
		}
	}
}

func TestAProblemQuotesItsNewFinding(t *testing.T) {
	row := paste(t, "  - {name: x, evidence: gap at 7, until: 2999-01-01}", today).
		Apply(stored(t, logged(t, "panic: gap at 7\npanic: gap at 8\n")).Evidence)
	if p := row.Problems[0]; p.Quote != "gap at 8" || !strings.Contains(p.Headline, p.Quote) {
		t.Errorf("got %+v, want the second panic", p)
	}
}
