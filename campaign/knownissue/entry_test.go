package knownissue

import (
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/triage/failure"
)

var today = time.Date(2027, 1, 1, 12, 0, 0, 0, time.Local)

// paste reads the items as a file of known issues.
func paste(t *testing.T, items string, now time.Time) Issues {
	t.Helper()
	path := filepath.Join(t.TempDir(), "known.yaml")
	if err := os.WriteFile(path, []byte("known:\n"+items), 0o600); err != nil {
		t.Fatal(err)
	}
	k, err := Read(path, now)
	if err != nil {
		t.Fatalf("%v\n%s", err, items)
	}
	return k
}

// entryOf returns the entry for the first failure of a run.
func entryOf(r *runreport.Report) string {
	return Entry("", r.Evidence.Problems[0].Failure(), today)
}

// news returns the failures of a run that are neither known nor effects.
func news(k Issues, r *runreport.Report) string {
	var names []string
	for _, p := range failure.Causes(k.Apply(r.Evidence).Problems) {
		if p.Known == "" {
			names = append(names, p.Failure().String())
		}
	}
	return strings.Join(names, "; ")
}

// stored returns a run with these findings of one checker, as it is read from report.json.
// Findings without a time occur after five seconds.
func stored(t *testing.T, found ...[]check.Finding) (r *runreport.Report) {
	t.Helper()
	all := slices.Concat(found...)
	for i := range all {
		all[i].Time = cmp.Or(all[i].Time, 5*time.Second)
	}
	v := check.Verdict{Results: []check.Result{
		{Validity: check.Valid}, {Checker: "c", Validity: check.Invalid, Findings: all}}}
	v.Upgrade() // many findings of these tests have only a text
	raw, err := json.Marshal(invalidReport(v.Results...))
	if err == nil {
		err = json.Unmarshal(raw, &r)
	}
	if err != nil {
		t.Fatal(err)
	}
	r.ReadEvidence()
	return r
}

// invalidReport returns the report of an invalid run of three nodes.
func invalidReport(results ...check.Result) *runreport.Report {
	h := &history.History{Header: history.Header{Nodes: []string{"n1", "n2", "n3"}}}
	return runreport.Build(runreport.Input{History: h,
		Evidence: failure.Find(h, check.Invalid, results, nil)})
}

// logged returns the findings about a node with this log.
func logged(t *testing.T, log string) []check.Finding {
	t.Helper()
	return check.NodeHealth{}.Check(t.Context(), &check.Input{History: &history.History{},
		Promises: check.Promises{Nodes: []string{"n1"}},
		Dir:      fstest.MapFS{"nodes/n1.log": {Data: []byte(log)}}}).Findings
}

func finding(class, node, text string) []check.Finding {
	return []check.Finding{{Class: class, Node: node, Text: text}}
}

// at returns a finding with another time.
func at(seconds time.Duration, found []check.Finding) []check.Finding {
	f := found[0]
	f.Time = seconds * time.Second
	return []check.Finding{f}
}

func stuck(node, err string) []check.Finding {
	return finding("stuck", node, "No operation on node "+node+
		" succeeded after the heal at 3.1 s. Clients tried:\n  9 x read on "+node+": "+err)
}

func died(lines ...string) []check.Finding {
	return finding("node died", "n1",
		"It ended with exit code 1, and so on:\n  "+strings.Join(lines, "\n  "))
}

func outage(of string) []check.Finding {
	return finding("unavailable", "", "From 1 s to 9 s no "+of+" succeeded, although")
}

