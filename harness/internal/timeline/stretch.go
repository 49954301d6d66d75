package timeline

import (
	"cmp"
	"slices"
	"time"
)

// Stretch is a time between two moments.
type Stretch struct {
	From time.Duration `json:"from_ns"`
	To   time.Duration `json:"to_ns"`
}

// Length returns how long it lasts.
func (s Stretch) Length() time.Duration { return s.To - s.From }

// Intersect returns the time that is in both stretches. Its length is 0 if there is none.
func (s Stretch) Intersect(other Stretch) Stretch {
	from := max(s.From, other.From)
	return Stretch{from, max(from, min(s.To, other.To))}
}

// Overlaps reports whether some time is in both stretches.
func (s Stretch) Overlaps(other Stretch) bool { return s.Intersect(other).Length() > 0 }

// Without returns the parts of s that none of the others covers.
func (s Stretch) Without(others []Stretch) (rest []Stretch) {
	others = append(slices.Clone(others), Stretch{s.To, s.To})
	slices.SortFunc(others, func(a, b Stretch) int { return cmp.Compare(a.From, b.From) })
	from := s.From
	for _, other := range others {
		if to := min(other.From, s.To); from < to {
			rest = append(rest, Stretch{from, to})
		}
		from = max(from, other.To)
	}
	return rest
}
