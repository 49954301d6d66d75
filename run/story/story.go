// Package story spells a plan as a list without times: send a write, inject a fault, heal it,
// compare the nodes. A story repeats the store's own requests from a history, and is short enough
// for a bug report once it is shrunk. docs/reference/WHOLE_API.md describes it for users.
//
// These invariants hold for the schedule of a story:
//  1. The steps are sorted by time, and no two injections or heals have the same time.
//  2. No fault is active at a comparison, and the last step is a comparison.
//  3. Each ID that a write refers to was named by an earlier write.
package story

import (
	"cmp"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/pasts"
)

const (
	// scenario is the scenario of all faults, so that they keep their order.
	scenario = "story"
	// pause is the least time between two injections or heals.
	pause = 100 * time.Millisecond
	// writeTime is a guess of the time that a write takes.
	writeTime = 5 * time.Millisecond
	// readRate is the number of reads per second while the client waits for a fault.
	readRate = 40
)

// action is a line of a story: a step of the client, or the injection or the heal of a fault. Both
// actions of a fault have the same pointer.
type action struct {
	*nemesis.Step
	heals bool
}

func clientAction(step api.Step) action { return action{Step: &nemesis.Step{Client: &step}} }

// actionsOf returns the actions of a schedule in their order.
func actionsOf(s nemesis.Schedule) (all []action) {
	for _, step := range s.Steps {
		if all = append(all, action{Step: &step}); step.IsFault() {
			all = append(all, action{&step, true})
		}
	}
	timeOf := func(a action) time.Duration {
		if a.heals {
			return a.At + a.For
		}
		return a.At
	}
	slices.SortStableFunc(all, func(a, b action) int { return cmp.Compare(timeOf(a), timeOf(b)) })
	return all
}

// scheduleOf returns the schedule whose times give the order of the actions. It keeps their IDs.
func scheduleOf(actions []action) (s nemesis.Schedule) {
	now := time.Millisecond
	positions := map[*nemesis.Step]int{}
	for _, a := range repaired(actions) {
		step := *a.Step
		switch {
		case !a.IsFault():
			step.At = now
			s.Steps = append(s.Steps, step)
		case a.heals:
			healed := &s.Steps[positions[a.Step]]
			healed.For = max(healed.For, now+pause-healed.At)
			now = healed.At + healed.For + time.Millisecond
		default:
			step.At, step.Scenario = now+pause, scenario
			now, positions[a.Step] = step.At+time.Millisecond, len(s.Steps)
			s.Steps = append(s.Steps, step)
		}
	}
	return s
}

// Of returns the story that consists of some steps of another. It closes the gaps between them.
func Of(steps []nemesis.Step) nemesis.Schedule {
	return scheduleOf(actionsOf(nemesis.Schedule{Steps: steps}))
}

// repaired returns the actions with a comparison at their end. It drops writes that need an ID
// which no earlier write names, names that nothing uses, and a comparison that follows another.
func repaired(actions []action) (kept []action) {
	isNamed, isUsed := map[string]bool{}, map[string]bool{}
	followsComparison := false
	for _, a := range append(slices.Clip(actions), clientAction(api.Step{Compare: true})) {
		step := cmp.Or(a.Client, &api.Step{})
		needed := step.References()
		lacksID := slices.ContainsFunc(needed, func(name string) bool { return !isNamed[name] })
		if lacksID || step.Compare && followsComparison {
			continue
		}
		for _, name := range needed {
			isUsed[name] = true
		}
		for _, name := range step.As {
			isNamed[name] = true
		}
		kept, followsComparison = append(kept, a), step.Compare
	}
	for i, a := range kept {
		if !a.IsWrite() {
			continue
		}
		// The nth name stands for the nth ID of the response, so only trailing names can be dropped.
		write := *a.Client
		for len(write.As) > 0 && !isUsed[write.As[len(write.As)-1]] {
			write.As = write.As[:len(write.As)-1]
		}
		kept[i].Step = &nemesis.Step{ID: a.ID, Client: &write}
	}
	return kept
}

// Merged returns the same story with one step for each series of equal writes.
func Merged(s nemesis.Schedule) (all nemesis.Schedule) {
	idOf := func(w *api.Step) string { return w.To + api.Request{Name: w.Send, Args: w.With}.ID() }
	for _, step := range s.Steps {
		last := len(all.Steps) - 1
		followsWrite := last >= 0 && all.Steps[last].IsWrite() && all.Steps[last].At == step.At
		if !followsWrite || !step.IsWrite() || len(step.Client.As) > 0 ||
			idOf(step.Client) != idOf(all.Steps[last].Client) {
			all.Steps = append(all.Steps, step)
			continue
		}
		both := *all.Steps[last].Client
		both.Times = max(both.Times, 1) + max(step.Client.Times, 1)
		both.Accepted = new(both.TimesAccepted() + step.Client.TimesAccepted())
		all.Steps[last].Client = &both
	}
	return all
}

// Settings returns cfg with the workload and the client that a story needs. The time limit is an
// estimate: the run ends with its story.
func Settings(cfg config.Config, s nemesis.Schedule) config.Config {
	cfg.Workload, cfg.Paced, cfg.LongFault, cfg.CrashStates = api.Workload, false, 0, ""
	pasts.SetClients(&cfg)
	cfg.TimeLimit, cfg.Rate = time.Second+s.Steps[len(s.Steps)-1].At.Round(pause), readRate
	for _, step := range s.Steps {
		if !step.IsFault() {
			cfg.TimeLimit += writeTime * time.Duration(max(step.Client.Times, 1))
		}
	}
	return cfg
}

// Outline returns a text such as "3 requests and 1 fault".
func Outline(s nemesis.Schedule) string {
	return phrase.Count(s.Writes(), "request") + " and " + phrase.Count(len(s.FaultSteps()), "fault")
}
