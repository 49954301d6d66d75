package harness

import (
	"time"

	"github.com/raftcheck/raftcheck/harness/timeline"
)

// failureWatch ends a run early once a failure is certain.
type failureWatch struct {
	// poll is [Test.CertainFailure], or nil once it has reported a failure.
	poll func(completeUntil time.Time, hasCrashed bool) string
	// endPhases is set if the run skips all phases after the failure, except for the final heal.
	// Otherwise only the work ends, since checkers need the later phases to classify the failure.
	endPhases func()
}

// endIfFailed ends the run early if [Test.CertainFailure] reports a failure, and records that.
func (in *interpreter) endIfFailed() error {
	w := &in.failureWatch
	stops := w.endPhases != nil
	hasWorkLeft := in.workEnds > 0 && (!in.faultsOver || in.now() < in.workEnds) && !in.endsEarly
	if w.poll == nil || !hasWorkLeft && !stops {
		return nil
	}
	// The history lacks the results of running nemesis steps, which may yet explain a failure. So it
	// is complete only up to the start of the oldest running step.
	completeUntil := time.Now()
	if len(in.stepsBegan) > 0 {
		completeUntil = in.stepsBegan[0]
	}
	name := w.poll(completeUntil, len(in.crashedMembers()) > 0)
	if name == "" {
		return nil
	}
	w.poll, in.endsEarly = nil, true
	value := map[string]any{"failure": name}
	if stops {
		value["stopped"] = true
		w.endPhases()
	}
	return in.observe(timeline.EndedEarly, "", value)
}
