package harness

import (
	"encoding/json"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/timing"
)

// restartWatch pauses the plan while nodes boot after a heal. It is for a cluster that was already
// running, whose boot time is not known. If a node does not come back, no further fault is
// injected. Without times.Boot it does nothing.
type restartWatch struct {
	times       timing.Faults
	namesLeader map[string]bool // has the nodes that have reported a status
	away        map[string]bool // the nodes that have exited, and are not ready again
	// hiddenExited says that a node behind a load balancer has exited. Its return cannot be seen, so
	// it may be booting whenever works returns false.
	hiddenExited bool
	works        func() bool

	isPaused bool
	waited   time.Duration // the length of the current pause
	paused   time.Duration // the length of all pauses
	updated  time.Duration
	excused  time.Duration // the latest time at which a node was allowed to be booting
}

func newRestartWatch(times timing.Faults, works func() bool) restartWatch {
	return restartWatch{times: times, works: works, namesLeader: map[string]bool{},
		away: map[string]bool{}}
}

// observe follows exits and statuses. As for checkers, a node is ready when it responds, and knows
// a leader if it did before.
func (w *restartWatch) observe(op *history.Op) {
	var status timeline.Observation
	switch named, hasStatus := w.namesLeader[op.Node]; {
	case w.times.Boot == 0:
	case op.F == "exit" && hasStatus:
		w.away[op.Node] = true
	case op.F == "exit":
		w.hiddenExited = true
	case op.F == "status" && json.Unmarshal(op.Value, &status) == nil:
		if status.KnowsLeader() || !named {
			w.namesLeader[op.Node] = status.KnowsLeader()
			delete(w.away, op.Node)
		}
	}
}

// update advances the watch. While a fault is active, it may keep a node from getting ready.
func (w *restartWatch) update(now time.Duration, isFaultFree bool) {
	if w.isPaused {
		w.waited += now - w.updated
		w.paused += now - w.updated
		w.excused = now - max(w.waited-w.times.Boot, 0)
	}
	w.updated, w.isPaused = now, isFaultFree && (len(w.away) > 0 || w.hiddenExited && !w.works())
	if !w.isPaused {
		w.waited = 0
	}
}

// hasGivenUp reports whether a node has been away for long enough to prove an outage.
func (w *restartWatch) hasGivenUp() bool { return w.waited > w.times.Boot+w.times.Hold }

func (w *restartWatch) isWaiting() bool { return w.isPaused && !w.hasGivenUp() }
