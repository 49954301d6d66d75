package outage

import (
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/internal/testkit/manualtest"
)

// The checkers' tests exercise the exemptions, on whole histories.

func TestManualListsTheExemptions(t *testing.T) {
	got, results := manualtest.Read(t, "../../../docs/reference/PROMISES.md", "Availability").Rows()
	words := map[Verdict]string{Exempt: "exempt", Undecided: "unknown"}
	var want []string
	for _, e := range exemptions {
		name := string(e.name)
		want = append(want, name)
		if results[name] != words[e.verdict] {
			t.Errorf("%s: the manual has %q, want %q", name, results[name], words[e.verdict])
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("the manual has %q, want %q", got, want)
	}
}
