package failure

import (
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
)

func TestAnExitHasTheMessageOfItsCrash(t *testing.T) {
	got := patterns(
		finding("node panicked", "n1", "n1 printed in line 3 of its log: panic: gap"),
		finding("node panicked", "n1", "n1 printed at 1.5 s: panic: nil map, in wal.Open\n  No fault"),
		finding("node died", "n1", "exit code 2,\n  panic: gap\n  panic: nil map\n  wal.Open()"),
		finding("node died", "n1", "exit code 2,\n  the end of a long stack trace"),
		finding("node died", "n1", "exit code 139,\n  working"),
		finding("node died", "n2", "exit code 134,\n  log.c:7: Assertion `n > 0' failed."),
		finding("node died", "n3", "exit code 2,"),
	)
	want := []string{"gap", "nil map, in wal.Open", "nil map, in wal.Open", "gap", "exit code 139",
		"log.c:#: Assertion `n > #' failed.", "exit code 2"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAnExitWithoutACrashHasItsCodeAndLastLine(t *testing.T) {
	for text, want := range map[string]string{
		"exit code 1,\n  up\n  Tue Dec 29 7:01 PM bad term 3": "exit code 1: bad term #",
		"exit code 255,\n  no manifest":                       "exit code 255: no manifest",
		"exit code -1,\n  working":                            "exit code -1",
		"exit code 137, It had run out of memory.\n  working": "exit code 137: out of memory",
	} {
		if got := patterns(finding("node died", "n1", text))[0]; got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestAProblemShowsItsRealExample(t *testing.T) {
	r := broken(finding("node died", "n1",
		"It ended with exit code 1, alas. The last lines of its log then:\n  12:00:01 bad term 3"))
	if p := r.Problems[0]; p.Quote != "exit code 1: bad term 3" ||
		p.Headline != "Node crashed on n1. It ended with exit code 1, alas." {
		t.Errorf("got %+v", p)
	}
	f := finding(string(class.CommittedWithoutMajority), "n1", "Summary.\nIt failed.")
	r = broken(f)
	if got := r.Variants(r.Failures()[0]); got != nil {
		t.Errorf("the evidence became the variants %q", got)
	}
}

func finding(class, node, text string) check.Finding {
	return check.Finding{Class: class, Node: node, Text: text}
}

func broken(found ...check.Finding) Run {
	v := check.Verdict{Results: []check.Result{{Validity: check.Invalid, Findings: found}}}
	v.Upgrade()
	return NewRun(check.Invalid, v.Results, nil, "")
}

func patterns(found ...check.Finding) (all []string) {
	r := broken(found...)
	for _, m := range r.messages(r.Results[0]) {
		all = append(all, m.Pattern)
	}
	return all
}
