package timing

import "time"

// File is the file of a run's directory that holds a [Saved].
const File = "timing.json"

// Saved is how long a run was allowed to take, and how long it took.
type Saved struct {
	Timing
	Phases []Phase `json:"phases"`
}

// Phase is a part of a run with its duration.
type Phase struct {
	Name string        `json:"name"`
	Took time.Duration `json:"took_ns"`
}

// Stopwatch measures consecutive phases. The zero value is ready for use by one goroutine, and a
// nil Stopwatch ignores [Stopwatch.Begin].
type Stopwatch struct {
	phases []Phase
	since  time.Time // the beginning of the last phase
}

// Begin ends the current phase and begins another.
func (s *Stopwatch) Begin(name string) {
	if s != nil {
		s.phases, s.since = append(s.Phases(), Phase{Name: name}), time.Now()
	}
}

// Phases returns the phases up to now.
func (s *Stopwatch) Phases() []Phase {
	if n := len(s.phases); n > 0 {
		s.phases[n-1].Took = time.Since(s.since)
	}
	return s.phases
}
