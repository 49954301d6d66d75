package timeline

import (
	"cmp"
	"slices"
	"time"
)

// Outages returns, for each interval between two successes within the given stretches, the longest
// part in which clients kept trying, with gaps no longer than pause: while no client tried, the
// cluster may have worked. tries must be in order; of returns the time of a try and whether it
// succeeded.
//
// A try that begins within two pauses of the start of an interval counts only until the two pauses
// are over.
// A correct store may lose a request while it changes its leader, and the client that still waits
// for the response does not find out whether the new leader serves.
func Outages[T any](
	tries []T, of func(*T) (Stretch, bool), within []Stretch, pause time.Duration,
) []Stretch {
	var ends []time.Duration // when tries succeeded
	for i := range tries {
		if t, ok := of(&tries[i]); ok {
			ends = append(ends, t.To)
		}
	}
	slices.Sort(ends)
	var between []Stretch
	for _, s := range within {
		i, _ := slices.BinarySearch(ends, s.From)
		for from := s.From; from < s.To; i++ {
			to := s.To
			if i < len(ends) {
				to = min(to, ends[i])
			}
			between = append(between, Stretch{from, to})
			from = to
		}
	}
	slices.SortFunc(between, func(a, b Stretch) int { // stretches may overlap
		return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To))
	})
	all := make([]Stretch, len(between))
	now := make([]Stretch, len(between)) // the current tries without a pause
	for k := range tries {
		t, _ := of(&tries[k])
		i, _ := slices.BinarySearchFunc(between, t.From, func(s Stretch, from time.Duration) int {
			return cmp.Compare(s.To, from+1) // the first that ends later
		})
		for ; i < len(between) && between[i].From < t.To; i++ {
			from, to := trying(t, between[i], pause)
			if now[i].To == 0 || from-now[i].To > pause {
				now[i].From = from
			}
			now[i].To = max(now[i].To, to)
			if now[i].Length() > all[i].Length() {
				all[i] = now[i]
			}
		}
	}
	return slices.DeleteFunc(all, func(s Stretch) bool { return s.Length() <= 0 })
}

// trying returns the part of a try that counts as trying within an interval; see [Outages].
func trying(try, within Stretch, pause time.Duration) (from, to time.Duration) {
	from, to = max(try.From, within.From), min(try.To, within.To)
	if (from-within.From)/2 < pause && (to-within.From)/2 > pause {
		to = within.From + 2*pause
	}
	return from, to
}

// AskedThroughout returns the longest part of an outage in which no node that serves and was up
// went without a try for longer than pause. tries has the tries during the outage, by node. If the
// part is not the whole outage, untried is the node with the longest time without a try.
func (t *Timeline) AskedThroughout(
	outage Stretch, tries map[string][]Stretch, pause time.Duration,
) (part Stretch, untried string) {
	var unasked []Stretch
	longest := pause
	for _, node := range t.kinds.Serving(t.Nodes) {
		covered := slices.Collect(t.downtimes(node))
		for _, try := range tries[node] {
			from, to := trying(try, outage, pause)
			covered = append(covered, Stretch{from, to})
		}
		for _, s := range uncovered(outage, covered) {
			if s.Length() > pause {
				unasked = append(unasked, s)
			}
			if s.Length() > longest {
				longest, untried = s.Length(), node
			}
		}
	}
	for _, s := range uncovered(outage, unasked) {
		if s.Length() > part.Length() {
			part = s
		}
	}
	return part, untried
}

// uncovered returns the parts of whole that no stretch of by covers. It sorts by.
func uncovered(whole Stretch, by []Stretch) (rest []Stretch) {
	slices.SortFunc(by, func(a, b Stretch) int { return cmp.Compare(a.From, b.From) })
	from := whole.From
	for _, s := range append(by, Stretch{whole.To, whole.To}) {
		if to := min(s.From, whole.To); from < to {
			rest = append(rest, Stretch{from, to})
		}
		from = max(from, s.To)
	}
	return rest
}
