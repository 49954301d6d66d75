package report_test

import (
	"html"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/check"
)

var (
	groupSummary = regexp.MustCompile(`<details class="group"( open)?>\s*<summary>(.*)</summary>`)
	tag          = regexp.MustCompile(`<[^>]*>`)
)

// groupsOf returns the heading of each group on the page of these results, and whether it is open.
func groupsOf(t *testing.T, results ...check.Result) (lines []string) {
	t.Helper()
	page := render(t, sample{Results: results}, renderings["html"])
	for _, m := range groupSummary.FindAllStringSubmatch(string(page), -1) {
		_, line, _ := strings.Cut(html.UnescapeString(tag.ReplaceAllString(m[2], "")), " ")
		lines = append(lines, line+strings.Replace(m[1], " ", "; ", 1))
	}
	return lines
}

func TestAGroupIsOpenOnlyIfAPromiseIsBrokenOrUndecided(t *testing.T) {
	for _, c := range []struct {
		name    string
		results []check.Result
		want    []string
	}{
		{"kept promises are folded, in the order of the groups", []check.Result{
			{Checker: "trace-logs", Validity: check.NotObservable},
			{Checker: "rest", Validity: check.NotObservable},
			{Checker: "recovery", Validity: check.Valid},
			{Checker: "linearizability", Validity: check.Valid},
		}, []string{"valid Data 1 kept", "partly checked Service 1 kept, 1 not observable",
			"not observable Raft's rules 1 not observable"}},
		{"a broken promise opens its own group", []check.Result{
			{Checker: "set", Validity: check.Valid},
			{Checker: "trace-logs", Validity: check.Valid},
			{Checker: "trace-reads"},
			{Checker: "replicas-agree", Validity: check.Invalid},
		}, []string{"valid Data 1 kept", "INVALID Raft's rules 1 BROKEN, 1 undecided, 1 kept; open"}},
		{"an undecided promise does too", []check.Result{{Checker: "coverage"}},
			[]string{"UNKNOWN Service 1 undecided; open"}},
		{"checkers of other versions and tools have a group", []check.Result{
			{Checker: "stack", Validity: check.Valid},
			{Checker: "trace-witnesses", Validity: check.Valid},
		}, []string{"valid Data 1 kept", "valid Raft's rules 1 kept"}},
	} {
		if d := cmp.Diff(groupsOf(t, c.results...), c.want); d != "" {
			t.Errorf("%s (-got +want)\n%s", c.name, d)
		}
	}
}

// A new checker in package check would be shown as a promise about data if groupOf did not name it.
func TestOnlyCheckersOfWorkloadsAreAboutData(t *testing.T) {
	all := slices.Concat(check.Stock(), check.Traces(), []check.Checker{check.Reexecution(nil)})
	for _, c := range all {
		got := groupsOf(t, check.Result{Checker: c.Name()})
		if len(got) != 1 || strings.Contains(got[0], "Data") {
			t.Errorf("%s: got %q, want another group; add it to groupOf", c.Name(), got)
		}
	}
}

func TestTheFindingComesFirstAndPromisesLinkToTheProof(t *testing.T) {
	rest := string(render(t, staleRun(t, 1), renderings["html"]))
	const proof = "linearizability-stale-read"
	for _, want := range []string{
		"<h1>INVALID</h1>", "<strong>Stale read on n1.</strong>", `class="command"`, "</header>",
		`id="` + proof + `"`, `class="lane proc"`, "expected 77002", `class="lane proc folded"`,
		"<h4>Evidence</h4>", "<h4>Faults</h4>", `href="#` + proof + `"`,
		`id="charts"`, `id="nodes"`, `id="properties"`, `href="#` + proof + `"`, `id="faults"`,
	} {
		var found bool
		if _, rest, found = strings.Cut(rest, want); !found {
			t.Fatalf("%s is missing, or comes too early", want)
		}
	}
}
