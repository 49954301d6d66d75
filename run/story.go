package run

import (
	"errors"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/story"
)

// StoryPlan returns the plan that carries out a story.
func StoryPlan(cfg config.Config, s nemesis.Schedule) Plan {
	return Plan{Config: story.Settings(cfg, s), Schedule: new(s.Number())}
}

// ReadStory makes a story, a list of writes, faults and comparisons, the plan of the run.
func (s *Spec) ReadStory(list yamldoc.Value) error {
	cfg := s.Config
	read, err := story.Read(list, capability.Of(s.System).API,
		func(v yamldoc.Value) (nemesis.Step, error) {
			plan, err := s.catalog.Faults().DecodeSteps(v, false, cfg.TimeLimit, cfg.Nodes, s.System)
			return plan.Steps[0], err
		})
	if err != nil {
		return err
	}
	s.Config.Plan = list.Position() // makes Allows treat the faults as the user's own choice
	if err := s.usePlanFromFile(read, "the story"); err != nil {
		return list.Wrong(err)
	}
	return nil
}

// checkClientSteps returns an error if the run cannot send the writes of its plan.
func (s *Spec) checkClientSteps() error {
	if !s.Plan().IsStory() {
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
