package known

import (
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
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
		{"failure: node crashed", died("bad term"), ""},
	} {
		k := paste(t, "  - {name: x, until: 2999-01-01, "+c.keys+"}", today)
		r := stored(t, c.found)
		if got := news(k, r); got != c.want {
			t.Errorf("%s, %v: new is %q, want %q", c.keys, c.found, got, c.want)
		}
		last := c.found[len(c.found)-1]
		if name, _ := k.Excusing("", r, r.Properties[1], last); (name != "") != (c.want == "") {
			t.Errorf("%s: %s is excused by %q, but new is %q", c.keys, last.Class, name, c.want)
		}
	}
}
