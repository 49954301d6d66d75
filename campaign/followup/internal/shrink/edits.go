package shrink

import (
	"cmp"
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// The shrinker keeps for each [part] of a plan the probability that the failure needs it. Each
// trial runs the smallest failing plan so far without some parts. A trial passes if the failure
// does not occur, which makes it more probable that the removed parts are needed.

const (
	// A plan that has all needed parts is assumed to fail at a rate between minRate and maxRate. New
	// padding halves the rate, since it may undo the damage.
	minRate, maxRate = 0.3, 0.8
	// A part counts as needed once its probability reaches likely. Once it reaches certain, no trial
	// removes the part.
	likely, certain = 0.75, 0.85
	// discount multiplies the probability of a part that seems to have no effect.
	discount = 0.05
)

// chooseEdit returns the parts that the next trial removes from the best trial. It maximizes the
// expected gain: the value of the parts times the chance that the failure needs none of them. It
// assumes that the running trials will pass, so that each trial tries something else.
func (sh *Shrinker) chooseEdit() parts {
	need := maps.Clone(sh.need)
	for _, t := range sh.running {
		need.recordPass(t, sh.best, sh.rate)
	}
	writes, dependents := sh.best.writes(), sh.dependentsOf(sh.best)
	edit, gain := parts{}, 0.0
	for _, candidate := range sh.candidates(need) {
		added := dependents.closure(candidate, edit)
		addedGain := 0.0
		for _, p := range added {
			addedGain += sh.gain(p, writes)
		}
		chanceUnneeded := need.ofNone(added)
		raisesExpectedGain := (gain+addedGain)*chanceUnneeded > gain
		if chanceUnneeded > 1-certain && raisesExpectedGain {
			gain += addedGain
			edit.add(added)
		}
	}
	return edit
}

// candidates returns the removable parts of the best trial, sorted by risk per gain, lowest first.
// Related writes are neighbors or have the same name, so trials take turns to break ties by
// position, by reverse position and by name.
func (sh *Shrinker) candidates(need probabilities) []part {
	writes := sh.best.writes()
	all := slices.DeleteFunc(sh.partsOf(sh.best),
		func(p part) bool { return p.isPadding() && writes > fewWrites })
	switch sh.begun % 3 {
	case 1:
		slices.Reverse(all)
	case 2:
		name := func(p part) string { return cmp.Or(sh.stepOf(p).Client, &api.Step{}).Send }
		slices.SortStableFunc(all, func(a, b part) int { return cmp.Compare(name(a), name(b)) })
	}
	risk := func(p part) float64 { return need[p] / (1 - need[p]) / sh.gain(p, writes) }
	slices.SortStableFunc(all, func(a, b part) int { return cmp.Compare(risk(a), risk(b)) })
	return all
}

// priors returns the probabilities before the first trial. A typical failure needs a few writes.
func (o *original) priors() probabilities {
	const typicalWrites, detailPrior, stepPrior = 4.0, 0.1, 0.3
	accepted := o.Schedule.Writes() - len(o.refused)
	writePrior := min(typicalWrites/float64(accepted+1), stepPrior)
	need := probabilities{{wholePlan, half}: stepPrior, {wholePlan, half + half}: stepPrior}
	for i := range o.steps {
		need[part{i, padding}], need[part{i, padding + repetition}] = stepPrior, stepPrior
	}
	for _, p := range o.partsOf(o.whole()) {
		switch step := o.stepOf(p); {
		case step.IsFault():
			need[p] = stepPrior
		case p.detail != "", step.Client.Compare:
			need[p] = detailPrior
		case o.refused[p]:
			need[p] = writePrior * discount
		default:
			need[p] = writePrior
		}
	}
	return need
}

// gain returns the value of removing p from a plan that has the given number of writes. Removing a
// write is worth 1. Faults are worth most, since they take most of a trial's time; details least.
func (o *original) gain(p part, writes int) float64 {
	switch step := o.stepOf(p); {
	case p.detail == padding, p.detail == longValues, p.detail == "" && step.IsWrite():
		return 1
	case p.detail != "":
		return 0.02
	case step.IsFault():
		return max(float64(writes)/3, 2)
	default: // a comparison
		return max(float64(writes)/16, 1)
	}
}

// probabilities has for each part the probability that the failure needs it.
type probabilities map[part]float64

// ofNone returns the probability that the failure needs none of the parts.
func (need probabilities) ofNone(all []part) float64 {
	chance := 1.0
	for _, p := range all {
		chance *= 1 - need[p]
	}
	return chance
}

func (need probabilities) discount(all parts) {
	for p := range all {
		need[p] *= discount
	}
}

// recordPass applies Bayes' rule after t has passed. It raises the probabilities of the parts that
// t removed and best still has.
func (need probabilities) recordPass(t, best *Trial, rate float64) {
	suspects := slices.DeleteFunc(t.edit.sorted(), func(p part) bool { return best.removed[p] })
	if t.addsPadding {
		rate /= 2
	}
	chanceOfPass := 1 - rate*need.ofNone(suspects)
	for _, p := range suspects {
		need[p] /= chanceOfPass
	}
}
