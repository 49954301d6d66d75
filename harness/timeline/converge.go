package timeline

import "time"

// Convergence is the time in which replicas that nothing disturbs are expected to catch up.
const Convergence = time.Second

// HadTimeToConverge reports whether a read that began at readAt should see, on any replica, a
// change that was acknowledged at changedAt. At least [Convergence] must have passed since the
// change. As much must have passed since the last fault, unless the read is one of the final reads,
// which begin after the cluster has recovered.
func (t *Timeline) HadTimeToConverge(changedAt, readAt time.Duration) bool {
	if t.attached.IsPassive() { // only the user knows for how long a replica may be cut off
		return t.recoveryLimit > 0 && readAt-t.recoveryLimit >= changedAt
	}
	if readAt-Convergence < changedAt {
		return false
	}
	// The body runs if any fault was active shortly before the read.
	for range t.During(Interval{readAt - Convergence, readAt}) {
		return readAt >= t.finalReadsAt
	}
	return true
}
