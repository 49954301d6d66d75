package run

import (
	"errors"
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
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
func (s *Spec) hasClientSteps() bool { return s.Schedule != nil && len(s.Schedule.ClientSteps) > 0 }

// checkClientSteps returns an error if the run cannot send the writes of its plan.
func (s *Spec) checkClientSteps() error {
	if !s.hasClientSteps() {
		return nil
	}
	if clients, _ := s.Config.Clients(); s.Workload.Name() != api.Workload || clients != 1 {
		return exit.WithHint(errors.New("the plan lists the store's own requests, for a single client"),
			"--workload "+api.Workload+" --concurrency 1")
	}
	for _, step := range s.Schedule.ClientSteps {
		if _, found := capability.Of(s.System).API.Write(step.Send); !found && !step.Compare {
			return fmt.Errorf("the plan sends the write %q, which the system file does not have", step.Send)
		}
	}
	return nil
}

// addScript makes the client follow the client steps of the plan, if it has any.
func (r *activeRun) addScript(test *harness.Test) {
	if !r.hasClientSteps() {
		return
	}
	var actions []api.FaultAction
	for _, step := range r.Schedule.Steps {
		actions = append(actions, api.FaultAction{Step: step.ID, At: step.At},
			api.FaultAction{Step: step.ID, At: step.At + step.For, Heals: true})
	}
	script := api.NewScript(r.Schedule.ClientSteps, actions)
	test.API.Script, test.API.LastRead = script, r.LastRead
	test.Operations = scriptedOps{test.Operations, test.Unpaced, script}
	test.Unpaced = nil // probes would use up the writes of the script
}

// scriptedOps applies the rate limit only to the reads between the steps of a script.
type scriptedOps struct {
	generator.Generator
	unpaced generator.Generator
	script  *api.Script
}

// Next implements [generator.Generator].
func (o scriptedOps) Next(now time.Duration, worker int) (history.Op, generator.State) {
	if o.script.IsDue() && !o.script.IsPaused(now) {
		return o.unpaced.Next(now, worker)
	}
	return o.Generator.Next(now, worker)
}
