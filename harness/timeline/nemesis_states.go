package timeline

import (
	"sort"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// nemesisState is how the nemesis, which injects the faults, sees the cluster from the time at
// until the next state. A new state begins when the nemesis begins or ends an operation.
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
	members   []string // the members in this state, including the nodes that do not vote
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
	states := []nemesisState{{hasMajority: true, members: members}}
	markTargetsUnknown := func(since int) {
		for i := range states[since:] {
			states[since+i].targetsUnknown = true
		}
	}
	for op := range h.Ops.Others() {
		if op.Process != history.Nemesis {
			continue
		}
		var record FaultRecord
		if op.Value != nil && !record.Decode(op.Value, &record.Step, &record.Action, &record.Majority,
			&record.Members, &record.Outcome, &record.Harms) {
			continue
		}
		key := action{record.Step, record.Action}
		state := nemesisState{at: op.Time, healedAll: op.F == "heal" && op.Type != history.Invoke}
		firstState, known := running[key]
		switch {
		case op.Type != history.Invoke:
			if known && record.Outcome == "skipped" && record.During != nil {
				// The step had effects while it ran, but the list of faults omits skipped steps.
				markTargetsUnknown(firstState)
			}
			delete(running, key)
		case record.Majority, record.Harms == history.HarmsNothing:
			continue // a step that preserves a majority begins no new state
		default:
			running[key] = len(states)
		}
		if state.healedAll {
			delete(running, action{}) // the invocation of this heal, which has no step or name
			for _, firstState := range running {
				markTargetsUnknown(firstState)
			}
			clear(running)
		}
		state.membersUncertain = states[len(states)-1].membersUncertain && !state.healedAll
		if record.Harms.Any(history.ChangesMembers) {
			state.membersUncertain = record.Outcome == "indeterminate" ||
				state.membersUncertain && record.Outcome != "installed"
		}
		if record.Members != nil {
			members = h.Header.Kinds.WithNonVoters(record.Members)
		}
		state.stepRunning = len(running) > 0
		state.hasMajority = record.Majority && !state.stepRunning
		state.members = members
		states = append(states, state)
	}
	for _, firstState := range running {
		markTargetsUnknown(firstState)
	}
	return states
}

// HealedAll returns the end of the first complete heal at or after the given time, or
// [history.Never] if there is none. In a complete heal, the nemesis undoes all faults as far as it
// can, and starts the nodes that have exited.
func (t *Timeline) HealedAll(after time.Duration) time.Duration {
	for _, state := range t.nemesisStates {
		if state.healedAll && state.at >= after {
			return state.at
		}
	}
	return history.Never
}

// Healed returns when the last heal ended, of a single fault or of all faults. It returns
// [history.Never] if a fault may still be active, and 0 if there was nothing to heal.
func (t *Timeline) Healed() time.Duration { return t.HealedBefore(history.Never) }

// HealedBefore is [Timeline.Healed] for the faults that began before a time.
func (t *Timeline) HealedBefore(at time.Duration) (last time.Duration) {
	for _, f := range t.Faults {
		if f.Asked <= at {
			last = max(last, f.To)
		}
	}
	for _, state := range t.nemesisStates {
		if state.healedAll && state.at <= at {
			last = max(last, state.at)
		}
	}
	return last
}

// nemesisStateAt returns the state of the nemesis at the given time.
func (t *Timeline) nemesisStateAt(at time.Duration) *nemesisState {
	later := sort.Search(len(t.nemesisStates), func(i int) bool { return t.nemesisStates[i].at > at })
	return &t.nemesisStates[max(later-1, 0)]
}
