package shrink

import (
	"slices"
	"sort"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/nemesis"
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
	for _, step := range o.steps {
		isListed := func(s api.Step) bool { return s.Send == step.Client.Send }
		if !o.isAccepted(step) || slices.ContainsFunc(o.paddings, isListed) {
			continue
		}
		optional := o.optionalArguments(step.Client)
		w := withoutDetails(*step.Client,
			func(name string) bool { return slices.Contains(optional, name) })
		if len(w.References()) == 0 {
			o.paddings = append(o.paddings, api.Step{Send: w.Send, With: w.With, Times: paddingWrites})
		}
	}
	slices.SortStableFunc(o.paddings, func(a, b api.Step) int { return len(a.With) - len(b.With) })
}

// planPadding returns the padding of t for an attempt, counted from 0. Padding precedes each
// injection, so that the node has a snapshot, and each heal, so that it catches up by a snapshot.
// The failure may need some writes after either snapshot, so attempts vary their number.
func (o *original) planPadding(t *Trial, attempt int) *paddingPlan {
	beforeInjection, beforeHeal := []int{0, 8, 16, 4, 12}, []int{0, 0, 8, 0, 14, 4, 0}
	plan := &paddingPlan{write: o.paddings[attempt%len(o.paddings)], faults: map[int][]part{}}
	writes := slices.DeleteFunc(slices.Clone(t.steps),
		func(step nemesis.Step) bool { return !o.isAccepted(step) })
	for _, fault := range (nemesis.Schedule{Steps: t.steps}).FaultSteps() {
		padBefore := func(at time.Duration, distances []int) {
			earlier := sort.Search(len(writes), func(i int) bool { return writes[i].At > at })
			if position := earlier - 1 - distances[attempt%len(distances)]; position >= 0 {
				write := writes[position].ID
				plan.faults[write] = append(plan.faults[write], originOf(fault))
			}
		}
		padBefore(fault.At, beforeInjection)
		padBefore(fault.At+fault.For, beforeHeal)
	}
	return plan
}

func (o *original) isAccepted(step nemesis.Step) bool {
	return step.IsWrite() && !o.refused[originOf(step)]
}
