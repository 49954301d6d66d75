package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/wire"
)

func partitionFaults() []fault {
	newFault := func(name, doc string, minNodes int, inject injector, targets ...Target) fault {
		return fault{name: name, family: "partition", doc: doc, minNodes: minNodes,
			harms: history.CutsLinks, commands: uses(attachspec.CutLink),
			targets: targets, needs: []string{wire.CutLinks}, configure: noParams(inject)}
	}
	leader := newFault(faultname.PartitionLeader,
		"the leader is cut off from all other nodes", 2, isolate, Leader)
	leader.essential = true
	standard := func(f fault, deposes bool) fault {
		f.groups, f.deposesLeader = standardGroups(), deposes
		return f
	}
	oneway := newFault(faultname.PartitionOneWay,
		"the target can send but not receive, or receive but not send", 2, nil, Leader, Leader, Follower)
	oneway.configure = cutOneWay
	clients := newFault("partition-clients",
		"clients cannot reach the target, but the other nodes can", 0,
		targetedIf(serves, cutClients), Leader, Follower, Minority)
	clients.majority, clients.nodeTrait = neverKept, serves
	data := newFault("partition-data",
		"the target can receive data but not send it; TCP acknowledgements pass", 2,
		cut(dropData, func(env *Env, _ *chooser, target []sut.NodeID) []link {
			return oneWay(env.allIDs(), target, false)
		}), Leader, Follower)
	clients.commands, data.commands = commandUse{}, commandUse{}
	ofVoters := func(f fault) fault {
		f.nodeTrait, f.prefersVoters = votes, true
		return f
	}
	return []fault{
		standard(leader, true),
		standard(newFault("partition-minority", "the leader is left with a minority", 5, isolate,
			LeaderMinority), true),
		standard(newFault(faultname.PartitionHalves,
			"a minority and a majority cannot talk to each other", 3, isolate, Minority), false),
		newFault(faultname.PartitionMajority,
			"a minority of followers is cut off from the leader's majority", 3, isolate, FollowerMinority),
		standard(ofVoters(newFault("partition-ring",
			"every node reaches a majority, but each reaches a different majority", 4,
			targetedIf(votes, cutRing), All)), false),
		ofVoters(newFault("partition-bridge",
			"two halves can talk to one node between them, but not to each other", 3,
			cut(dropPackets, func(env *Env, c *chooser, target []sut.NodeID) []link {
				rest := shuffle(c, "halves", without(env.voters(), target))
				return linksAround(rest, rest[:len(rest)/2])
			}), Leader, Follower)),
		standard(oneway, false),
		data, clients,
		newFault(faultname.PartitionAll, "no node can talk to another", 2,
			cut(dropPackets, func(env *Env, _ *chooser, _ []sut.NodeID) []link {
				return everyLink(env.allIDs())
			}), All),
	}
}

func cutClients(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID) (Effect, error) {
	return env.applyAndVerify(ctx, c.step, nodes, sameState(nodes, faultState{noClients: true}))
}

func cutRing(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID) (Effect, error) {
	return env.applyAndVerify(ctx, c.step, nodes,
		dropPackets(majorityRing(shuffle(c, "ring", env.voters()))))
}

// isolate cuts the target off from all other nodes, members or not, in both directions.
// [chooseSides] places the nodes that do not vote. If that placement would violate
// [Step.KeepMajority], only the target is cut off.
var isolate = stateInjector(func(env *Env, c *chooser, target []sut.NodeID,
) ([]sut.NodeID, faultStates, error) {
	placed := chooseSides(env, c, target)
	inside := slices.Concat(target, placed.Inside)
	states := dropPackets(linksAround(without(env.allIDs(), placed.Both), inside))
	if env.checkMajority(c.step, states) != nil {
		inside = target
		states = dropPackets(linksAround(env.allIDs(), target))
	}
	env.cutFromServices(states, inside)
	return inside, states, nil
})

// cutFromServices extends a partition to the services that are not nodes, such as a monitor that
// decides the failover. It cuts them off from the nodes inside, or from the other voters if the
// nodes inside are a majority.
func (e *Env) cutFromServices(states faultStates, inside []sut.NodeID) {
	if e.topology().IsMajority(inside) {
		inside = without(e.voters(), inside)
	}
	for _, id := range inside {
		state := states[id]
		state.cutServices = deploy.OtherIDs[sut.NodeID](deploy.Of(e.System))
		states[id] = state
	}
}

