package story

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// paddingWrites is enough for a store that takes a snapshot every few dozen entries.
const paddingWrites = 60

// paddingPlan says where a story repeats a write, so that the nodes take a snapshot there.
type paddingPlan struct {
	write api.Step
	// faults maps the index of an original write to the faults that need padding after that write.
	// Once all these faults are removed, the padding is removed too.
	faults map[int][]part
}

// findPaddings sets o.paddings. For each kind of write, it takes one that was accepted and needs no
// ID, and drops its optional arguments. Writes with few arguments come first: they change least.
func (o *original) findPaddings() {
	for _, e := range o.entries {
		isListed := slices.ContainsFunc(o.paddings, func(s api.Step) bool { return s.Send == e.Send })
		if !e.IsWrite() || e.wasRefused || isListed {
			continue
		}
		optional := o.optionalArguments(e)
		e = e.withoutDetails(func(detail string) bool { return slices.Contains(optional, detail) })
		if len(e.references()) == 0 {
			o.paddings = append(o.paddings, api.Step{Send: e.Send, With: e.With, Times: paddingWrites})
		}
	}
	slices.SortStableFunc(o.paddings, func(a, b api.Step) int { return len(a.With) - len(b.With) })
}

// planPadding returns the padding of s for an attempt, counted from 0. Padding precedes each
// injection, so that the node has a snapshot, and each heal, so that it catches up by a snapshot.
// The failure may need some writes after either snapshot, so attempts vary their number.
func (o *original) planPadding(s Story, attempt int) *paddingPlan {
	beforeInjection, beforeHeal := []int{0, 8, 16, 4, 12}, []int{0, 0, 8, 0, 14, 4, 0}
	plan := &paddingPlan{write: o.paddings[attempt%len(o.paddings)], faults: map[int][]part{}}
	var writes []int
	for _, e := range s {
		if e.IsWrite() && !e.wasRefused {
			writes = append(writes, e.origin.entry)
		}
		distances := beforeInjection
		if e.Heals {
			distances = beforeHeal
		}
		position := len(writes) - 1 - distances[attempt%len(distances)]
		if e.Fault != nil && position >= 0 {
			plan.faults[writes[position]] = append(plan.faults[writes[position]], e.origin)
		}
	}
	return plan
}