func TestAnEntryIsNarrow(t *testing.T) {
	leaders, lost := finding("two leaders", "n1", ""), finding("lost write", "n2", "")
	stale, down := finding("stale read", "n1", ""), stuck("n1", "n1 is unreachable")
	torn := logged(t, "panic: torn log at 7\n")
	odd := logged(t, "panic: '\"\\ \x1b[2J\xff\u2028 ##[error] {a: *b} (${HOME}\r x: 😀\n")
	and := slices.Concat[[]check.Finding]
	for name, c := range map[string]struct {
		example, tomorrow []check.Finding
		want              string
	}{
		"another node":      {down, stuck("n3", "n3 is unreachable"), ""},
		"another error":     {down, and(down, stuck("n2", "no space left")), ""},
		"the whole cluster": {down, outage("operation"), "unavailable: no service in the cluster"},
		"other writes":      {outage("add"), outage("cas or write"), ""},
		"reads, not writes": {outage("add"), outage("read"), "unavailable: no reads in the cluster"},
		"more than writes": {outage("add"), outage("operation"),
			"unavailable: no service in the cluster"},
		"more signs of one outage": {outage("operation"), and(outage("operation"), down), ""},
		"a node too": {outage("add"), and(outage("add"), down),
			"unavailable: no service on a node"},
		"a crash with a wider outage": {and(torn, down), and(torn, outage("operation")), ""},
		"an outage without its crash": {and(torn, down), down, "unavailable: no service on a node"},
		"another index":               {torn, logged(t, "up\npanic: torn log at 812\n"), ""},
		"a rare panic after many": {torn,
			logged(t, strings.Repeat("panic: torn log at 1\n", 30)+"panic: no vote\n"),
			"node crashed: no vote"},
		"two panics in the example": {and(torn, logged(t, "panic: no vote\n")),
			logged(t, "panic: no vote\n"), "node crashed: no vote"},
		"another date": {died("Tue Dec 29 7:01 PM bad term"),
			died("Fri Jan  1 2:00 AM bad term"), ""},
		"odd text":           {odd, odd, ""},
		"an odd error":       {stuck("n1", "\x1b(###'\\"), stuck("n2", "\x1b(###'\\"), ""},
		"the same last line": {died("bad term 3"), died("bad term 41"), ""},
		"another last line": {died("bad term 3"), died("no snapshot"),
			"node crashed: exit code 1: no snapshot"},
		"a panic is no plain exit": {died("bad term 3"), torn, "node crashed: torn log at #"},
		"a new effect":             {leaders, and(leaders, lost), ""},
		"an earlier loss":          {and(leaders, lost), and(leaders, at(1, lost)), "lost update"},
		"a much later crash":       {leaders, and(leaders, at(20, torn)), "node crashed: torn log at #"},
		"an outage of another node": {torn, and(torn, stuck("n2", "down")),
			"unavailable: no service on a node"},
		"an effect without its cause": {and(leaders, lost), lost, "lost update"},
		"an unrelated failure":        {and(torn, stale, down), and(torn, stale, down), "stale read"},
		"another workload":            {stale, finding("G-single-realtime", "", ""), ""},
	} {
		items := entryOf(stored(t, c.example))
		if got := news(paste(t, items, today), stored(t, c.tomorrow)); got != c.want {
			t.Errorf("%s: new is %q, want %q, with\n%s", name, got, c.want, items)
		}
		if strings.ContainsAny(items, "\x1b\r") || strings.Contains(items, "##") {
			t.Errorf("%s: the entry is not safe to print: %q", name, items)
		}
	}
}

func TestAnIssueThatNamesAnEffectNeedsNoEvidence(t *testing.T) {
	k := issueFor("two leaders in a term", "lost update")
	lost := at(1, finding("lost write", "n2", ""))
	for want, r := range map[string]*runreport.Report{"lost update": stored(t, lost),
		"two leaders in a term": stored(t, lost, finding("two leaders", "n1", ""))} {
		if got := news(k, r); got != want {
			t.Errorf("new is %q, want %q", got, want)
		}
	}
}

func TestAnEntryExpires(t *testing.T) {
	r := stored(t, finding("stale read", "n1", ""))
	for days, want := range map[int]string{30: "", 31: "stale read"} {
		if got := news(paste(t, entryOf(r), today.AddDate(0, 0, days)), r); got != want {
			t.Errorf("after %d days: new is %q, want %q", days, got, want)
		}
	}
}

func TestAProblemDescribesItsNewFinding(t *testing.T) {
	down := stuck("n1", "n1 is unreachable")
	k := paste(t, "  - {name: x, evidence: unreachable, until: 2999-01-01}", today)
	row := k.Apply(stored(t, down, stuck("n2", "disk full")).Evidence)
	if row.Outcome != failure.Invalid || row.Problems[0].Text != "stuck on n2 at 5.000 s" {
		t.Errorf("got %s with %+v, want invalid with the outage of n2", row.Outcome, row.Problems)
	}
}

func TestNodeCrashedIsEveryCrash(t *testing.T) {
	r := stored(t, logged(t, "panic: torn log\nfatal error: stack overflow\n"), stuck("n1", "down"))
	const want = "node crashed: torn log; node crashed: stack overflow"
	if got := news(nil, r); got != want {
		t.Errorf("got the failures %q, want %q", got, want)
	}
	if got := news(issueFor("node crashed", ""), r); got != "" {
		t.Errorf("%q is not known", got)
	}
	for name, want := range map[string]bool{"node crashed": true, "node panicked": true,
		"node crashed: stack overflow": true, "node crashed: no vote": false} {
		if got := new(failure.Named(cause.ParseID(name))).ShowsIn(r.Evidence); got != want {
			t.Errorf("the run shows %q: got %v, want %v", name, got, want)
		}
	}
}

