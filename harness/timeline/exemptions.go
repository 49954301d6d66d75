package timeline

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

// This file tells checkers which behaviour the faults of a run explain, so that checkers need not
// know what each fault does. The exemptions for outages are in package outage.

// mayHaveHarm reports whether a fault with any of the harms in h may have been active during s.
func (t *Timeline) mayHaveHarm(h history.Harms, s Interval) bool {
	for _, f := range t.During(s) {
		if f.Harms.Any(h) {
			return true
		}
	}
	return false
}

// HadWrongClock reports whether the clock of a node may have been wrong at some time in s.
func (t *Timeline) HadWrongClock(s Interval) bool {
	return t.attached.IsPassive() || t.mayHaveHarm(history.SetsWallClock|history.SetsMonotonicClock, s)
}

// MayHaveLostState reports whether a node may have lost, during s, what it had synced, because a
// fault broke, replaced or wiped its disk. A membership change wipes only a node that it stops, and
// a node may reset itself when it is removed.
func (t *Timeline) MayHaveLostState(node string, s Interval) bool {
	const onDisk = history.FailsDisk | history.ShortensFiles | history.Misconfigures
	mayBeWiped := t.ProcessEnd(node, s.From) <= s.To ||
		slices.ContainsFunc(t.spans[node], func(span Span) bool {
			return span.State == Outside && s.Overlaps(Interval{span.From, span.To})
		})
	for _, f := range t.During(s) {
		hitDisk := slices.Contains(f.Nodes, node) && f.Harms.Any(onDisk)
		// raftcheck does not see what a custom fault does to the members.
		wiped := f.Harms.Any(history.ChangesMembers) && (mayBeWiped || f.Custom)
		if hitDisk || wiped || t.leftInDoubt(&f, node, s.To) {
			return true
		}
	}
	return false
}

// leftInDoubt reports whether a command of f had failed on the data of a node by the given time.
func (t *Timeline) leftInDoubt(f *history.Fault, node string, by time.Duration) bool {
	return f.Stops && slices.ContainsFunc(t.doubts, func(o Observation) bool {
		return o.Op.Node == node && f.Asked <= o.Op.Time && o.Op.Time <= min(by, f.To)
	})
}

// MustChangeMembers reports whether a membership change during s had to succeed: no harmful fault
// other than the change itself was active, and no process exited by itself.
func (t *Timeline) MustChangeMembers(s Interval) bool {
	faults := 0
	for f := range t.harmfulDuring(s) {
		faults++
		if faults > 1 || !hasOnly(f.Harms, history.ChangesMembers) {
			return false
		}
	}
	return !slices.ContainsFunc(t.Exits, func(x Exit) bool {
		return s.From <= x.Op.Time && x.Op.Time <= s.To && !x.Killed
	})
}

// IsUndisturbed reports whether a node had no cause for errors during s: it was a member, no fault
// was active, and no member was down or booting.
func (t *Timeline) IsUndisturbed(node string, s Interval) bool {
	isMember := func(node string) bool { return t.At(node, s.From).State < Outside }
	return !t.mayHaveHarm(^history.Harms(0), s) && isMember(node) &&
		!slices.ContainsFunc(t.Affected(s), isMember)
}

// EndedSince reports whether a process of the node ended at the given time or later.
func (t *Timeline) EndedSince(node string, at time.Duration) bool {
	return t.exitAfter(node, at) != nil
}

// SlowMinorities returns the faults that should not slow down a cluster of n voters. Such a fault
// made only a minority of followers slow or unavailable. No other fault was active from quietBefore
// before its start until its heal.
func (t *Timeline) SlowMinorities(n int, quietBefore time.Duration) []history.Fault {
	const slows = history.EndsProcess | history.PausesProcess | history.SlowsNode | history.SlowsDisk
	return slices.DeleteFunc(slices.Clone(t.Faults), func(f history.Fault) bool {
		for _, other := range t.During(Interval{f.From - quietBefore, f.To}) {
			if other.Index != f.Index {
				return true
			}
		}
		leader := t.Leader(f.From)
		isVerified := f.Installed && f.To != history.Never
		hitsMinority := len(f.Nodes) > 0 && len(f.Nodes) <= topology.Minority(n)
		hitsOnlyVoters := len(t.kinds.Voting(f.Nodes)) == len(f.Nodes)
		hitsOnlyFollowers := hitsOnlyVoters && leader != "" && !slices.Contains(f.Nodes, leader)
		keep := isVerified && hitsMinority && hitsOnlyFollowers && hasOnly(f.Harms, slows)
		return !keep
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
		all |= v.Harms
	}
	return Attempts{
		ShortenFiles:      all.Any(history.ShortensFiles),
		ChangeMembers:     all.Any(history.ChangesMembers),
		SetOnlyWallClocks: all.Any(history.SetsWallClock) && !all.Any(history.SetsMonotonicClock),
	}
}
