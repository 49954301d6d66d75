package harness

import (
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timing"
)

// readOnlyPeriod is a period around a heal in which only the read-only clients work. It reveals a
// node that catches up only when a client writes; with the usual clients, a write would come at
// once.
type readOnlyPeriod struct {
	limit time.Duration // the longest duration of the period after the heal
	// heals counts the heals so far.
	heals int
	until time.Duration // the end of the period; 0 outside of a period
}

// healsPerReadOnlyPeriod says that one in this many heals has a read-only period, beginning with
// the first heal. In the liveness phase at the end of a plan ([timing.Ending]) every heal has such
// a period, since no other fault can cut it short there.
const healsPerReadOnlyPeriod = 3

// stepBegins records that the nemesis begins to inject or heal a fault. That ends a read-only
// period, and a heal may begin a new period.
func (p *readOnlyPeriod) stepBegins(op *history.Op) {
	p.until = 0
	var record timeline.FaultRecord
	if !record.Decode(op.Value, &record.Action, &record.Scenario) || record.Action != "heal" {
		return
	}
	if p.heals%healsPerReadOnlyPeriod == 0 || timing.PolicyOf(record.Scenario).TestsLiveness {
		p.until = history.Never // until stepEnds sets the deadline
	}
	p.heals++
}

// stepEnds records that the nemesis has finished the injection or the heal, and sets the deadline
// of a read-only period.
func (p *readOnlyPeriod) stepEnds(now time.Duration) {
	if p.until > 0 {
		p.until = now + p.limit
	}
}

// isReadOnly reports whether only the read-only clients may work now. The period ends when reads
// succeed again on the nodes as they did in the baseline, or at its deadline. While another fault
// is active, some nodes cannot respond, so a successful read on any node ends the period.
func (in *interpreter) isReadOnly(now time.Duration) bool {
	if in.readOnly.until == 0 || len(in.readers.ops) == 0 { // the readers may have nothing to read
		return false
	}
	var nodes []string
	if len(in.state.Broken) == 0 {
		nodes = in.survivors(in.serving)
	}
	readsRecovered := in.service.sinceFault.Reads().Includes(in.service.baseline.Reads(), nodes)
	cannotRecover := in.tooManyCrashed() || len(in.crashedMembers()) > 0 && !in.survivorsSuffice()
	if in.runningSteps == 0 && readsRecovered || now >= in.readOnly.until || cannotRecover {
		in.readOnly.until = 0
	}
	return in.readOnly.until > 0
}
