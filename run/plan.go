package run

import (
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/nemesis"
)

// Plan is everything that decides what a run does. The same plan repeats the run.
type Plan struct {
	Config config.Config
	// Schedule has the steps. If it is nil, they are read from the file that Config names, or else
	// generated from the seed.
	Schedule *nemesis.Schedule
	FaultPolicy
}

// FaultPolicy says which kinds of fault must take effect for a run to be valid. Without it, all
// must, unless the steps come from a search.
type FaultPolicy struct {
	// RequiredFaults must take effect even in a run of a search.
	RequiredFaults []string
	// OptionalFaults need not take effect. A caller that reproduces a failure knows which faults that
	// failure needs.
	OptionalFaults []string
}

// Requester returns the request for a run of a plan.
type Requester func(Plan) (Request, error)

// Plan returns a plan with the settings and the steps of the run.
func (s *Spec) Plan() Plan { return Plan{Config: s.Config, Schedule: s.Schedule} }
