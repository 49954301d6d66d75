package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// Combined faults are functions that inject other faults one after the other, each as a part of the
// step.

// combineEffects merges the effects of two faults, without their evidence. The result heals the
// faults in reverse order.
func combineEffects(first, last Effect) Effect {
	undo := func(ctx context.Context) (any, error) {
		var evidence any
		var errs []error
		for _, eff := range []Effect{last, first} {
			if eff.Undo == nil {
				continue
			}
			undoEvidence, err := eff.Undo(ctx)
			if undoEvidence != nil {
				evidence = undoEvidence
			}
			errs = append(errs, err)
		}
		return evidence, errors.Join(errs...)
	}
	nodes := slices.Concat(first.Nodes, without(last.Nodes, first.Nodes))
	return Effect{Nodes: nodes, InForce: last.InForce, Undo: undo}
}

func pauseSlowFault() fault {
	return fault{name: "pause-slow", family: "process",
		doc: "the links become slow, and then the process is suspended", minNodes: 2,
		harms:     history.PausesProcess | history.SlowsNode,
		targets:   []Target{Leader, Leader, Follower},
		needs:     []string{wire.ShapeLinks, wire.SignalProcesses},
		configure: noParams(targeted(pauseOnSlowLinks))}
}

// pauseOnSlowLinks suspends a process while messages to it are in transit, so that they arrive
// during the pause.
func pauseOnSlowLinks(
	ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
) (Effect, error) {
	step := c.step.withTarget(Target(nodes[0]))
	delayLinks := degradeLinks("", "link", func(rng *rand.Rand) wire.Link {
		return wire.Link{Delay: randomDuration(rng, 50*time.Millisecond, 400*time.Millisecond)}
	}, nil, shapedState)
	links, err := delayLinks(ctx, env, step.part(0))
	if err != nil {
		return links, err
	}
	paused, err := pause(ctx, env, step.part(1))
	both := combineEffects(links, paused)
	both.Evidence = map[string]any{"links": links.Evidence, "process": paused.Evidence}
	return both, err
}

func electionStorm() fault {
	return fault{name: "messages-storm", family: "messages",
		doc:      "each new leader is cut off, and delayed messages arrive in later terms",
		harms:    history.CutsLinks | history.DisturbsMessages,
		minNodes: 3, // a majority must be left without the leader
		targets:  []Target{All}, needs: []string{wire.RelayMessages, wire.CutLinks},
		tentative: hasNoFraming, configure: noParams(cutLeadersWhileMessagesAreLate)}
}

// cutLeadersWhileMessagesAreLate cuts off one leader after the other while messages are delayed.
// Candidates fail because votes arrive late, and messages of one term arrive in the next. Delayed
// heartbeats alone would not depose a leader, since they still arrive regularly.
func cutLeadersWhileMessagesAreLate(ctx context.Context, env *Env, step Step) (Effect, error) {
	slow := func(rng *rand.Rand) wire.MessageFaults {
		return wire.MessageFaults{Late: 0.3 + 0.4*rng.Float64(), Duplicate: 0.3,
			Delay: randomDuration(rng, 300*time.Millisecond, 1500*time.Millisecond)}
	}
	delayed, err := degradeLinks("", "messages", slow, nil, disturbedState)(ctx, env, step)
	if err != nil {
		return delayed, err
	}
	cuts, err := repeat(isolate, dutyCycle{retarget: true, on: 700 * time.Millisecond,
		off: 300 * time.Millisecond})(ctx, env, step.part(0).withTarget(Leader))
	both := combineEffects(delayed, cuts)
	both.Nodes = delayed.Nodes
	both.Evidence = map[string]any{"messages": delayed.Evidence, "leaders": cuts.Evidence}
	return both, err
}

