package explore

import (
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/report/runreport"
)

func TestAKindOfFaultThatNeverTakesEffectIsTold(t *testing.T) {
	var e Effects
	skipped := runreport.Fault{Name: "pause", Outcome: runreport.Skipped, Reason: "no leader"}
	for run := range maxIneffectiveRuns {
		if got := e.suspectedIneffective(); len(got) > 0 {
			t.Errorf("%v is suspected after %d runs", got, run)
		}
		e.add([]runreport.Fault{skipped, skipped, {Name: "kill", Outcome: runreport.Installed}})
	}
	want := []string{"pause was tried in 3 runs, and never took effect: no leader"}
	if !slices.Equal(e.Missing(), want) || !slices.Equal(e.suspectedIneffective(), []string{"pause"}) {
		t.Errorf("got %q and %v, want %q and pause", e.Missing(), e.suspectedIneffective(), want)
	}
	e.add([]runreport.Fault{{Name: "pause", Outcome: runreport.Installed}})
	if e.add([]runreport.Fault{skipped}); e.Missing() != nil {
		t.Errorf("after a pause took effect: got %q", e.Missing())
	}
}
