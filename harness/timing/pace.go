package timing

import "time"

// Pace is the startup time of a cluster: how long it took until every node served. It shows how
// fast the store and the machine are: a JVM takes seconds to boot, and on a busy machine everything
// takes longer.
type Pace time.Duration

// usualPace is the startup time for which the default timeouts are chosen.
const usualPace = Pace(5 * time.Second)

// Extend scales a timeout in proportion to the startup time, if that is longer than usual.
// Otherwise it returns limit unchanged.
func (p Pace) Extend(limit time.Duration) time.Duration {
	return time.Duration(float64(limit) * max(1, float64(p)/float64(usualPace)))
}

// Allow is like [Pace.Extend], but adds at most one startup time. It is for a timeout that is
// already adapted to the store, such as a multiple of its election timeout.
func (p Pace) Allow(limit time.Duration) time.Duration {
	return min(p.Extend(limit), limit+time.Duration(p))
}

// StandbySetup returns how long the cluster may still be setting up its standbys after they first
// respond.
func (p Pace) StandbySetup() time.Duration { return time.Duration(p) / 4 }

// MaxTimeScale is the largest result of [Pace.Stretch].
const MaxTimeScale = 4

// Stretch returns the scale factor for the times of a run, from 1 to [MaxTimeScale], which lets a
// slow cluster recover between two faults. It is a multiple of 0.5, so that runs of the same store
// take the same time although their startup times differ.
func (p Pace) Stretch() float64 {
	return float64(min(max(2*p/usualPace, 2), 2*MaxTimeScale)) / 2
}
