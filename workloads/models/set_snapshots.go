package models

import (
	"cmp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
)

// checkSnapshots checks reads that must each be a snapshot of the whole set. Elements are never
// removed, so a read that has an element also has all elements that were there before it, and of
// any two reads, one returns all elements of the other. It is called only where [setHistory.check]
// found nothing, since those violations would show here too.
func (s *setHistory) checkSnapshots(t *setTally) {
	for _, r := range s.reads {
		s.checkOlderElements(r, t)
	}
	bySize := slices.Clone(s.reads)
	slices.SortStableFunc(bySize, func(a, b *setRead) int {
		return cmp.Compare(len(a.elements), len(b.elements))
	})
	for i := 1; i < len(bySize); i++ {
		smaller, larger := bySize[i-1], bySize[i]
		onlyInSmaller, onlyInLarger := smaller.firstNotIn(larger), larger.firstNotIn(smaller)
		if onlyInSmaller == "" || onlyInLarger == "" {
			continue
		}
		t.ev.Report(class.TornRead, larger.Operation,
			[]*opcheck.Operation{larger.Operation, smaller.Operation},
			"One read%s returned element %s without %s, and another returned %[3]s without %[2]s. "+
				"Elements are never removed, so the reads cannot both be snapshots.", larger.KeyPhrase("of"),
			opcheck.Short(onlyInLarger), opcheck.Short(onlyInSmaller))
	}
}

// checkOlderElements reports a read that returned an element but missed an older element, which was
// already in the set when the add of the newer element began.
func (s *setHistory) checkOlderElements(r *setRead, t *setTally) {
	var newest *element
	for _, e := range s.elements {
		if r.elements[e.value] > 0 && (newest == nil || e.add.From > newest.add.From) {
			newest = e
		}
	}
	if newest == nil {
		return
	}
	for _, e := range s.elements {
		if e.presentSince < newest.add.From && r.elements[e.value] == 0 {
			t.ev.ReportWrong(class.TornRead, r.Operation,
				[]*opcheck.Operation{r.Operation, e.add, newest.add},
				"a set with "+opcheck.Short(e.value),
				"A read%s returned element %s but not the older element %s, so it was not a snapshot.\n"+
					"Element %[3]s was there by %s, before the add of %[2]s began at %[5]s.", r.KeyPhrase("of"),
				opcheck.Short(newest.value), opcheck.Short(e.value),
				phrase.TimeApart(e.presentSince, newest.add.From),
				phrase.TimeApart(newest.add.From, e.presentSince))
			return
		}
	}
}

// firstNotIn returns an element that r has and other does not: the first such element in text
// order, or "".
func (r *setRead) firstNotIn(other *setRead) (first string) {
	for value := range r.elements {
		if other.elements[value] == 0 && (first == "" || value < first) {
			first = value
		}
	}
	return first
}
