package nemesis

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/raftevent"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// triggerEvents lists the events that random steps wait for. Each marks a change of state that a
// fault can interrupt. Events that are listed twice are chosen twice as often.
var triggerEvents = []string{
	"become_leader", "become_leader", "first_commit", "first_commit", "stepped_down", "truncate",
	"installing", "snapshot", "config", "leader_changed",
	wire.DiskSync, wire.LargeTransfer, wire.NewConnection, raftevent.SnapshotSent,
}

// eventWait is how long a step of a random plan waits for its event. The step is skipped if the
// event does not happen.
const eventWait = 1500 * time.Millisecond

// EventsOf lists the events that random plans for a system can wait for.
func EventsOf(system sut.System) []string {
	return slices.Compact(triggerEventsOf(system))
}

// triggerEventsOf returns the triggerEvents that the system reports.
func triggerEventsOf(system sut.System) []string {
	return slices.DeleteFunc(slices.Clone(triggerEvents), func(name string) bool {
		return !reportsEvent(system, name)
	})
}

// OnEvents makes a share of the steps wait for an event that the nodes of the system report. If the
// fault can target a single node, its target becomes the node in which the event happened, unless
// the step targets a kind of node.
func (s Schedule) OnEvents(share float64, system sut.System, rng *rand.Rand) Schedule {
	return s.On(triggerEventsOf(system), share, rng)
}

// On is like [Schedule.OnEvents] with the given events.
func (s Schedule) On(events []string, share float64, rng *rand.Rand) Schedule {
	s.Steps = slices.Clone(s.Steps)
	for i := range s.Steps {
		step := &s.Steps[i]
		f, err := step.configuredFault()
		def := definitionOf(f)
		hasOwnTiming := def.reactive || def.when != "" || step.Policy().KeepsOrder ||
			step.During != ""
		if err != nil || rng.Float64() >= share || hasOwnTiming || def.changesMembersOrLeader {
			continue
		}
		step.On, step.Within = events[rng.IntN(len(events))], eventWait
		hitsAnyNode := slices.Contains(f.Targets(), Follower) && slices.Contains(f.Targets(), Leader)
		if hitsAnyNode && step.Target.kindName() == "" {
			step.Target = Struck
		}
	}
	return s
}
