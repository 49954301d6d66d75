package timing

import (
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/internal/host/cputime"
)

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
	// CPU is the CPU time of the processes that could be measured.
	CPU cputime.Times `json:"cpu_ns,omitempty"`
}

// addCPU replaces p.CPU by a new map, since copies of the phase share the old one.
func (p *Phase) addCPU(more cputime.Times) {
	p.CPU = maps.Clone(p.CPU)
	p.CPU.Add(more)
}

// CrashStatesPhase is the name of the phase in which nodes start on their crash states.
const CrashStatesPhase = "crash states"

// ReferencePhase is the name of the phase in which a calm cluster gets the requests of the run.
const ReferencePhase = "reference"

// Skips says which phases a run leaves out, because the failure that it follows does not need them.
// The zero value is a whole run.
type Skips struct {
	// Idle is the watch of the nodes' resource usage after the last operation.
	Idle        bool `json:"idle,omitempty"`
	CrashStates bool `json:"crash_states,omitempty"`
	Reference   bool `json:"reference,omitempty"`
	// AfterFailure stands for all that is left once the failure is certain, except for the final heal.
	AfterFailure bool `json:"after_failure,omitempty"`
}

// Stopwatch measures consecutive phases. The zero value is ready for use by one goroutine, and a
// nil Stopwatch ignores all calls except [Stopwatch.Phases].
type Stopwatch struct {
	// Tell is called with a progress text that completes the sentence "the run is ...". It may be
	// nil.
	Tell func(activity string)
	// OwnCPU returns the CPU time that the run has used in this process. It may be nil.
	OwnCPU func() cputime.Times

	phases     []Phase   // without the CPU time of the meters
	phaseStart time.Time // the beginning of the last phase

	series        []*series
	metersStopped bool
}

// Begin ends the current phase and begins another.
func (s *Stopwatch) Begin(name string) {
	if s != nil {
		s.update()
		s.readMeters()
		s.phases, s.phaseStart = append(s.phases, Phase{Name: name}), time.Now()
		s.Doing(activities[name])
	}
}

// Doing reports the current activity within a phase to s.Tell.
func (s *Stopwatch) Doing(activity string) {
	if s != nil && s.Tell != nil {
		s.Tell(activity)
	}
}

// activities says what a run does in each phase.
var activities = map[string]string{
	"prepare":        "preparing the programs and images of the nodes",
	"start":          "starting the nodes",
	"boot":           "waiting for the nodes to serve",
	"work":           Working,
	"heal":           "healing all faults",
	"recover":        "waiting for the cluster to recover",
	"final reads":    "making the final reads",
	"final status":   "waiting for the nodes to apply the same entries",
	"idle":           "waiting for the nodes to become idle",
	"collect":        "collecting the logs",
	CrashStatesPhase: "restarting each node in isolation from its crash states",
	"remove":         "removing the cluster",
	ReferencePhase:   "repeating the requests on a calm cluster",
	"judge":          "checking the history",
}

// Phases returns the phases up to now.
func (s *Stopwatch) Phases() []Phase {
	s.update()
	phases := slices.Clone(s.phases)
	for _, m := range s.series {
		m.addTo(phases)
	}
	return phases
}

// update extends the current phase until now.
func (s *Stopwatch) update() {
	if len(s.phases) == 0 {
		return
	}
	current := &s.phases[len(s.phases)-1]
	current.Took = time.Since(s.phaseStart)
	if s.OwnCPU != nil {
		current.addCPU(increase(CPU(s.phases), s.OwnCPU()))
	}
}
