package explore

import (
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/nemesis"
)

func TestReferenceRunsKeepToTheirShare(t *testing.T) {
	const runs, runTime = 400, 10 * time.Second
	for cost, wantAllInFlight := range map[time.Duration]bool{time.Second: true, time.Minute: false} {
		var b referenceBudget
		made, inFlight := 0, 0
		for n := range runs {
			var steps []nemesis.Step
			if n%4 == 0 {
				steps = []nemesis.Step{{Meets: "leader"}}
			}
			phases := []timing.Phase{{Name: "work", Took: runTime}}
			if b.whyNone(steps) == "" {
				phases = append(phases, timing.Phase{Name: timing.ReferencePhase, Took: cost})
				made, inFlight = made+1, inFlight+len(steps)
			}
			b.add(phases)
		}
		// A fifth of the whole adds a quarter, and the last run may go beyond that.
		added := float64(time.Duration(made)*cost) / float64(runs*runTime)
		if added > 0.27 || inFlight == 0 || (inFlight == runs/4) != wantAllInFlight {
			t.Errorf("at %v each, %d runs add %.2f, and %d met a write", cost, made, added, inFlight)
		}
	}
}
