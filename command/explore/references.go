package explore

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
)

// referenceShare is the part of a search's time that may go into reference runs, which repeat the
// store's own requests on a calm cluster.
const referenceShare = 0.2

// referenceBudget keeps the reference runs of a search to their share.
type referenceBudget struct{ spent, total time.Duration }

// add takes note of the phases of a run.
func (b *referenceBudget) add(phases []timing.Phase) {
	for _, p := range phases {
		if b.total += p.Took; p.Name == timing.ReferencePhase {
			b.spent += p.Took
		}
	}
}

// whyNone returns [run.Request.NoReference] for a run with these steps. It reserves half of the
// share for the runs in which faults meet writes, since only a reference run shows what that does.
func (b *referenceBudget) whyNone(steps []nemesis.Step) api.Reason {
	share := referenceShare
	if !slices.ContainsFunc(steps, func(s nemesis.Step) bool { return s.Meets != "" }) {
		share /= 2
	}
	if float64(b.spent) > share*float64(b.total) {
		return run.ReferenceShareIsUsed
	}
	return ""
}
