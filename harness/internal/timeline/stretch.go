package timeline

import "time"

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