func TestAnEntryMatchesOnlyItsOwnSavedRun(t *testing.T) {
	runs := map[string]*runreport.Report{}
	for _, name := range []string{"bug-B11-ack-before-fsync", "bug-B27-ack-before-commit",
		"bug-F08-leave-joint-early", "bug-G01-retry-applied-twice", "fake-crash-mixed",
		"fake-torn-reads-bank"} {
		runs[name] = checked(t, filepath.Join("../../e2e/savedruns/testdata", name+".zip"))
	}
	for from, example := range runs {
		items := entryOf(example)
		if from == "fake-torn-reads-bank" { // a wrong response is no evidence for its outage
			items += Entry("", cause.ParseID("unavailable: no service in the cluster"), today)
		}
		for name, r := range runs {
			if got := news(paste(t, items, today), r); (got == "") != (name == from) {
				t.Errorf("new in %s is %q, with the entry of %s:\n%s", name, got, from, items)
			}
		}
	}
}

func TestTheProblemOfAnExitQuotesTheLastLine(t *testing.T) {
	r := stored(t, finding("node died", "n1", "It ended with exit code 1, and:\n  up\n  no manifest"))
	if got := r.Evidence.Problems[0].Text; !strings.HasSuffix(got, "; its last line: no manifest") {
		t.Errorf("got %q, want the last line of the log", got)
	}
}

func TestAnEntryIsReadable(t *testing.T) {
	const want = `  - name: 'two leaders in a term'
    system: 'kv'
    failure: 'two leaders in a term'
    until: 2027-01-31
`
	if got := Entry("kv", cause.ParseID("two leaders in a term"), today); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestAnIssueNamesTheReasonForNoVerdict(t *testing.T) {
	undecided := func(reason string) failure.Run {
		results := []check.Result{{Checker: "recovery", Reason: reason}}
		return failure.NewRun(check.Unknown, results, nil, "")
	}
	items := Entry("", undecided("the helper was lost at 3 s").Problems[0].Failure(), today)
	for name, c := range map[string]struct {
		reason string
		days   int
		seen   int
	}{
		"the same reason": {"the helper was lost at 9 s", 0, 1},
		"another reason":  {"the faults were never healed", 0, 0},
		"expired":         {"the helper was lost at 9 s", 31, 0},
	} {
		k, r := paste(t, items, today.AddDate(0, 0, c.days)), undecided(c.reason)
		row := k.Apply(r)
		k.Count(row)
		if seen := k.Tally()[0].Seen; row.Outcome != failure.Unknown || seen != c.seen ||
			(row.Problems[0].Known != "") != (c.seen > 0) {
			t.Errorf("%s: got %s with %+v, seen %d times, want unknown, seen %d times, with\n%s",
				name, row.Outcome, row.Problems, seen, c.seen, items)
		}
	}
}

func TestDifferentErrorsAreDifferentFailures(t *testing.T) {
	const former = "node crashed: cannot start"
	fatal := func(err string) *runreport.Report {
		return stored(t, died(`level=fatal msg="cannot start" err="`+err+`"`), stuck("n1", "down"))
	}
	k := paste(t, entryOf(fatal("bad log /data/a")), today)
	for err, want := range map[string]string{
		"bad log /data/b": "", "bad snapshot": former + "; error: bad snapshot"} {
		r := fatal(err)
		if got := news(k, r); got != want {
			t.Errorf("%s: new is %q, want %q", err, got, want)
		}
		if news(issueFor(former, ""), r) != "" ||
			!new(failure.Named(cause.ParseID(former))).ShowsIn(r.Evidence) {
			t.Errorf("%s: the name without the error does not match", err)
		}
	}
}

func TestAKnownIssueDoesNotCoverUnexaminedKeys(t *testing.T) {
	r := stored(t, finding("stale read", "n1", "old"))
	k := paste(t, entryOf(r), today)
	for unexamined, want := range map[string]failure.Outcome{
		"": failure.Known, "2 of 9 keys": failure.Unknown,
	} {
		for i := range r.Properties {
			r.Properties[i].Unexamined = unexamined
		}
		row := k.Apply(r.Evidence)
		if text := row.Problems[0].Text; row.Outcome != want || !strings.Contains(text, unexamined) {
			t.Errorf("%q: got %v, %q; want %v", unexamined, row.Outcome, text, want)
		}
	}
}