func slowClockLeader() fault {
	return fault{name: faultname.ClockLeader, family: "clock",
		doc: "the leader's clock runs slow, and the leader is cut off with a minority while " +
			"clients keep reading from it",
		harms:    history.SetsMonotonicClock | history.CutsLinks,
		minNodes: 3, targets: []Target{LeaderMinority},
		needs:     []string{wire.SkewClocks, wire.SkewMonotonic, wire.CutLinks},
		configure: noParams(targeted(cutOffWithSlowClocks))}
}

// cutOffWithSlowClocks keeps an old leader in place after it has been replaced. Since its clock is
// slow, it does not notice for a while that it has lost the majority, and the followers on its side
// do not start an election. It must not serve reads from its old state.
func cutOffWithSlowClocks(
	ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
) (Effect, error) {
	step := c.step.withTarget(c.step.Target.pinnedTo(nodes))
	slow := func(rng *rand.Rand) clockSkews {
		rate := 0.1 + rng.Float64()/5
		return clockSkews{Wall: &wire.Skew{Rate: rate}, Monotonic: &wire.Skew{Rate: rate}}
	}
	skewed, err := skewClocks(slow, nil)(ctx, env, step.part(0))
	if err != nil {
		return skewed, err
	}
	wait.Sleep(ctx, 100*time.Millisecond) // a monotonic clock changes its speed with a delay
	isolated, err := isolate(ctx, env, step.part(1))
	both := combineEffects(skewed, isolated)
	both.Nodes = nodes
	both.Evidence = map[string]any{"clocks": skewed.Evidence, "links": isolated.Evidence}
	return both, err
}

func staleFollower() fault {
	return fault{name: "reactive-stale-follower", family: "reactive",
		doc:   "a follower is cut off, and then reconnected when the leader is killed",
		harms: reactionHarms, commands: usesIfNamed(attachspec.CutLink, attachspec.Kill),
		minNodes: 3, // without the leader, and at first without the follower, a majority must be left
		targets:  []Target{Follower, Minority}, needs: []string{wire.CutLinks, wire.SignalProcesses},
		groups: standardGroups(), reactive: true, configure: noParams(reconnectAndKillLeader)}
}

// isolationTime is how long nodes are cut off while the other nodes elect a leader and clients keep
// writing.
const isolationTime = 1500 * time.Millisecond

// reconnectAndKillLeader reconnects a follower that has missed writes when the leader is killed.
// The follower is the first to start an election, and must not win it.
func reconnectAndKillLeader(ctx context.Context, env *Env, step Step) (Effect, error) {
	isolated, err := isolate(ctx, env, step.part(0))
	if err != nil {
		return isolated, err
	}
	wait.Sleep(ctx, isolationTime)
	if _, err := env.leaderDuringFault(ctx); err != nil {
		return isolated, err
	}
	killed, err := kill(ctx, env, step.part(1).withTarget(Leader))
	both := combineEffects(isolated, killed)
	if err != nil {
		return both, fmt.Errorf("kill the leader: %w", err)
	}
	if _, err := isolated.Undo(ctx); err != nil {
		return both, fmt.Errorf("bring the follower back: %w", err)
	}
	both.Evidence = map[string]any{"away": isolated.Evidence, "leader": killed.Evidence}
	return both, nil
}

func leaderReturns() fault {
	return fault{name: "reactive-leader-returns", family: "reactive",
		doc: "the leader is replaced and leads again, while a follower that was cut off keeps its " +
			"old log",
		harms: reactionHarms, commands: usesIfNamed(attachspec.CutLink),
		minNodes: 5, targets: []Target{Leader}, needs: []string{wire.CutLinks},
		missingFeature: needsTransfer,
		reactive:       true, configure: noParams(targeted(replaceLeaderForAWhile))}
}

