package timeline

import (
	"sort"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// change is a time at which the nemesis begins or ends an operation.
type change struct {
	at time.Duration
	// majority says that a majority is up and can talk from here on, as far as the nemesis knows. It
	// is false while the nemesis injects or heals a fault, unless that fault keeps a majority.
	majority bool
	// running says that the nemesis is injecting or healing a fault, and unclear that the history does
	// not say which nodes that affected.
	running, unclear bool
	// unsettled says that a membership change had an unknown outcome, so that only the nemesis
	// knows which nodes are a majority.
	unsettled bool
	// healed says that the nemesis has healed everything, as far as it could.
	healed  bool
	members []string // from here on, with the nodes that do not vote
}

// changes reads what the nemesis did. The first change is the beginning of the run.
func changes(h *history.History) []change {
	type action struct {
		step int
		name string
	}
	running := map[action]int{} // the position of the change with which it began
	members := h.Header.Nodes
	all := []change{{majority: true, members: members}}
	unclear := func(since int) {
		for i := range all[since:] {
			all[since+i].unclear = true
		}
	}
	for op := range h.Ops.Others() {
		var v FaultRecord
		if op.Process != history.Nemesis || op.Value != nil &&
			!v.Decode(op.Value, &v.Step, &v.Action, &v.Majority, &v.Members, &v.Outcome, &v.Harms) {
			continue
		}
		key := action{v.Step, v.Action}
		c := change{at: op.Time, healed: op.F == "heal" && op.Type != history.Invoke}
		began, known := running[key]
		switch {
		case op.Type != history.Invoke:
			if known && v.Outcome == "skipped" && v.During != nil {
				unclear(began)
			}
			delete(running, key)
		case v.Majority:
			continue
		default:
			running[key] = len(all)
		}
		if c.healed {
			delete(running, action{}) // its own invocation, which has no value
			for _, began := range running {
				unclear(began)
			}
			clear(running)
		}
		c.unsettled = all[len(all)-1].unsettled && !c.healed
		if v.Harms.Any(history.ChangesMembers) {
			c.unsettled = v.Outcome == "indeterminate" || c.unsettled && v.Outcome != "installed"
		}
		if v.Members != nil {
			members = h.Header.Kinds.WithNonVoters(v.Members)
		}
		c.running = len(running) > 0
		c.majority, c.members = v.Majority && !c.running, members
		all = append(all, c)
	}
	for _, began := range running {
		unclear(began)
	}
	return all
}

// HealedAll returns when the nemesis first healed everything after a time, as far as it could, and
// started nodes that had exited; [history.Never] if it did not.
func (t *Timeline) HealedAll(after time.Duration) time.Duration {
	for _, c := range t.changes {
		if c.healed && c.at >= after {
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
	for _, c := range t.changes {
		if c.healed {
			last = max(last, c.at)
		}
	}
	return last
}

// changeAt returns the last change up to a time.
func (t *Timeline) changeAt(at time.Duration) *change {
	later := sort.Search(len(t.changes), func(i int) bool { return t.changes[i].at > at })
	return &t.changes[max(later-1, 0)]
}
