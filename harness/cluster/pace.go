package cluster

import (
	"time"

	"github.com/raftcheck/raftcheck/harness/timing"
)

// Pace is the startup time of a cluster: how long it took until every node served requests. It
// shows how fast the store and the machine are: a JVM takes seconds to boot, and on a busy machine
// everything takes longer.
type Pace time.Duration

// Extend scales a time limit for a cluster with this startup time. The limit is unchanged unless
// the cluster started more slowly than usual, and then grows in proportion. Zero stays zero.
func (p Pace) Extend(limit time.Duration) time.Duration {
	return timing.Pace(p).Extend(limit)
}

// Stretch returns the factor, from 1 to 4, by which to scale the durations of a run so that a slow
// cluster can recover between two faults. The factor is a multiple of 0.5, so that small
// differences in startup time do not change the length of a run.
func (p Pace) Stretch() float64 {
	return timing.Pace(p).Stretch()
}
