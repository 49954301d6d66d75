package trace

import (
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/harness/finding/limit"
)

func TestAFrequentViolationDoesNotHideARareOne(t *testing.T) {
	most := limit.TraceFindings.Value()
	got := firstFindings(append(slices.Repeat([]Finding{{Class: "frequent"}}, 2*most),
		Finding{Class: "rare"}))
	if len(got) != most+1 || got[most].Class != "rare" {
		t.Errorf("got %v, want %d frequent findings and the rare one", got, most)
	}
}
