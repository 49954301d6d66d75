package nemesis

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/timing"
)

// mode says what an [agenda] does when a fault does not take effect, or when the cluster does not
// recover.
type mode int

const (
	// normalMode is for a run that must test every fault of its plan. A fault that never took effect
	// is retried, and steps begin even if the cluster has not recovered in time.
	normalMode mode = iota
	// searchMode is for a run that is one of many. A fault is retried only if no fault has taken
	// effect. Steps wait for an overdue recovery, and the plan stops if the cluster does not recover,
	// since a restart could hide the failure.
	searchMode
)

// mode returns the mode in which s runs. The mode belongs to the plan and not to the command, so
// that a replay behaves like the original run. Plan files and regression files have no key for it:
// the names of the scenarios decide it.
func (s Schedule) mode() mode {
	if slices.ContainsFunc(s.Steps, Step.needsSearchMode) {
		return searchMode
	}
	return normalMode
}

// needsSearchMode reports whether s belongs to the liveness phase, which a search adds to each of
// its plans, or to a focused scenario, each of whose rounds would wait for a stuck node again.
func (s Step) needsSearchMode() bool { return s.inLivenessPhase() || s.Scenario == timing.Focused }
