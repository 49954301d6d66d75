package run

import (
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/nemesis"
)

// Input is everything that decides what a run does. The same input repeats the run.
type Input struct {
	Config config.Config
	// Plan is used unchanged. If it is nil, the plan is read from the file that Config names, or else
	// generated from the seed.
	Plan *nemesis.Schedule
}

// Requester returns the request for a run with an input.
type Requester func(Input) (Request, error)

// Input returns the input that repeats the run.
func (s *Spec) Input() Input { return Input{s.Config, s.Plan} }
