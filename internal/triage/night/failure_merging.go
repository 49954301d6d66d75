package night

import (
	"cmp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/stats"
	"github.com/raftcheck/raftcheck/internal/finding/cause"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
)

// mergeConfusable merges the failures that are probably one bug. The merged failure takes the name
// of the older failure, or else of the failure nearer to the root cause. Frequency is ignored,
// since it would change the name from night to night.
func mergeConfusable(all []*Failure, nights []Night) []*Failure {
	oldestFirst := slices.Clone(all)
	slices.SortStableFunc(oldestFirst, func(a, b *Failure) int {
		return cmp.Or(cmp.Compare(b.earliestNight(), a.earliestNight()),
			cmp.Compare(failure.Distance(a.Title), failure.Distance(b.Title)))
	})
	for i, f := range oldestFirst {
		index := slices.IndexFunc(oldestFirst[:i],
			func(o *Failure) bool { return f.isIndistinguishableFrom(o, nights) })
		if index >= 0 {
			older := oldestFirst[index]
			older.names = append(older.names, f.names...)
			older.countNights(nights, false)
			all = slices.DeleteFunc(all, func(o *Failure) bool { return o == f })
		}
	}
	return all
}

// mayMerge reports whether two failures may be listed as one. Failures with different messages,
// such as two panics, stay separate. So do a known issue and a failure that is not a known issue.
func (f *Failure) mayMerge(o *Failure) bool {
	bothHaveMessages := slices.ContainsFunc(f.names, hasMessage) &&
		slices.ContainsFunc(o.names, hasMessage)
	return f.System == o.System && f.Outcome == o.Outcome && !bothHaveMessages &&
		!f.isKnownUnlike(o) && !o.isKnownUnlike(f)
}

// isKnownUnlike reports whether a known issue distinguishes f from o: it explains the latest
// occurrence of f but not that of o, although it was already in effect when o last occurred.
func (f *Failure) isKnownUnlike(o *Failure) bool {
	occurred := func(n Count) bool { return n.known || n.notKnown }
	i, j := slices.IndexFunc(f.details.Nights, occurred), slices.IndexFunc(o.details.Nights, occurred)
	return i >= 0 && j >= 0 && !f.details.Nights[i].notKnown && o.details.Nights[j].notKnown &&
		slices.ContainsFunc(f.details.Nights[j:], func(n Count) bool { return n.known })
}

// isIndistinguishableFrom reports whether one bug can appear as both f and o, and the statistics of
// the nights give no sign of two bugs. That requires that the failures overlap, that they began on
// the same night or in the same build, and that neither spiked or continued without the other.
func (f *Failure) isIndistinguishableFrom(o *Failure, nights []Night) bool {
	if !f.mayMerge(o) || !cause.Confusable(f.Title, o.Title) {
		return false
	}
	a, b := f.earliestNight(), o.earliestNight()
	return (f.overlaps(o, nights) || o.overlaps(f, nights)) &&
		(a == b || sameBuilds(f.details.Nights[a].builds, o.details.Nights[b].builds)) &&
		!f.spikesWithout(o) && !o.spikesWithout(f) && !f.outlasts(o, nights) && !o.outlasts(f, nights)
}

// overlaps reports whether a checker reported f both by itself and as an effect of o. If f occurs
// by itself only where o has never caused it, nothing suggests that o is the cause.
func (f *Failure) overlaps(o *Failure, nights []Night) bool {
	var alone, asEffect []string // checkers
	for i := range nights {
		for _, g := range nights[i].Groups {
			for _, p := range g.Problems {
				if g.System != f.System || !f.includes(p.Outcome, p.Failure) {
					continue
				}
				if p.unexplainedRuns() > 0 {
					alone = append(alone, p.checkers()...)
				}
				if slices.ContainsFunc(o.names, func(name string) bool { return p.explainedBy()[name] > 0 }) {
					asEffect = append(asEffect, p.checkers()...)
				}
			}
		}
	}
	return slices.ContainsFunc(alone, func(c string) bool { return slices.Contains(asEffect, c) })
}

// outlasts reports whether f went on after o had ended: o has been absent from so many runs of
// other builds that chance is an unlikely explanation.
func (f *Failure) outlasts(o *Failure, nights []Night) bool {
	alone := *o
	alone.countNights(nights, true)
	last := slices.IndexFunc(alone.details.Nights, func(n Count) bool { return n.Shown > 0 })
	if last < 0 || !slices.ContainsFunc(f.details.Nights[:last], func(n Count) bool {
		return n.Shown > 0
	}) {
		return false
	}
	var cleanRuns, shown, ran int
	for i, n := range alone.details.Nights[:alone.earliestNight()+1] {
		if i >= last {
			shown, ran = shown+n.Shown, ran+n.Ran
		} else if !sameBuilds(n.builds, alone.details.Nights[last].builds) {
			cleanRuns += n.Ran
		}
	}
	return stats.Fisher(0, cleanRuns, shown, ran) < ChanceLimit
}

// earliestNight returns the index of the earliest night with a symptom of the failure.
func (f *Failure) earliestNight() int {
	i := len(f.details.Nights) - 1
	for i > 0 && f.details.Nights[i].Shown == 0 && len(f.details.Nights[i].explainedBy) == 0 {
		i--
	}
	return i
}
