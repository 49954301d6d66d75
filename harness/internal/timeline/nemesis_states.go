package timeline

import (
	"sort"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// nemesisState is the nemesis's view of the cluster from the time at until the next state. A new
// state begins when the nemesis begins or ends an operation.
type nemesisState struct {
	at time.Duration
	// hasMajority is true if a majority is up and connected, as far as the nemesis knows. It is false
	// during an injection or a heal, unless that fault preserves a majority.
	hasMajority bool
	// stepRunning is true during an injection or a heal. targetsUnknown is true if the history does
	// not say which nodes that step affected.
	stepRunning, targetsUnknown bool
	// membersUncertain is true after a membership change with an unknown outcome. Only the nemesis
	// then knows which nodes form a majority.
	membersUncertain bool
	// healedAll is true if the state begins with the end of the operation that heals all faults.
	healedAll bool
	members   []string // from here on, with the nodes that do not vote
}

// nemesisStates returns the states of the nemesis in order. The first begins with the run.
func nemesisStates(h *history.History) []nemesisState {
	type action struct {
		step int
		name string
	}
	// running maps each action in progress to the index of the state with which it began.
	running := map[action]int{}
	members := h.Header.Nodes
	all := []nemesisState{{hasMajority: true, members: members}}
	markTargetsUnknown := func(since int) {
		for i := range all[since:] {
			all[since+i].targetsUnknown = true
		}
	}
	for op := range h.Ops.Others() {
		var v FaultRecord
		if op.Process != history.Nemesis || op.Value != nil &&
			!v.Decode(op.Value, &v.Step, &v.Action, &v.Majority, &v.Members, &v.Outcome, &v.Harms) {
			continue
		}
		key := action{v.Step, v.Action}
		c := nemesisState{at: op.Time, healedAll: op.F == "heal" && op.Type != history.Invoke}
		began, known := running[key]
		switch {
		case op.Type != history.Invoke:
			if known && v.Outcome == "skipped" && v.During != nil {
				markTargetsUnknown(began)
			}
			delete(running, key)
		case v.Majority:
			continue
		default:
			running[key] = len(all)
		}
		if c.healedAll {
			delete(running, action{}) // its own invocation, which has no value
			for _, began := range running {
				markTargetsUnknown(began)
			}
			clear(running)
		}
		c.membersUncertain = all[len(all)-1].membersUncertain && !c.healedAll
		if v.Harms.Any(history.ChangesMembers) {
			c.membersUncertain = v.Outcome == "indeterminate" ||
				c.membersUncertain && v.Outcome != "installed"
		}
		if v.Members != nil {
			members = h.Header.Kinds.WithNonVoters(v.Members)
		}
		c.stepRunning = len(running) > 0
		c.hasMajority, c.members = v.Majority && !c.stepRunning, members
		all = append(all, c)
	}
	for _, began := range running {
		markTargetsUnknown(began)
	}
	return all
}

// HealedAll returns when the nemesis first healed everything after a time, as far as it could, and
// started nodes that had exited; [history.Never] if it did not.
func (t *Timeline) HealedAll(after time.Duration) time.Duration {
	for _, c := range t.nemesisStates {
		if c.healedAll && c.at >= after {
			return c.at
		}
	}
	return history.Never
}

// Healed returns when the last fault was seen to be gone, and everything healed; [history.Never] if
// something may still be active, 0 if there was nothing to heal.
func (t *Timeline) Healed() (last time.Duration) {
	for _, f := range t.Faults {
		last = max(last, f.To)
	}
	for _, c := range t.nemesisStates {
		if c.healedAll {
			last = max(last, c.at)
		}
	}
	return last
}

// nemesisStateAt returns the state of the nemesis at the given time.
func (t *Timeline) nemesisStateAt(at time.Duration) *nemesisState {
	later := sort.Search(len(t.nemesisStates), func(i int) bool { return t.nemesisStates[i].at > at })
	return &t.nemesisStates[max(later-1, 0)]
}