// replaceLeaderForAWhile makes a leader meet entries from its own earlier term that were
// overwritten long ago:
//  1. The leader and one follower are cut off, so only that follower gets the leader's new entries.
//  2. The other nodes elect a second leader.
//  3. The first leader is reconnected, and its entries are overwritten. The follower stays cut off.
//  4. Leadership is transferred back. After the heal, the leader must repair the follower's log.
func replaceLeaderForAWhile(
	ctx context.Context, env *Env, c *chooser, target []sut.NodeID,
) (Effect, error) {
	first, step := target[0], c.step
	follower := choose(env.chooser(step.part(0)), nodesChoice, func(rng *rand.Rand) []sut.NodeID {
		// This cannot fail, since there are at least five nodes.
		ids, _ := sampleNodes(without(env.groupVoters(ctx), target), 1, rng, Follower)
		return ids
	})
	if len(follower) == 0 {
		return Effect{}, Skip("there is no follower")
	}
	pair := LeaderMinority.pinnedTo([]sut.NodeID{first, follower[0]})
	pairCut, err := isolate(ctx, env, step.part(1).withTarget(pair))
	if err != nil {
		return pairCut, err
	}
	wait.Sleep(ctx, isolationTime)
	followerCut, err := isolate(ctx, env, step.part(2).withTarget(Target(follower[0])))
	both := combineEffects(pairCut, followerCut)
	both.Nodes = []sut.NodeID{first, follower[0]}
	if err != nil {
		return both, err
	}
	if _, err := pairCut.Undo(ctx); err != nil {
		return both, fmt.Errorf("bring %s back: %w", first, err)
	}
	second, err := restoreLeader(ctx, env, first)
	both.Evidence = map[string]any{"leaders": []sut.NodeID{first, second, first},
		"away": followerCut.Evidence}
	return both, err
}

// restoreLeader transfers leadership to a node, retrying until that node has caught up, and returns
// the previous leader.
func restoreLeader(ctx context.Context, env *Env, to sut.NodeID) (from sut.NodeID, err error) {
	ctx, cancel := env.withTimeout(ctx, changeTimeout)
	defer cancel()
	timeoutErr := env.changer().retryOnLeader(ctx, func(leader sut.NodeID) bool {
		if leader == to {
			return from != ""
		}
		// A leader that gives up may never respond.
		ctx, cancel := env.withTimeout(ctx, defaultRetry.perAttempt)
		defer cancel()
		from, err = leader, env.changer().transfer(ctx, leader, to)
		return Skipped(err)
	})
	switch {
	case Skipped(err):
		return from, err
	case timeoutErr != nil:
		return from, errors.Join(fmt.Errorf("%s did not lead again within %v", to,
			env.Pace.Extend(changeTimeout)), err)
	}
	return from, nil
}

func transferToPausedFault() fault {
	return fault{name: "reactive-lost-heir", family: "reactive",
		doc:   "the leader is asked to transfer leadership to a suspended follower",
		harms: reactionHarms, commands: usesIfNamed(attachspec.Pause),
		minNodes: 3, targets: []Target{Follower}, needs: []string{wire.SignalProcesses},
		missingFeature: needsTransfer, reactive: true, configure: noParams(transferToPausedNode)}
}

// transferTimeout bounds the wait for the response to a leadership transfer that may never
// complete.
const transferTimeout = time.Second

// transferToPausedNode asks the leader to transfer leadership to a suspended follower. The leader
// must give up the transfer and accept writes again.
func transferToPausedNode(ctx context.Context, env *Env, step Step) (Effect, error) {
	eff, err := pause(ctx, env, step)
	if err != nil {
		return eff, err
	}
	via, err := env.leaderDuringFault(ctx)
	if err != nil {
		return eff, err
	}
	requestCtx, cancel := context.WithTimeout(ctx, transferTimeout)
	defer cancel()
	response := "done"
	if err := env.changer().transfer(requestCtx, via, eff.Nodes[0]); Skipped(err) {
		return eff, err
	} else if err != nil {
		response = err.Error()
	}
	eff.Evidence = map[string]any{"stopped": eff.Evidence, "leader": via, "answer": response}
	return eff, nil
}
