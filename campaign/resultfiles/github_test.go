package resultfiles

import (
	"strings"
	"testing"
)

func TestALongSummaryIsCutBetweenLines(t *testing.T) {
	text := strings.Repeat("| a line of a table |\n", 100)
	for maxBytes, want := range map[int]int{len(text): 100, 1000: 42, 80: 0, -5: 0} {
		got := string(firstLines([]byte(text), maxBytes))
		if n := strings.Count(got, "| a line of a table |\n"); n != want || len(got) > max(maxBytes, 0) {
			t.Errorf("%d bytes of space: %d lines in %d bytes, want %d lines", maxBytes, n, len(got), want)
		}
		if cut := strings.Contains(got, "summary.md"); cut != (want > 0 && want < 100) {
			t.Errorf("%d bytes of space: says that there is more: %t", maxBytes, cut)
		}
	}
}
