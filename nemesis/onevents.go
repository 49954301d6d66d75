package nemesis

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// moments lists the events that steps wait for: at each of them a node is in the middle of
// something. Events that are listed twice are chosen twice as often.
var moments = []string{
	"become_leader", "become_leader", "first_commit", "first_commit", "stepped_down", "truncate",
	"installing", "snapshot", "config", "leader_changed",
	wire.DiskSync, wire.LargeTransfer, wire.NewConnection,
}

// patience is how long a step of a drawn plan waits for its event. The step is skipped if there is
// none.
const patience = 1500 * time.Millisecond

// EventsOf lists the events that drawn plans for a system can wait for.
func EventsOf(system sut.System) []string {
	return slices.Compact(momentsOf(system))
}

// momentsOf returns those of the moments that the system reports.
func momentsOf(system sut.System) []string {
	return slices.DeleteFunc(slices.Clone(moments), func(name string) bool {
		return !tells(system, name)
	})
}

// OnEvents makes a share of the steps wait for an event that the nodes of the system report. If the
// fault can target a single node, its target becomes the node in which the event happened.
func (s Schedule) OnEvents(share float64, system sut.System, rng *rand.Rand) Schedule {
	return s.On(momentsOf(system), share, rng)
}

// On is like [Schedule.OnEvents] with the given events.
func (s Schedule) On(events []string, share float64, rng *rand.Rand) Schedule {
	s.Steps = slices.Clone(s.Steps)
	for i := range s.Steps {
		step := &s.Steps[i]
		f, err := Configure(step.Fault, step.Params)
		data := dataOf(f)
		if err != nil || rng.Float64() >= share || data.reacts || data.changesMembers {
			continue
		}
		step.On, step.Within = events[rng.IntN(len(events))], patience
		if slices.Contains(f.Targets(), Follower) && slices.Contains(f.Targets(), Leader) {
			step.Target = Struck
		}
	}
	return s
}
