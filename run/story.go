package run

import (
	"errors"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/story"
)

// ReadStory reads a story, which is a list of writes, faults and comparisons of the nodes. It makes
// the story the plan of the run, and returns it.
func (s *Spec) ReadStory(list yamldoc.Value) (story.Story, error) {
	cfg := s.Config
	read, err := story.Read(list, capability.Of(s.System).API,
		func(v yamldoc.Value) (nemesis.Step, error) {
			plan, err := s.catalog.Faults().DecodeSteps(v, false, cfg.TimeLimit, cfg.Nodes, s.System)
			return plan.Steps[0], err
		})
	if err != nil {
		return nil, err
	}
	s.Config.Plan = list.Position() // makes Allows treat the faults as the user's own choice
	if err := s.usePlanFromFile(read.Plan(), "the story"); err != nil {
		return nil, list.Wrong(err)
	}
	return read, nil
}

// hasClientSteps reports whether the plan says which writes to send.
func (s *Spec) hasClientSteps() bool { return s.Schedule != nil && s.Schedule.HasClientSteps() }

// checkClientSteps returns an error if the run cannot send the writes of its plan.
func (s *Spec) checkClientSteps() error {
	if !s.hasClientSteps() {
		return nil
	}
	if clients, _ := s.Config.Clients(); s.Workload.Name() != api.Workload || clients != 1 {
		return exit.WithHint(errors.New("the plan lists the store's own requests, for a single client"),
			"--workload "+api.Workload+" --concurrency 1")
	}
	for _, step := range s.Schedule.Steps {
		if step.IsFault() || step.Client.Compare {
			continue
		}
		if _, found := capability.Of(s.System).API.Write(step.Client.Send); !found {
			return fmt.Errorf("the plan sends the write %q, which the system file does not have",
				step.Client.Send)
		}
	}
	return nil
}
