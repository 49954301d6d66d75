package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/internal/system/attachspec"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// Combined faults are functions that inject other faults one after the other, each as a part of the
// step.

// together combines the effects of two faults, without their evidence. The result heals the last
// fault first.
func together(first, last Effect) Effect {
	undo := func(ctx context.Context) (any, error) {
		var evidence any
		var errs []error
		for _, eff := range []Effect{last, first} {
			if eff.Undo == nil {
				continue
			}
			seen, err := eff.Undo(ctx)
			if seen != nil {
				evidence = seen
			}
			errs = append(errs, err)
		}
		return evidence, errors.Join(errs...)
	}
	nodes := slices.Concat(first.Nodes, without(last.Nodes, first.Nodes))
	return Effect{Nodes: nodes, InForce: last.InForce, Undo: undo}
}

func pauseSlowly() fault {
	return fault{name: "pause-slow", family: "process",
		doc: "the links become slow, and then the process is suspended", min: 2,
		harms:     history.PausesProcess | history.SlowsNode,
		targets:   []Target{Leader, Leader, Follower},
		needs:     []string{wire.ShapeLinks, wire.SignalProcesses},
		configure: fixed(aimed(pauseOnSlowLinks))}
}

// pauseOnSlowLinks suspends a process while messages to it are in transit, so that they arrive
// during the pause.
func pauseOnSlowLinks(
	ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
) (Effect, error) {
	step := c.step.at(Target(nodes[0]))
	late := degrade("", "link", func(rng *rand.Rand) cluster.Link {
		return cluster.Link{Delay: between(rng, 50*time.Millisecond, 400*time.Millisecond)}
	}, nil, shape)
	links, err := late(ctx, env, step.part(0))
	if err != nil {
		return links, err
	}
	paused, err := pause(ctx, env, step.part(1))
	both := together(links, paused)
	both.Evidence = map[string]any{"links": links.Evidence, "process": paused.Evidence}
	return both, err
}

func electionStorm() fault {
	return fault{name: "messages-storm", family: "messages",
		doc:     "each new leader is cut off, and delayed messages arrive in later terms",
		harms:   history.CutsLinks | history.DisturbsMessages,
		min:     3, // a majority must be left without the leader
		targets: []Target{All}, needs: []string{wire.RelayMessages, wire.CutLinks},
		tentative: hasNoFraming, configure: fixed(cutLeadersWhileMessagesAreLate)}
}

// cutLeadersWhileMessagesAreLate cuts off one leader after the other while messages are delayed.
// Candidates fail because votes arrive late, and messages of one term arrive in the next. Delayed
// heartbeats alone would not depose a leader, since they still arrive regularly.
func cutLeadersWhileMessagesAreLate(ctx context.Context, env *Env, step Step) (Effect, error) {
	slow := func(rng *rand.Rand) cluster.MessageFaults {
		return cluster.MessageFaults{Late: 0.3 + 0.4*rng.Float64(), Duplicate: 0.3,
			Delay: between(rng, 300*time.Millisecond, 1500*time.Millisecond)}
	}
	late, err := degrade("", "messages", slow, nil, disturb)(ctx, env, step)
	if err != nil {
		return late, err
	}
	falls, err := repeat(isolate, rhythm{moves: true, on: 700 * time.Millisecond,
		off: 300 * time.Millisecond})(ctx, env, step.part(0).at(Leader))
	both := together(late, falls)
	both.Nodes = late.Nodes
	both.Evidence = map[string]any{"messages": late.Evidence, "leaders": falls.Evidence}
	return both, err
}

func slowClockLeader() fault {
	return fault{name: faultname.ClockLeader, family: "clock",
		doc: "the leader's clock runs slow, and the leader is cut off with a minority while " +
			"clients keep reading from it",
		harms: history.SetsMonotonicClock | history.CutsLinks,
		min:   3, targets: []Target{LeaderMinority},
		needs:     []string{wire.SkewClocks, wire.SkewMonotonic, wire.CutLinks},
		configure: fixed(aimed(cutOffWithSlowClocks))}
}

// cutOffWithSlowClocks keeps an old leader in place after it has been replaced. Since its clock is
// slow, it does not notice for a while that it has lost the majority, and the followers on its side
// do not start an election. It must not serve reads from its old state.
func cutOffWithSlowClocks(
	ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
) (Effect, error) {
	step := c.step.at(c.step.Target.exactly(nodes))
	slow := func(rng *rand.Rand) clocks {
		rate := 0.1 + rng.Float64()/5
		return clocks{Wall: &cluster.Skew{Rate: rate}, Monotonic: &cluster.Skew{Rate: rate}}
	}
	late, err := skewClocks(slow, nil)(ctx, env, step.part(0))
	if err != nil {
		return late, err
	}
	wait.Sleep(ctx, 100*time.Millisecond) // a monotonic clock changes its speed with a delay
	away, err := isolate(ctx, env, step.part(1))
	both := together(late, away)
	both.Nodes = nodes
	both.Evidence = map[string]any{"clocks": late.Evidence, "links": away.Evidence}
	return both, err
}

