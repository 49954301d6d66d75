package timeline

import (
	"cmp"
	"slices"
	"time"
)

// Interval is a period on the clock of the run.
type Interval struct {
	From time.Duration `json:"from_ns"`
	To   time.Duration `json:"to_ns"`
}

// Length returns the duration of s.
func (s Interval) Length() time.Duration { return s.To - s.From }

// Intersect returns the time that is in both intervals. Its length is 0 if there is none.
func (s Interval) Intersect(other Interval) Interval {
	from := max(s.From, other.From)
	return Interval{from, max(from, min(s.To, other.To))}
}

// Overlaps reports whether some time is in both intervals.
func (s Interval) Overlaps(other Interval) bool { return s.Intersect(other).Length() > 0 }

// Without returns the parts of s that none of the others covers.
func (s Interval) Without(others []Interval) (rest []Interval) {
	others = append(slices.Clone(others), Interval{s.To, s.To})
	slices.SortFunc(others, func(a, b Interval) int { return cmp.Compare(a.From, b.From) })
	from := s.From
	for _, other := range others {
		if to := min(other.From, s.To); from < to {
			rest = append(rest, Interval{from, to})
		}
		from = max(from, other.To)
	}
	return rest
}