// sides says where the nodes that do not vote are during a partition. The nodes in Inside are on
// the target's side, those in Both reach both sides, and the rest are cut off from the target.
type sides struct {
	Inside []sut.NodeID `json:"with_target,omitempty"`
	Both   []sut.NodeID `json:"reach_both,omitempty"`
}

// chooseSides randomly places the nodes that do not vote, because clients can find a deposed leader
// only through a gateway that still reaches it. Nodes of the kind that the step targets are not
// moved.
//
// The result is empty unless the target is a single role other than [All] and [Primary]. It is also
// empty in a scenario, because there the side without the target must keep serving clients.
func chooseSides(env *Env, c *chooser, target []sut.NodeID) sides {
	role, _, _ := strings.Cut(string(c.step.Target), "=")
	movable := without(without(env.nonVoters(), target), env.ofKind(Target(role).kindName()))
	oneRole := isVariableRole(Target(role)) && !strings.Contains(role, "+")
	mayMove := oneRole && Target(role) != Primary && !c.step.Policy().KeepsOrder
	if !mayMove || len(movable) == 0 {
		return sides{}
	}
	chosen := choose(c, "sides", func(rng *rand.Rand) (s sides) {
		for _, id := range movable {
			switch rng.IntN(3) {
			case 0:
				s.Inside = append(s.Inside, id)
			case 1:
				s.Both = append(s.Both, id)
			}
		}
		return s
	})
	// A choice that comes from a plan file may list any node, so filter it.
	onlyMovable := func(ids []sut.NodeID) []sut.NodeID { return without(ids, without(ids, movable)) }
	return sides{onlyMovable(chosen.Inside), onlyMovable(chosen.Both)}
}

// cut returns an injector that drops packets on the links that pick returns for a target.
func cut(
	drop func([]link) faultStates, pick func(env *Env, c *chooser, target []sut.NodeID) []link,
) injector {
	return stateInjector(func(
		env *Env, c *chooser, target []sut.NodeID,
	) ([]sut.NodeID, faultStates, error) {
		return target, drop(pick(env, c, target)), nil
	})
}

func cutOneWay(params *paramReader) injector {
	way, hasWay := params.choice("way", "whether the target cannot receive or cannot send",
		"hear", "speak")
	return cut(dropPackets, func(env *Env, c *chooser, target []sut.NodeID) []link {
		if hasWay {
			return oneWay(env.allIDs(), target, way == "hear")
		}
		return oneWay(env.allIDs(), target, choose(c, "deaf", func(rng *rand.Rand) bool {
			return rng.IntN(2) == 0
		}))
	})
}

// dropPackets returns the fault states that cut links for every packet.
func dropPackets(links []link) faultStates {
	all := faultStates{}
	for _, l := range links {
		state := all[l.to]
		state.cutFrom = append(state.cutFrom, l.from)
		all[l.to] = state
	}
	return all
}

// dropData is like [dropPackets], but TCP acknowledgements still pass.
func dropData(links []link) faultStates {
	all := dropPackets(links)
	for id, state := range all {
		all[id] = faultState{cutDataFrom: state.cutFrom}
	}
	return all
}

// linksAround returns the links between the target and the rest of ids, both ways.
func linksAround(ids, target []sut.NodeID) []link {
	var links []link
	for _, a := range target {
		for _, b := range without(ids, target) {
			links = append(links, link{a, b}, link{b, a})
		}
	}
	return links
}

// oneWay returns the links to the target if inbound is set, and the links from the target
// otherwise.
func oneWay(ids, target []sut.NodeID, inbound bool) []link {
	return slices.DeleteFunc(linksAround(ids, target), func(l link) bool {
		return slices.Contains(target, l.to) != inbound
	})
}

func everyLink(ids []sut.NodeID) []link {
	var links []link
	for _, a := range ids {
		for _, b := range ids {
			if a != b {
				links = append(links, link{a, b})
			}
		}
	}
	return links
}

// majorityRing returns the links to cut so that each node of a ring can talk only to its nearest
// neighbours, which together with it are a majority. No two nodes see the same majority.
func majorityRing(ring []sut.NodeID) []link {
	n := len(ring)
	side := topology.Majority(n) / 2 // neighbours on each side, rounded up
	var links []link
	for i, a := range ring {
		for j, b := range ring {
			distance := min((i-j+n)%n, (j-i+n)%n)
			if distance > side {
				links = append(links, link{a, b})
			}
		}
	}
	return links
}

