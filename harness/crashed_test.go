package harness

import (
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// TestWorkEndsWhenAllNodesHaveCrashed feeds an interpreter with what is observed of two nodes.
func TestWorkEndsWhenAllNodesHaveCrashed(t *testing.T) {
	in := &interpreter{crashed: map[string]bool{}}
	in.setNodes([]sut.Node{{ID: "n1"}, {ID: "n2"}})
	exit := func(asked bool) any { return exitValue(cluster.Exit{Code: 1, Asked: asked}) }
	for i, o := range []struct {
		f, node string
		value   any
		want    bool
	}{
		{"exit", "n1", exit(false), false},
		{"exit", "n2", exit(true), false}, // it is started again
		{"exit", "n2", exit(false), true},
		{"status", "n1", sut.Status{}, false},
		{"exit", "n1", exit(false), true},
	} {
		op := observation(0, o.f, o.node, o.value)
		if in.trackCrashes(&op); in.tooManyCrashed() != o.want {
			t.Errorf("after observation %d, %s of %s: tooManyCrashed() = %v", i, o.f, o.node, !o.want)
		}
	}
}

func TestARunEndsWhenNoMajorityIsLeftAfterTheHeal(t *testing.T) {
	in := &interpreter{crashed: map[string]bool{"n1": true, "n2": true}}
	in.setNodes([]sut.Node{{ID: "n1"}, {ID: "n2"}, {ID: "n3"}})
	if in.tooManyCrashed() {
		t.Error("the work ended although a fault may start the nodes again")
	}
	if in.healed = true; !in.tooManyCrashed() {
		t.Error("the run waits for a cluster of which only one node of three is left")
	}
	if delete(in.crashed, "n1"); in.tooManyCrashed() {
		t.Error("the run ended although a majority is left")
	}
}

func TestExitsDuringACustomFaultDoNotEndTheWork(t *testing.T) {
	const fault = `{"step":1,"custom":true,"harms":["ends_process"],`
	in := &interpreter{crashed: map[string]bool{}}
	in.setNodes([]sut.Node{{ID: "n1"}})
	exit := observation(0, "exit", "n1", exitValue(cluster.Exit{Code: 1}))
	in.trackStepsAllowingExits(&history.Op{Type: history.Invoke, Value: []byte(fault + `"action":"inject"}`)})
	if in.trackCrashes(&exit); in.tooManyCrashed() {
		t.Error("the work ended although the heal of the fault starts the node again")
	}
	in.trackStepsAllowingExits(&history.Op{
		Type: history.Info, Value: []byte(fault + `"action":"heal","outcome":"healed"}`),
	})
	if in.trackCrashes(&exit); !in.tooManyCrashed() {
		t.Error("the work goes on although the only node crashed after the heal")
	}
}

// The nemesis waits for the survivors to recover. If it did not wait for a member that exited when
// it was removed, it would kill the others before that member has joined again.
func TestARemovedMemberThatExitsIsASurvivor(t *testing.T) {
	in := &interpreter{crashed: map[string]bool{}}
	in.setNodes([]sut.Node{{ID: "n1"}, {ID: "n2"}})
	const step = `{"step":1,"harms":["changes_members"],`
	exit := func(node string) {
		op := observation(0, "exit", node, exitValue(cluster.Exit{}))
		in.trackCrashes(&op)
	}
	in.trackStepsAllowingExits(&history.Op{Type: history.Invoke, Value: []byte(step + `"action":"inject"}`)})
	exit("n1")
	in.trackStepsAllowingExits(&history.Op{Type: history.Info, Value: []byte(step + `"outcome":"healed"}`)})
	exit("n2")
	if got := in.survivors(in.members); !slices.Equal(got, []string{"n1"}) {
		t.Errorf("survivors() = %v, want [n1]", got)
	}
}

func TestReadersDoNotWaitAfterAMajorityHasCrashed(t *testing.T) {
	in := &interpreter{crashed: map[string]bool{"n2": true}, runningSteps: 1}
	in.setNodes([]sut.Node{{ID: "n1"}, {ID: "n2"}, {ID: "n3"}})
	in.readOnly.until, in.readers.ops = history.Never, []history.Op{{F: "read"}}
	if !in.isReadOnly(0) {
		t.Fatal("the read-only period ended during the heal")
	}
	if in.crashed["n1"] = true; in.isReadOnly(0) {
		t.Error("the read-only period goes on although no majority is left")
	}
}
