package failure

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
)

// UpgradeStep is the first attempt of a run to upgrade a node.
type UpgradeStep struct {
	// From is when it began, and Op the index of its outcome in the history.
	From time.Duration
	Op   int64
}

// PrecedesUpgrade reports whether the named failure was over before the first node was upgraded, so
// that the new build cannot have caused it. Call it only for runs that planned an upgrade.
func (r *Run) PrecedesUpgrade(name cause.ID) bool {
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

// FailedBeforeUpgrade reports whether the run has failures, and all of them precede the upgrade.
func (r *Run) FailedBeforeUpgrade() bool {
	names := r.Failures()
	return len(names) > 0 && len(slices.DeleteFunc(names, r.PrecedesUpgrade)) == 0
}

// follows reports whether the upgrade began after all evidence of a finding. f.Time alone does not
// prove that: it may be the start of an outage that continued, or the time of a simulated crash
// from whose files the new build later failed to start.
func (u *UpgradeStep) follows(f check.Finding) bool {
	if len(f.Ops) == 0 {
		return f.Until > 0 && f.Until < u.From
	}
	return max(f.Time, f.Until) < u.From && slices.Max(f.Ops) < u.Op
}
