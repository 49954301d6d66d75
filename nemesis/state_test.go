package nemesis

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

func TestActiveFaultsAddsOverlappingFaults(t *testing.T) {
	early, late := &wire.Skew{Rate: 2}, &wire.Skew{Offset: time.Hour}
	to := func(l wire.Link) map[sut.NodeID]wire.Link {
		return map[sut.NodeID]wire.Link{"n2": l}
	}
	for name, c := range map[string]struct{ first, second, want faultState }{
		"a suspended process that is killed is dead": {
			faultState{process: cluster.Stop}, faultState{process: cluster.Kill},
			faultState{process: cluster.Kill}},
		"a dead process stays dead": {
			faultState{process: cluster.Kill}, faultState{process: cluster.Stop},
			faultState{process: cluster.Kill}},
		"links are cut from all nodes of both": {
			faultState{cutFrom: []sut.NodeID{"n3", "n2"}}, faultState{cutFrom: []sut.NodeID{"n2", "n4"}},
			faultState{cutFrom: []sut.NodeID{"n2", "n3", "n4"}}},
		"delays add up, the lower rate and the higher loss hold": {
			faultState{links: to(wire.Link{Delay: 2, Rate: 9, Loss: 0.1})},
			faultState{links: to(wire.Link{Delay: 3, Rate: 8, Loss: 0.2})},
			faultState{links: to(wire.Link{Delay: 5, Rate: 8, Loss: 0.2})}},
		"the later clock skew wins": {
			faultState{wall: early, monotonic: early}, faultState{wall: late},
			faultState{wall: late, monotonic: early}},
		"the tighter limit holds": {
			faultState{limits: cluster.Limits{CPU: 0.1}},
			faultState{limits: cluster.Limits{CPU: 0.2, Memory: 5}},
			faultState{limits: cluster.Limits{CPU: 0.1, Memory: 5}}},
		"a disk has the errors of both": {
			faultState{disk: wire.DiskFaults{Full: true}},
			faultState{disk: wire.DiskFaults{SyncDelay: 5}},
			faultState{disk: wire.DiskFaults{Full: true, SyncDelay: 5}}},
	} {
		t.Run(name, func(t *testing.T) {
			var l activeFaults
			l.set(partID{step: 1}, faultStates{"n1": c.first})
			l.set(partID{step: 2}, faultStates{"n1": c.second})
			both := cmp.AllowUnexported(faultState{})
			if diff := cmp.Diff(c.want, l.stateOf("n1"), both); diff != "" {
				t.Errorf("together (-want +got):\n%s", diff)
			}
			l.set(partID{step: 2}, nil)
			if diff := cmp.Diff(faultState{}.plus(c.first), l.stateOf("n1"), both); diff != "" {
				t.Errorf("when the second is healed (-want +got):\n%s", diff)
			}
		})
	}
}
