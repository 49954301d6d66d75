package harness

import "github.com/raftcheck/raftcheck/harness/internal/timeline"

// endWorkIfFailed ends the work if [Test.CertainFailure] names a failure, and records that. The
// heal and all later phases follow as usual, so checkers get the evidence that names the failure.
//
// It waits for the steps of the nemesis that are in progress: only the result of a step says which
// exits and outages it excuses.
func (in *interpreter) endWorkIfFailed() error {
	hasWorkLeft := in.workEnds > 0 && (!in.faultsOver || in.now() < in.workEnds)
	if in.certainFailure == nil || !hasWorkLeft || in.endsEarly || in.nemesisBusy > 0 {
		return nil
	}
	name := in.certainFailure()
	if name == "" {
		return nil
	}
	in.endsEarly = true
	return in.observe(timeline.EndedEarly, "", map[string]string{"failure": name})
}
