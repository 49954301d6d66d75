package failure

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/timing"
)

// Skips returns the phases that a run does not need in order to show the failure or to rule it out.
// isStory says that the plan lists the store's own requests. A run that has not shown the failure
// always has the heal, the recovery and the final reads, since any of them may provoke it.
func (t *Target) Skips(isStory bool) (s timing.Skips) {
	if t.Name.IsZero() || len(t.Checkers) == 0 { // it may need any phase
		return s
	}
	isFoundBy := func(checker string) bool { return slices.Contains(t.Checkers, checker) }
	// The history records nothing while the nodes are idle, but their logs go on.
	onlyLogsShow := t.Alarms != nil || slices.ContainsFunc(t.Checkers, check.ReadsTraces)
	s.Idle = !isFoundBy(check.Rest{}.Name()) && !onlyLogsShow
	s.CrashStates = !isFoundBy(check.CrashStates{}.Name())
	// Without a story, a reference run may be the only evidence for the other promises about requests.
	s.Reference = isStory && !isFoundBy(api.SameAsReference)
	// An exit proves a crash. Other failures get their final names from the later phases.
	s.AfterFailure = s.Idle && slices.Equal(t.Checkers, []string{check.NodeHealth{}.Name()})
	return s
}
