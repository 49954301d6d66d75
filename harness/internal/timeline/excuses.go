package timeline

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/system/topology"
)

// This file decides what faults excuse, apart from outages, for which package outage has its table.
// Checkers query it, since they cannot see what a fault does.

// mayHave reports whether a fault with any of the harms in h may have been active during s.
func (t *Timeline) mayHave(h history.Harms, s Interval) bool {
	for _, f := range t.During(s) {
		if f.Harms.Any(h) {
			return true
		}
	}
	return false
}

// HadWrongClock reports whether the clock of a node may have been wrong at a moment of s.
func (t *Timeline) HadWrongClock(s Interval) bool {
	return t.attached.IsPassive() || t.mayHave(history.SetsWallClock|history.SetsMonotonicClock, s)
}

// MustChangeMembers reports whether nothing excuses a membership change that does not succeed
// during s: the only fault, if any, is that change, and no process exited.
func (t *Timeline) MustChangeMembers(s Interval) bool {
	faults := 0
	for _, f := range t.During(s) {
		if faults++; faults > 1 || !only(f.Harms, history.ChangesMembers) {
			return false
		}
	}
	return !slices.ContainsFunc(t.Exits, func(x Exit) bool {
		return s.From <= x.Op.Time && x.Op.Time <= s.To && !x.Killed
	})
}

// EndedSince reports whether a process of the node ended at the given time or later.
func (t *Timeline) EndedSince(node string, at time.Duration) bool {
	return slices.ContainsFunc(t.Exits, func(x Exit) bool {
		return x.Op.Node == node && x.Op.Time >= at
	})
}

// SlowMinorities returns the faults that should cost n voters nothing: they made only a
// minority of followers slow or unavailable, and no other fault was active during them or in the
// given time before.
func (t *Timeline) SlowMinorities(n int, before time.Duration) []history.Fault {
	return slices.DeleteFunc(slices.Clone(t.Faults), func(f history.Fault) bool {
		for _, other := range t.During(Interval{f.From - before, f.To}) {
			if other.Index != f.Index {
				return true
			}
		}
		leader := t.Leader(f.From)
		return !f.Installed || f.To == history.Never || len(f.Nodes) == 0 ||
			len(t.kinds.Voting(f.Nodes)) < len(f.Nodes) ||
			len(f.Nodes) > topology.Minority(n) || leader == "" || slices.Contains(f.Nodes, leader) ||
			!only(f.Harms, history.EndsProcess|history.PausesProcess|history.SlowsNode|history.SlowsDisk)
	})
}

// Attempts says what the faults of a run were meant to do, whatever their outcomes. It covers the
// whole run: node traces have their own clocks, so the checkers of traces cannot ask about a
// specific time.
type Attempts struct {
	ShortenFiles, ChangeMembers bool
	// SetOnlyWallClocks says that the faults set wall clocks, and no monotonic clocks.
	SetOnlyWallClocks bool
}

// Attempted returns the attempts of a run.
func Attempted(h *history.History) Attempts {
	var all history.Harms
	for op := range h.Ops.Others() {
		if op.Process != history.Nemesis {
			continue
		}
		var v FaultRecord
		v.Decode(op.Value) // an unreadable value declares no harms
		all |= harmsOf(op.F, v.Harms)
	}
	return Attempts{
		ShortenFiles:      all.Any(history.ShortensFiles),
		ChangeMembers:     all.Any(history.ChangesMembers),
		SetOnlyWallClocks: all.Any(history.SetsWallClock) && !all.Any(history.SetsMonotonicClock),
	}
}
