package harness

import (
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timing"
)

// TestClusterWorksWithoutABaseline injects the first fault before the first response.
func TestClusterWorksWithoutABaseline(t *testing.T) {
	in := &interpreter{requests: noRequests{}}
	in.service.recordFaultChange(time.Second)
	if in.works() {
		t.Error("works() = true before the first response")
	}
	in.service.add(&history.Op{F: "read", Node: "n1", Type: history.Ok}, 2*time.Second)
	if !in.works() {
		t.Error("works() = false after an answer")
	}
}

func TestFinalPhaseIsShortIfNothingSucceeds(t *testing.T) {
	in := &interpreter{requests: noRequests{}, healed: true, service: serviceTracker{faultSeen: true}}
	in.service.add(&history.Op{F: "dequeue", Node: "n1", Type: history.Fail}, time.Second)
	if got := in.finalWaitLimit(time.Hour); got != timing.ShortWait {
		t.Errorf("after a refusal it waits for %v, want %v", got, timing.ShortWait)
	}
	in.service.add(&history.Op{F: "dequeue", Node: "n1", Type: history.Ok}, time.Second)
	if got := in.finalWaitLimit(time.Hour); got != time.Hour {
		t.Errorf("after a success it waits for %v, want an hour", got)
	}
}

func TestAMemberWithoutWritersOwesOnlyReads(t *testing.T) {
	in := &interpreter{requests: noRequests{}, coveredNodes: 2}
	in.setNodes([]sut.Node{{ID: "n1"}, {ID: "n2"}, {ID: "n3"}})
	in.readers.Rate = 1
	for _, node := range []string{"n1", "n2"} {
		for _, f := range []string{"read", "write"} {
			in.service.baseline.Add(f, node, history.Ok)
			in.service.sinceFault.Add(f, node, history.Ok)
		}
	}
	if in.survivorsServe() {
		t.Error("the cluster has recovered before n3 has served a read")
	}
	if in.service.sinceFault.Add("read", "n3", history.Ok); !in.survivorsServe() {
		t.Error("the cluster has not recovered after n3 has served a read")
	}
}
