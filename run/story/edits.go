package story

import (
	"cmp"
	"maps"
	"slices"
)

// The shrinker keeps for each [part] of a story the probability that the failure needs it. Each
// trial runs the smallest failing story so far without some parts. A trial passes if the failure
// does not occur, which makes it more probable that the removed parts are needed.

const (
	// A story that has all needed parts is assumed to fail with the probability failureRate. With new
	// padding it is only rateWithNewPadding, since the padding may undo the damage.
	failureRate, rateWithNewPadding = 0.8, 0.4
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
		need.recordPass(t, sh.best)
	}
	writes, dependents := sh.best.Writes(), sh.best.dependents()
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
	writes := sh.best.Writes()
	all := slices.DeleteFunc(sh.partsOf(sh.best.Story),
		func(p part) bool { return p.isPadding() && writes > fewWrites })
	switch sh.begun % 3 {
	case 1:
		slices.Reverse(all)
	case 2:
		slices.SortStableFunc(all, func(a, b part) int {
			return cmp.Compare(sh.entries[a.entry].Send, sh.entries[b.entry].Send)
		})
	}
	risk := func(p part) float64 { return need[p] / (1 - need[p]) / sh.gain(p, writes) }
	slices.SortStableFunc(all, func(a, b part) int { return cmp.Compare(risk(a), risk(b)) })
	return all
}

// priors returns the probabilities before the first trial. A typical failure needs a few writes.
func (o *original) priors() probabilities {
	const typicalWrites, detailPrior, entryPrior = 4.0, 0.1, 0.3
	accepted := o.entries.Writes() - len(o.entriesThat(wasRefused))
	writePrior := min(typicalWrites/float64(accepted+1), entryPrior)
	need := probabilities{}
	for i := range o.entries {
		need[part{i, padding}], need[part{i, padding + repetition}] = entryPrior, entryPrior
	}
	for _, p := range o.partsOf(o.entries) {
		switch e := o.entries[p.entry]; {
		case p.detail != "", e.Compare:
			need[p] = detailPrior
		case e.Fault != nil:
			need[p] = entryPrior
		case e.wasRefused:
			need[p] = writePrior * discount
		default:
			need[p] = writePrior
		}
	}
	return need
}

// gain returns the value of removing p from a story that has the given number of writes. Removing a
// write is worth 1. Faults are worth most, since they take most of a trial's time; details least.
func (o *original) gain(p part, writes int) float64 {
	switch e := o.entries[p.entry]; {
	case p.detail != "" && p.detail != padding:
		return 0.02
	case p.detail == padding, e.IsWrite():
		return 1
	case e.Compare:
		return max(float64(writes)/16, 1)
	default: // a fault
		return max(float64(writes)/3, 2)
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
func (need probabilities) recordPass(t, best *Trial) {
	suspects := slices.DeleteFunc(t.edit.sorted(), func(p part) bool { return best.removed[p] })
	rate := failureRate
	if t.addsPadding {
		rate = rateWithNewPadding
	}
	chanceOfPass := 1 - rate*need.ofNone(suspects)
	for _, p := range suspects {
		need[p] /= chanceOfPass
	}
}
