package servicelevel

import (
	"iter"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

// Gap is a time without a success. It starts with a success or, if no request was pending then,
// with the next request. It ends with the next success, or with the end of the last request.
type Gap struct {
	timeline.Interval
	// PreviousSuccess is when the success before the gap ended; 0 if there was none.
	PreviousSuccess time.Duration
	// Open says that no request succeeded after the gap.
	Open bool

	nearby Requests // includes the pending requests
}

// Requests returns the requests that were pending during the gap.
func (g Gap) Requests() Requests {
	return g.nearby.PendingIn(g.Interval).Where(func(r Request) bool {
		return !r.Succeeded || r.To > g.From
	})
}

// Gaps yields the gaps between the successes of the requests, in order.
func (rs Requests) Gaps() iter.Seq[Gap] {
	return func(yield func(Gap) bool) {
		successes := []time.Duration{history.Never}
		for _, r := range rs {
			if r.Succeeded {
				successes = append(successes, r.To)
			}
		}
		slices.Sort(successes)
		var prevSuccess, lastEnd time.Duration
		first, started := 0, 0 // rs[:first] had ended at the previous success
		for _, next := range successes {
			for ; started < len(rs) && rs[started].From <= next; started++ {
				lastEnd = max(lastEnd, rs[started].To)
			}
			for first < started && rs[first].To <= prevSuccess {
				first++
			}
			if first < started {
				g := Gap{timeline.Interval{From: max(prevSuccess, rs[first].From), To: min(next, lastEnd)},
					prevSuccess, next == history.Never, rs[first:started]}
				if g.Length() > 0 && !yield(g) {
					return
				}
			}
			prevSuccess = next
		}
	}
}

// ForCluster returns the requests that show whether the cluster as a whole served. It matters for a
// passive run, in which another tool injects the faults and a node may still be down at the end.
// The final reads keep failing on that node; they are dropped once another node has served the same
// read.
func (rs Requests) ForCluster(h *history.History) Requests {
	if !h.Header.Attached.IsPassive() {
		return rs
	}
	finalStart, servedAt := timeline.Phase(h, "final"), map[Scope]time.Duration{}
	for _, r := range slices.Backward(rs) {
		if r.From >= finalStart && r.Succeeded {
			servedAt[Scope{F: r.F, Key: r.Key}] = r.To
		}
	}
	return rs.Where(func(r Request) bool {
		first, ok := servedAt[Scope{F: r.F, Key: r.Key}]
		return !ok || r.Succeeded || r.To <= first
	})
}

// LongestOutage returns the longest gap of the cluster's reads, of its writes or of both, and the
// scope that had it.
func (rs Requests) LongestOutage() (longest timeline.Interval, scope Scope) {
	var longestOfAll timeline.Interval
	for _, s := range []Scope{{}, {Access: Writes}, {Access: Reads}} {
		for g := range rs.Where(s.Includes).Gaps() {
			if g.Length() > longest.Length() {
				longest, scope = g.Interval, s
			}
		}
		if s == (Scope{}) {
			longestOfAll = longest
		}
	}
	if Explains(longestOfAll, longest) {
		scope = Scope{}
	}
	return longest, scope
}

// Explains reports whether the gap of a wide scope covers nearly all of the gap of a narrower
// scope. They never match exactly, since the narrower scope has fewer requests.
func Explains(wide, narrow timeline.Interval) bool {
	return wide.Intersect(narrow).Length() >= narrow.Length()/5*4
}