func staleFollower() fault {
	return fault{name: "reactive-stale-follower", family: "reactive",
		doc:   "a follower is cut off, and then reconnected when the leader is killed",
		harms: reactionHarms, commands: usesIfNamed(attachspec.CutLink, attachspec.Kill),
		min:     3, // without the leader, and at first without the follower, a majority must be left
		targets: []Target{Follower, Minority}, needs: []string{wire.CutLinks, wire.SignalProcesses},
		standard: true, reacts: true, configure: fixed(reconnectAndKillLeader)}
}

// isolationTime is how long nodes are cut off while the other nodes elect a leader and clients keep
// writing.
const isolationTime = 1500 * time.Millisecond

// reconnectAndKillLeader reconnects a follower that has missed writes when the leader is killed.
// The follower is the first to start an election, and must not win it.
func reconnectAndKillLeader(ctx context.Context, env *Env, step Step) (Effect, error) {
	away, err := isolate(ctx, env, step.part(0))
	if err != nil {
		return away, err
	}
	wait.Sleep(ctx, isolationTime)
	if _, err := env.leaderDuringFault(ctx); err != nil {
		return away, err
	}
	killed, err := kill(ctx, env, step.part(1).at(Leader))
	both := together(away, killed)
	if err != nil {
		return both, fmt.Errorf("kill the leader: %w", err)
	}
	if _, err := away.Undo(ctx); err != nil {
		return both, fmt.Errorf("bring the follower back: %w", err)
	}
	both.Evidence = map[string]any{"away": away.Evidence, "leader": killed.Evidence}
	return both, nil
}

func leaderReturns() fault {
	return fault{name: "reactive-leader-returns", family: "reactive",
		doc: "the leader is replaced and leads again, while a follower that was cut off keeps its " +
			"old log",
		harms: reactionHarms, commands: usesIfNamed(attachspec.CutLink),
		min: 5, targets: []Target{Leader}, needs: []string{wire.CutLinks}, lacks: lacksTransfer,
		reacts: true, configure: fixed(aimed(replaceLeaderForAWhile))}
}

// replaceLeaderForAWhile moves leadership from one node to another and back. Meanwhile an isolated
// follower keeps entries that only it received from the first leader: when the same node leads
// again, it finds its own entries in that log, although they were replaced long ago.
func replaceLeaderForAWhile(
	ctx context.Context, env *Env, c *chooser, found []sut.NodeID,
) (Effect, error) {
	first, step := found[0], c.step
	follower := choose(env.chooser(step.part(0)), nodesChoice, func(rng *rand.Rand) []sut.NodeID {
		ids, _ := draw(without(env.ids(), found), 1, rng, Follower) // there are at least five nodes
		return ids
	})
	if len(follower) == 0 {
		return Effect{}, Skip("there is no follower")
	}
	pair := LeaderMinority.exactly([]sut.NodeID{first, follower[0]})
	two, err := isolate(ctx, env, step.part(1).at(pair))
	if err != nil {
		return two, err
	}
	wait.Sleep(ctx, isolationTime)
	one, err := isolate(ctx, env, step.part(2).at(Target(follower[0])))
	both := together(two, one)
	both.Nodes = []sut.NodeID{first, follower[0]}
	if err != nil {
		return both, err
	}
	if _, err := two.Undo(ctx); err != nil {
		return both, fmt.Errorf("bring %s back: %w", first, err)
	}
	second, err := leadAgain(ctx, env, first)
	both.Evidence = map[string]any{"leaders": []sut.NodeID{first, second, first}, "away": one.Evidence}
	return both, err
}

// leadAgain transfers leadership to a node, retrying until that node has caught up, and returns the
// previous leader.
func leadAgain(ctx context.Context, env *Env, to sut.NodeID) (from sut.NodeID, err error) {
	ctx, cancel := env.within(ctx, changeLimit)
	defer cancel()
	late := env.askLeader(ctx, func(leader sut.NodeID) bool {
		if leader == to {
			return from != ""
		}
		ctx, cancel := env.within(ctx, defaultRetry.try) // a leader that gives up may never respond
		defer cancel()
		from, err = leader, env.transfer(ctx, leader, to)
		return Skipped(err)
	})
	switch {
	case Skipped(err):
		return from, err
	case late != nil:
		return from, errors.Join(fmt.Errorf("%s did not lead again within %v", to,
			env.Pace.Extend(changeLimit)), err)
	}
	return from, nil
}

func transferToPausedFault() fault {
	return fault{name: "reactive-lost-heir", family: "reactive",
		doc:   "the leader is asked to transfer leadership to a suspended follower",
		harms: reactionHarms, commands: usesIfNamed(attachspec.Pause),
		min: 3, targets: []Target{Follower}, needs: []string{wire.SignalProcesses},
		lacks: lacksTransfer, reacts: true, configure: fixed(transferToPausedNode)}
}

// transferLimit bounds the leader's response. The response itself does not matter.
const transferLimit = time.Second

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
	asked, cancel := context.WithTimeout(ctx, transferLimit)
	defer cancel()
	answer := "done"
	if err := env.transfer(asked, via, eff.Nodes[0]); Skipped(err) {
		return eff, err
	} else if err != nil {
		answer = err.Error()
	}
	eff.Evidence = map[string]any{"stopped": eff.Evidence, "leader": via, "answer": answer}
	return eff, nil
}
