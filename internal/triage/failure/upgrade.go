package failure

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
)

// UpgradeStep is the first attempt of a run to upgrade a node.
type UpgradeStep struct {
	// From is when it began, and Op the index of its outcome in the history.
	From time.Duration
	Op   int64
}

// PrecedesUpgrade reports whether the named failure was over before the second build of a run could
// have had a part in it. It is for runs that were meant to upgrade their nodes.
func (r *Run) PrecedesUpgrade(name string) bool {
	precedes := false
	for _, p := range r.Problems {
		if !p.reproduces(name) {
			continue
		}
		if r.Upgrade == nil {
			return true
		}
		for _, f := range r.FindingsOf(p) {
			if f.Time == 0 { // a panic in a log has no time, but the exit that follows has
				continue
			}
			if precedes = r.Upgrade.follows(f); !precedes {
				return false
			}
		}
	}
	return precedes
}

// FailedBeforeUpgrade reports whether the run has failures, and each [Run.PrecedesUpgrade].
func (r *Run) FailedBeforeUpgrade() bool {
	names := r.Failures()
	return len(names) > 0 && len(slices.DeleteFunc(names, r.PrecedesUpgrade)) == 0
}

// follows reports whether all evidence of a finding comes before the step. A time alone does not
// show that: it may be the start of an outage, or a crash state on which the second build failed.
func (u *UpgradeStep) follows(f check.Finding) bool {
	if len(f.Ops) == 0 {
		return f.Until > 0 && f.Until < u.From
	}
	return max(f.Time, f.Until) < u.From && slices.Max(f.Ops) < u.Op
}