// shuffle returns the nodes in a random order. name identifies the order in [Step.Chosen].
func shuffle(c *chooser, name string, ids []sut.NodeID) []sut.NodeID {
	return choose(c, name+"/"+nodesChoice, func(rng *rand.Rand) []sut.NodeID {
		ids = slices.Clone(ids)
		rng.Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
		return ids
	})
}

// cutMechanism cuts links for every packet.
func cutMechanism() mechanism {
	return mechanism{name: "cut",
		usedBy: func(s faultState) bool { return len(s.cutFrom) > 0 }, watch: watchDropped,
		apply: func(ctx context.Context, env *Env, id sut.NodeID, sum, _ faultState) error {
			return env.Cluster.Host(id).Cut(ctx, slices.Concat(sum.cutFrom, sum.cutServices))
		}}
}

// dataCutMechanism cuts links for data only.
func dataCutMechanism() mechanism {
	return mechanism{name: "cut data",
		usedBy: func(s faultState) bool { return len(s.cutDataFrom) > 0 },
		watch:  watchDropped,
		apply: withHost(func(ctx context.Context, host cluster.ManagedHost, sum, _ faultState) error {
			return host.CutData(ctx, sum.cutDataFrom)
		})}
}

// watchDropped returns a verifier that waits until packets are dropped on one link. That is enough
// evidence for all links, since the same rule cuts them.
func watchDropped(ctx context.Context, env *Env, states faultStates) (verifier, error) {
	if injectsByCommands(env.System) {
		return unverified("raftcheck cannot see the packets between the nodes"), nil
	}
	return watchLinks(ctx, env, states, faultState.cutLinks, "dropped_packets", cluster.Host.Dropped,
		func(n uint64) uint64 { return n })
}

// watchLinks reads the packet counters of the affected links; see [countLinks]. It returns a
// verifier that waits until a counter has grown, and reports the increases under evidenceKey.
func watchLinks[T, Count any](
	ctx context.Context, env *Env, states faultStates, links func(faultState, sut.NodeID) []link,
	evidenceKey string,
	read func(T, context.Context) (map[sut.NodeID]Count, error), packets func(Count) uint64,
) (verifier, error) {
	count := func(ctx context.Context) (map[link]Count, error) {
		return countLinks(ctx, env, states, links, read)
	}
	before, err := count(ctx)
	return func(ctx context.Context) (map[string]any, error) {
		ctx, cancel := env.withTimeout(ctx, verifyTimeout)
		defer cancel()
		increases := map[string]uint64{}
		var lastErr error
		err := poll(ctx, func() bool {
			var now map[link]Count
			now, lastErr = count(ctx)
			for l, n := range now {
				if is, was := packets(n), packets(before[l]); is > was {
					increases[string(l.from+"→"+l.to)] = is - was
				}
			}
			return len(increases) > 0
		})
		if err != nil {
			timeout := env.Pace.Extend(verifyTimeout)
			return nil, errors.Join(fmt.Errorf("no %s within %v", evidenceKey, timeout), lastErr)
		}
		return map[string]any{evidenceKey: increases}, nil
	}, err
}

// countLinks reads the counters of the links that states affects. links lists the affected links of
// one node, and read is a method of hosts that returns the counters by peer.
func countLinks[T, Count any](
	ctx context.Context, env *Env, states faultStates, links func(faultState, sut.NodeID) []link,
	read func(T, context.Context) (map[sut.NodeID]Count, error),
) (map[link]Count, error) {
	all, err := onHosts(env, states.nodes(), func(_ sut.NodeID, host T) (map[sut.NodeID]Count, error) {
		return read(host, ctx)
	})
	counts := map[link]Count{}
	for id := range all {
		for _, l := range links(states[id], id) {
			peer := l.to
			if peer == id {
				peer = l.from
			}
			counts[l] = all[id][peer]
		}
	}
	return counts, err
}

// clientCutMechanism cuts a node off from all clients. It is verified by dropped packets and not by
// failed requests, since some clients retry on another node.
func clientCutMechanism() mechanism {
	return mechanism{name: "clients",
		usedBy: func(s faultState) bool { return s.noClients }, watch: watchDropped,
		apply: withHost(func(ctx context.Context, host cluster.ManagedHost, sum, _ faultState) error {
			return host.CutClients(ctx, sum.noClients)
		})}
}
