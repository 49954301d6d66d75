package nemesis

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/raftevent"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// reactionHarms is the harms of the faults that provoke an election and then disturb it.
const reactionHarms = history.EndsProcess | history.CutsLinks | history.PausesProcess

// reactiveFaults returns the faults that provoke an event, such as an election, and hit a node
// right after it. Classic Raft bugs need such timing, which random faults rarely achieve.
func reactiveFaults() []fault {
	cutAndKill := usesIfNamed(attachspec.CutLink, attachspec.Kill)
	reaction := func(
		name, doc string, provoke injector, on string, followUp injector, commands commandUse,
	) fault {
		return fault{name: name, family: "reactive", doc: doc, reactive: true,
			harms:    reactionHarms,
			minNodes: 5, // two nodes fail
			targets:  []Target{Leader}, needs: []string{wire.CutLinks, wire.SignalProcesses},
			missingFeature: needsEvent(on), commands: commands,
			configure: noParams(react(provoke, on, followUp, false))}
	}
	first := reaction("reactive-leader-kill",
		"the leader is cut off, and the next leader is killed when it is elected",
		isolate, "become_leader", kill, cutAndKill)
	first.groups = standardGroups()
	config := reaction(faultname.ReactiveConfigKill,
		"all members are replaced, and the leader is killed when joint consensus begins",
		nil, "joint", nil, commandUse{})
	config.configure = noParams(react(onMembers(swapMembers), "joint", kill, true))
	config.harms = history.EndsProcess | history.ChangesMembers
	config.missingFeature = func(s sut.System) string {
		return cmp.Or(needsMembership(s), needsEvent("joint")(s))
	}
	// Three nodes suffice, since only the leader is killed.
	config.minNodes, config.targets, config.spares = 3, []Target{All}, onePerMember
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

// withEvent joins the feature and the event in the result of [needsEvent]. [Suits] splits the text
// there.
const withEvent = " with the event "

// needsEvent returns the [fault.missingFeature] of a fault that must be able to observe an event.
func needsEvent(event string) func(sut.System) string {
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
	if whyUnobservable(s, event) != "" {
		return false
	}
	isTraced := capability.Of(s).Traced && event != raftevent.SnapshotSent
	return isTraced || logsEvent(s, event) ||
		slices.Contains(polledEvents(), event) || slices.Contains(observedEvents(), event)
}

// reactTimeout bounds the wait for a provoked event, unless an election may take longer.
const reactTimeout = 3 * time.Second

// react returns an injector that provokes an event with one fault, and injects another fault into
// the node in which the event happens. With mayFail, the second fault may make the first fault
// fail.
func react(provoke injector, on string, followUp injector, mayFail bool) injector {
	return func(ctx context.Context, env *Env, step Step) (Effect, error) {
		t, err := env.eventTrigger(ctx, on, max(reactTimeout, env.electionTime()))
		if err != nil {
			return Effect{}, err
		}
		t.provoke = func() (Effect, error) { return provoke(ctx, env, step.part(0)) }
		t.provokeMayFail = mayFail
		return t.fire(ctx, env, step.part(1).withTarget(Struck), followUp)
	}
}
