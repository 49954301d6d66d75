package timing

import "time"

// Pace is how long a cluster took from its start until every node served. It shows how fast the
// store and the machine are: a JVM takes seconds to boot, and on a busy machine everything takes
// longer.
type Pace time.Duration

// usualPace is the pace for which the times in this project are chosen.
const usualPace = Pace(5 * time.Second)

// Extend returns the time limit for a cluster of this pace: limit itself for a cluster that is not
// slower than usual, and proportionally more for a slower one. Zero stays zero.
func (p Pace) Extend(limit time.Duration) time.Duration {
	return time.Duration(float64(limit) * max(1, float64(p)/float64(usualPace)))
}

// Allow is like [Pace.Extend], but adds at most the time of one boot. It is for a limit that
// already follows the store, as a multiple of its election timeout does.
func (p Pace) Allow(limit time.Duration) time.Duration {
	return min(p.Extend(limit), limit+time.Duration(p))
}

// MaxTimeScale is the largest result of [Pace.Stretch].
const MaxTimeScale = 4

// Stretch returns by how much to multiply the times of a run, so that a slow cluster recovers
// between two faults: at least 1 and at most 4. It is a multiple of 0.5, so that runs of the same
// store take the same time although their boot times differ.
func (p Pace) Stretch() float64 {
	return float64(min(max(2*p/usualPace, 2), 2*MaxTimeScale)) / 2
}
