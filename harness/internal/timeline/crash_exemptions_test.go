package timeline

import (
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/internal/testkit/manualtest"
)

// The tests of the checker node-health exercise the exemptions, on whole histories.

func TestManualListsTheCrashExemptions(t *testing.T) {
	got, _ := manualtest.Read(t, "../../../docs/reference/PROMISES.md", "Exempt crashes").Rows()
	var want []string
	for _, row := range crashExemptions {
		want = append(want, row.name)
	}
	if !slices.Equal(got, want) {
		t.Errorf("the manual has %q, want %q", got, want)
	}
}
