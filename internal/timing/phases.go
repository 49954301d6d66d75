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
// nil Stopwatch ignores [Stopwatch.Begin] and [Stopwatch.Doing].
type Stopwatch struct {
	// Tell receives what the run is doing, in words that follow "the run is". It may be nil.
	Tell func(activity string)

	phases []Phase
	since  time.Time // the beginning of the last phase
}

// Begin ends the current phase and begins another.
func (s *Stopwatch) Begin(name string) {
	if s != nil {
		s.phases, s.since = append(s.Phases(), Phase{Name: name}), time.Now()
		s.Doing(activities[name])
	}
}

// Doing says what the run is doing within its phase.
func (s *Stopwatch) Doing(activity string) {
	if s != nil && s.Tell != nil {
		s.Tell(activity)
	}
}

// activities says what a run does in each phase.
var activities = map[string]string{
	"prepare":      "preparing the programs and images of the nodes",
	"start":        "starting the nodes",
	"boot":         "waiting for the nodes to serve",
	"work":         "running the workload",
	"heal":         "healing all faults",
	"recover":      "waiting for the cluster to recover",
	"final reads":  "making the final reads",
	"final status": "waiting for the nodes to apply the same entries",
	"idle":         "waiting for the nodes to become idle",
	"collect":      "collecting the logs",
	"crash states": "restarting each node in isolation from its crash states",
	"remove":       "removing the cluster",
	"judge":        "checking the history",
}

// Phases returns the phases up to now.
func (s *Stopwatch) Phases() []Phase {
	if n := len(s.phases); n > 0 {
		s.phases[n-1].Took = time.Since(s.since)
	}
	return s.phases
}
