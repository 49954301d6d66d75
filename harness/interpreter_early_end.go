package harness

import (
	"time"

	"github.com/raftcheck/raftcheck/harness/timeline"
)

// endWorkIfFailed ends the work phase early if [Test.CertainFailure] reports a failure, and records
// the early end. The final heal and all later phases still run, since checkers need their evidence
// to classify the failure.
func (in *interpreter) endWorkIfFailed() error {
	hasWorkLeft := in.workEnds > 0 && (!in.faultsOver || in.now() < in.workEnds)
	if in.certainFailure == nil || !hasWorkLeft || in.endsEarly {
		return nil
	}
	// The history lacks the results of running nemesis steps, which may yet explain a failure. So it
	// is complete only up to the start of the oldest running step.
	completeUntil := time.Now()
	if len(in.stepsBegan) > 0 {
		completeUntil = in.stepsBegan[0]
	}
	name := in.certainFailure(completeUntil)
	if name == "" {
		return nil
	}
	in.endsEarly = true
	return in.observe(timeline.EndedEarly, "", map[string]string{"failure": name})
}
