package timeline

import "time"

// Convergence is the time in which replicas that nothing disturbs are expected to catch up.
const Convergence = time.Second

// HadTimeToConverge reports whether a read that began at read should see, on any replica, a change
// that was acknowledged at changed. The read must have begun a second after the change, and either
// a second after the last fault, or in the final phase of the run, when everything worked again.
func (t *Timeline) HadTimeToConverge(changed, read time.Duration) bool {
	if t.attached.IsPassive() { // only the user knows for how long a replica may be cut off
		return t.recovery > 0 && read-t.recovery >= changed
	}
	if read-Convergence < changed {
		return false
	}
	for range t.During(Interval{read - Convergence, read}) {
		return read >= t.final
	}
	return true
}
