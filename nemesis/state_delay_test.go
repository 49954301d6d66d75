package nemesis

import (
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

func TestEffectsHaveADelayOnlyIfNothingElseHappens(t *testing.T) {
	toN2 := func(l wire.Link) faultState {
		return faultState{links: map[sut.NodeID]wire.Link{"n2": l}, seed: 1}
	}
	for _, c := range []struct {
		state faultState
		want  time.Duration
	}{
		{faultState{disk: wire.DiskFaults{SyncDelay: 5}}, 5},
		{faultState{disk: wire.DiskFaults{SyncDelay: 5, Full: true}}, 0},
		{toN2(wire.Link{Delay: 5, Jitter: 2}), 7},
		{toN2(wire.Link{Delay: 5, Loss: 0.1}), 0},
	} {
		effects := faultStates{"n1": c.state}.effects()
		if got := max(effects["n1"].Delay, effects["n2"].Delay); got != c.want {
			t.Errorf("%+v: got %v, want %v", c.state, got, c.want)
		}
	}
}
