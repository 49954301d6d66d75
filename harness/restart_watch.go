package harness

import (
	"encoding/json"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timing"
)

// restartWatch pauses the plan while nodes boot after a heal. It is used for a cluster that was
// already running, whose boot time the run has not measured. If a node does not come back, no
// further fault is injected. The watch is disabled if times.Boot is 0.
type restartWatch struct {
	times timing.Faults
	// knewLeader has an entry for each node that has reported a status. The entry is true once the
	// node has known a leader.
	knewLeader map[string]bool
	restarting map[string]bool // the nodes that have exited, and are not ready again
	// hiddenExited says that a node behind a load balancer has exited. Its return cannot be seen, so
	// it may be booting whenever works returns false.
	hiddenExited bool
	// works reports whether the cluster serves; see [interpreter.works].
	works func() bool

	isPaused     bool
	currentPause time.Duration // the length of the current pause
	totalPause   time.Duration // the length of all pauses
	lastUpdate   time.Duration
	exemptUntil  time.Duration // the latest time at which a node was allowed to be booting
}

func newRestartWatch(times timing.Faults, works func() bool) restartWatch {
	return restartWatch{times: times, works: works, knewLeader: map[string]bool{},
		restarting: map[string]bool{}}
}

// observe tracks exits and statuses. It uses the same rule as the checkers: a restarted node is
// ready when it responds and, if it knew a leader before, knows a leader again.
func (w *restartWatch) observe(op *history.Op) {
	var status timeline.Observation
	switch knewLeader, hasStatus := w.knewLeader[op.Node]; {
	case w.times.Boot == 0: // the watch is disabled
	case op.F == "exit" && hasStatus:
		w.restarting[op.Node] = true
	case op.F == "exit": // a node that never reported a status is behind a load balancer
		w.hiddenExited = true
	case op.F == "status" && json.Unmarshal(op.Value, &status) == nil:
		if status.KnowsLeader() || !knewLeader {
			w.knewLeader[op.Node] = status.KnowsLeader()
			delete(w.restarting, op.Node)
		}
	}
}

// update advances the watch to the time now. The plan is paused only while no fault is active,
// since a fault may keep a node from getting ready.
func (w *restartWatch) update(now time.Duration, isFaultFree bool) {
	if w.isPaused {
		w.currentPause += now - w.lastUpdate
		w.totalPause += now - w.lastUpdate
		w.exemptUntil = now - max(w.currentPause-w.times.Boot, 0)
	}
	w.lastUpdate = now
	w.isPaused = isFaultFree && (len(w.restarting) > 0 || w.hiddenExited && !w.works())
	if !w.isPaused {
		w.currentPause = 0
	}
}

// hasGivenUp reports whether a node has been away for long enough to prove an outage.
func (w *restartWatch) hasGivenUp() bool { return w.currentPause > w.times.Boot+w.times.Hold }

func (w *restartWatch) isWaiting() bool { return w.isPaused && !w.hasGivenUp() }
