package harness

import (
	"time"

	"github.com/raftcheck/raftcheck/harness/internal/timeline"
)

// endWorkIfFailed ends the work if [Test.CertainFailure] names a failure, and records that. The
// heal and all later phases follow as usual, so checkers get the evidence that names the failure.
func (in *interpreter) endWorkIfFailed() error {
	hasWorkLeft := in.workEnds > 0 && (!in.faultsOver || in.now() < in.workEnds)
	if in.certainFailure == nil || !hasWorkLeft || in.endsEarly {
		return nil
	}
	settled := time.Now()
	if len(in.stepsBegan) > 0 {
		settled = in.stepsBegan[0]
	}
	name := in.certainFailure(settled)
	if name == "" {
		return nil
	}
	in.endsEarly = true
	return in.observe(timeline.EndedEarly, "", map[string]string{"failure": name})
}
