package harness

import (
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/timing"
)

// readOnlyPeriod is a period around a heal in which only the read-only clients work. It reveals a
// node that catches up only when a client writes; with the usual clients, a write would come at
// once.
type readOnlyPeriod struct {
	limit time.Duration // the longest duration of the period after the heal
	heals int
	until time.Duration // the end of the period; 0 outside of a period
}

// healsPerReadOnlyPeriod says that one in this many heals has a read-only period, beginning with
// the first heal. Every heal of the liveness phase also has one, since there no other fault cuts
// the period short.
const healsPerReadOnlyPeriod = 3

// faultBegins records that the nemesis begins to inject or heal a fault. That ends a read-only
// period, and a heal may begin a new period.
func (c *readOnlyPeriod) faultBegins(op *history.Op) {
	c.until = 0
	var v timeline.FaultRecord
	if !v.Decode(op.Value, &v.Action, &v.Scenario) || v.Action != "heal" {
		return
	}
	if c.heals%healsPerReadOnlyPeriod == 0 || v.Scenario == timing.Ending {
		c.until = history.Never
	}
	c.heals++
}

// faultEnds records that the nemesis has finished the injection or the heal, and sets the deadline
// of a read-only period.
func (c *readOnlyPeriod) faultEnds(now time.Duration) {
	if c.until > 0 {
		c.until = now + c.limit
	}
}

// isReadOnly reports whether only the read-only clients may work now. The period ends when reads
// succeed again on the nodes as they did in the baseline, or at its deadline. While another fault
// is active, some nodes cannot answer, and a read on any node ends the period.
func (in *interpreter) isReadOnly(now time.Duration) bool {
	if in.readOnly.until == 0 || len(in.readers.ops) == 0 { // the readers may have nothing to read
		return false
	}
	var nodes []string
	if len(in.counts.Broken) == 0 {
		nodes = namesOf(in.serving)
	}
	answered := in.service.sinceFault.Reads().Includes(in.service.baseline.Reads(), nodes)
	if in.nemesisBusy == 0 && answered || now >= in.readOnly.until || in.tooManyCrashed() {
		in.readOnly.until = 0
	}
	return in.readOnly.until > 0
}
