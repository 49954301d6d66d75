package harness

import (
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/timing"
)

// TestClusterWorksWithoutABaseline injects the first fault before the first answer.
func TestClusterWorksWithoutABaseline(t *testing.T) {
	in := &interpreter{}
	in.service.noteFaultChange(time.Second)
	if in.works() {
		t.Error("works() = true before the first answer")
	}
	in.service.add(&history.Op{F: "read", Node: "n1", Type: history.Ok}, 2*time.Second)
	if !in.works() {
		t.Error("works() = false after an answer")
	}
}

func TestFinalPhaseIsShortIfNothingSucceeds(t *testing.T) {
	in := &interpreter{healed: true, service: serviceTracker{faultSeen: true}}
	in.service.add(&history.Op{F: "dequeue", Node: "n1", Type: history.Fail}, time.Second)
	if got := in.finalWaitLimit(time.Hour); got != timing.ShortWait {
		t.Errorf("after a refusal it waits for %v, want %v", got, timing.ShortWait)
	}
	in.service.add(&history.Op{F: "dequeue", Node: "n1", Type: history.Ok}, time.Second)
	if got := in.finalWaitLimit(time.Hour); got != time.Hour {
		t.Errorf("after a success it waits for %v, want an hour", got)
	}
}
