// Package story describes a run as a list of steps without times: send a write, inject a fault,
// heal it, compare the nodes. A story repeats the store's own requests from a history, and is short
// enough for a bug report once it is shrunk. docs/reference/WHOLE_API.md describes it for users.
package story

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/pasts"
)

// Story is a list of entries. These invariants hold:
//  1. Each fault has two entries with the same pointer: its injection, and later its heal.
//  2. No fault is active at a comparison, and the last entry is a comparison.
//  3. Each ID that a write refers to was named by an earlier write.
type Story []Entry

// Entry is a step of the client, or else the injection or the heal of Fault.
type Entry struct {
	api.Step
	Fault *nemesis.Step
	Heals bool
	// wasRefused says that the write was refused in the original history, or had no effect in a trial.
	wasRefused bool
	// origin is the part of the original story that the entry comes from. It is set only while the
	// story is being shrunk. A heal has the origin of its injection.
	origin part
}

// IsWrite reports whether the entry sends a write.
func (e Entry) IsWrite() bool { return e.Send != "" }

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

// Plan returns the plan that carries out the story.
func (s Story) Plan() (plan nemesis.Schedule) {
	now := time.Millisecond
	positions := map[*nemesis.Step]int{}
	for _, e := range s {
		switch {
		case e.Fault == nil:
			plan.Steps = append(plan.Steps, nemesis.Step{At: now, Client: &e.Step})
			continue
		case e.Heals:
			step := &plan.Steps[positions[e.Fault]]
			step.For = max(step.For, now+pause-step.At)
			now = step.At + step.For
		default:
			now += pause
			step := *e.Fault
			step.At, step.Scenario = now, scenario
			positions[e.Fault] = len(plan.Steps)
			plan.Steps = append(plan.Steps, step)
		}
		now += time.Millisecond
	}
	return plan.Number()
}

// Settings returns cfg with the workload and the client that a story needs. The time limit is an
// estimate: the run ends with its story.
func (s Story) Settings(cfg config.Config) config.Config {
	plan := s.Plan()
	cfg.Workload, cfg.Paced, cfg.LongFault, cfg.CrashStates = api.Workload, false, 0, ""
	pasts.SetClients(&cfg)
	cfg.TimeLimit, cfg.Rate = time.Second, readRate
	var last time.Duration
	for _, step := range plan.Steps {
		if !step.IsFault() {
			cfg.TimeLimit += writeTime * time.Duration(max(step.Client.Times, 1))
			last = step.At
		}
	}
	cfg.TimeLimit += last.Round(pause)
	return cfg
}

// Writes returns the number of entries that send a write.
func (s Story) Writes() int {
	return len(slices.DeleteFunc(slices.Clone(s), func(e Entry) bool { return !e.IsWrite() }))
}

// WithAccepted returns a copy of the story that expects its first writes to be accepted as often as
// in a run.
func (s Story) WithAccepted(writes []api.WriteOutcome) Story {
	s = slices.Clone(s)
	for i := range s {
		if s[i].IsWrite() && len(writes) > 0 {
			s[i].Accepted, writes = new(writes[0].Accepted), writes[1:]
		}
	}
	return s
}

// String returns a text such as "3 requests and 1 fault".
func (s Story) String() string {
	return phrase.Count(s.Writes(), "request") + " and " +
		phrase.Count(len(s.Plan().FaultSteps()), "fault")
}

// repaired returns the story with a comparison at its end. It drops writes that need an ID which no
// earlier write names, names that nothing uses, and a comparison that directly follows another.
func (s Story) repaired() (kept Story) {
	isNamed, isUsed := map[string]bool{}, map[string]bool{}
	for _, e := range append(slices.Clip(s), Entry{Step: api.Step{Compare: true}}) {
		needed := e.references()
		lacksID := slices.ContainsFunc(needed, func(name string) bool { return !isNamed[name] })
		repeatsComparison := e.Compare && len(kept) > 0 && kept[len(kept)-1].Compare
		if lacksID || repeatsComparison {
			continue
		}
		for _, name := range needed {
			isUsed[name] = true
		}
		for _, name := range e.As {
			isNamed[name] = true
		}
		kept = append(kept, e)
	}
	for i := range kept {
		// The nth name stands for the nth ID of the response, so only trailing names can be dropped.
		names := kept[i].As
		for len(names) > 0 && !isUsed[names[len(names)-1]] {
			names = names[:len(names)-1]
		}
		kept[i].As = names
	}
	return kept
}

// references returns the names of the IDs that an entry needs.
func (e Entry) references() (names []string) {
	for _, arg := range e.With {
		if name := api.Reference(arg); name != "" {
			names = append(names, name)
		}
	}
	return names
}
