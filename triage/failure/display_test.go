package failure

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
)

func TestARunAndItsProblemHaveTheSameName(t *testing.T) {
	for _, c := range []struct{ class, text, title, stored string }{
		{"version went back", "A read.", "Stale read on n1", "stale read"},
		{"gap", "A watcher.", "Missed watch event on n1", "lost update"},
		{"term forgotten", "n1 restarted.", "Term lost after restart", "term forgotten"},
		{"term forgotten", "n12 saw it.", "Term lost after restart on n1", "term forgotten"},
	} {
		f := check.Finding{Class: c.class, Node: "n1", Text: c.text}
		run := NewRun(check.Invalid,
			[]check.Result{{Validity: check.Invalid, Findings: []check.Finding{f}}}, nil, "")
		p := &run.Problems[0]
		if got := run.Title(f); got != c.title || p.Failure().String() != c.stored ||
			!strings.EqualFold(strings.TrimSuffix(got, " on n1"), DisplayName(p)) {
			t.Errorf("%s: got %q and %q, stored as %q; want %q, stored as %q", c.class, got,
				DisplayName(p), p.Failure(), c.title, c.stored)
		}
	}
}
