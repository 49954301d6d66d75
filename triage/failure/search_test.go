package failure

import (
	"testing"
	"time"
)

func TestShortfallOfASearch(t *testing.T) {
	for want, runs := range map[string]Tally{
		"":                         {Valid: 9, Known: 1, Unknown: 10},
		"no run had a verdict":     {Unknown: 3},
		"most runs had no verdict": {Valid: 10, Unknown: 11},
		"4 runs had a verdict, but the search needs 10 (--budget 7m should be enough)": {Valid: 4},
	} {
		if got := runs.Shortfall(MinRuns, 2*time.Minute); got != want {
			t.Errorf("%v: got %q, want %q", runs, got, want)
		}
	}
}

func TestWhatASearchRulesOut(t *testing.T) {
	const want = "no failure in 412 runs: a bug that occurs in more than 0.73 % of runs is ruled " +
		"out (95 % confidence)"
	if got := (Tally{Valid: 412, Unknown: 9}).RuledOut(); got != want {
		t.Errorf("got %q", got)
	}
}
