package nemesis

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/internal/observe/logevent"
	"github.com/raftcheck/raftcheck/internal/system/attachspec"
	"github.com/raftcheck/raftcheck/internal/system/capability"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// reactionHarms is the harms of the faults that provoke an election and then disturb it.
const reactionHarms = history.EndsProcess | history.CutsLinks | history.PausesProcess

// reactions returns the faults that react to an event. Classic bugs of Raft show at such moments,
// which random faults rarely hit.
func reactions() []fault {
	cutAndKill := usesIfNamed(attachspec.CutLink, attachspec.Kill)
	reaction := func(
		name, doc string, provoke injector, on string, followUp injector, commands commandUse,
	) fault {
		return fault{name: name, family: "reactive", doc: doc, reacts: true,
			harms:   reactionHarms,
			min:     5, // two nodes fail
			targets: []Target{Leader}, needs: []string{wire.CutLinks, wire.SignalProcesses},
			lacks: lacksEvent(on), commands: commands,
			configure: fixed(react(provoke, on, followUp, false))}
	}
	first := reaction("reactive-leader-kill",
		"the leader is cut off, and the next leader is killed when it is elected",
		isolate, "become_leader", kill, cutAndKill)
	first.standard = true
	config := reaction(faultname.ReactiveConfigKill,
		"all members are replaced, and the leader is killed when joint consensus begins",
		nil, "joint", nil, commandUse{})
	config.configure = fixed(react(onMembers(swapMembers), "joint", kill, true))
	config.harms = history.EndsProcess | history.ChangesMembers
	config.lacks = func(s sut.System) string {
		return cmp.Or(lacksMembership(s), lacksEvent("joint")(s))
	}
	config.min, config.targets, config.spares = 3, []Target{All}, onePerMember // no other node is down
	return []fault{
		first,
		reaction("reactive-leader-cut",
			"the leader is killed, and the next leader is cut off when it is elected",
			kill, "become_leader", isolate, cutAndKill),
		reaction("reactive-leader-pause",
			"the leader is killed, and the next leader is suspended when it is elected",
			kill, "become_leader", pause, uses(attachspec.Kill, attachspec.Pause)),
		reaction("reactive-voter-kill",
			"the leader is killed, and then a voter is killed when it grants its vote",
			kill, "vote_granted", kill, uses(attachspec.Kill)),
		reaction("reactive-commit-cut",
			"the leader is killed, and the next leader is cut off at its first commit",
			kill, "first_commit", isolate, cutAndKill),
		config,
		staleFollower(), leaderReturns(), transferToPausedFault(),
	}
}

// withEvent separates a missing trace from the event that a fault needs in the trace.
const withEvent = " with the event "

// lacksEvent returns the missing feature for faults that react to an event, if the system does not
// support it.
func lacksEvent(event string) func(sut.System) string {
	return func(s sut.System) string {
		if reportsEvent(s, event) {
			return ""
		}
		return string(sut.FeatureTrace) + withEvent + event
	}
}

// reportsEvent reports whether an event can be seen in a system: in the traces or logs of its
// nodes, by polling them, or by the agents.
func reportsEvent(s sut.System, event string) bool {
	if whyHidden(s, event) != "" {
		return false
	}
	return capability.Of(s).Traced && event != logevent.SnapshotSent || logsEvent(s, event) ||
		slices.Contains(polledEvents(), event) || slices.Contains(observedEvents(), event)
}

// reactLimit bounds the wait for a provoked event, unless an election may take longer.
const reactLimit = 3 * time.Second

// react returns an injector that provokes an event with one fault, and injects another fault into
// the node in which the event happens. With mayFail, the second fault may make the first fault
// fail.
func react(provoke injector, on string, followUp injector, mayFail bool) injector {
	return func(ctx context.Context, env *Env, step Step) (Effect, error) {
		t, err := env.eventTrigger(ctx, on, max(reactLimit, env.electionTime()))
		if err != nil {
			return Effect{}, err
		}
		t.provoke = func() (Effect, error) { return provoke(ctx, env, step.part(0)) }
		t.provokeMayFail = mayFail
		return t.fire(ctx, env, step.part(1).at(Struck), followUp)
	}
}
