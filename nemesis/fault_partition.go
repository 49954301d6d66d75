package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/internal/system/attachspec"
	"github.com/raftcheck/raftcheck/internal/system/topology"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

func partitions() []fault {
	links := func(name, doc string, min int, inject injector, targets ...Target) fault {
		return fault{name: name, family: "partition", doc: doc, min: min,
			harms: history.CutsLinks, commands: uses(attachspec.CutLink),
			targets: targets, needs: []string{wire.CutLinks}, configure: fixed(inject)}
	}
	leader := links(faultname.PartitionLeader,
		"the leader is cut off from all other nodes", 2, isolate, Leader)
	leader.essential = true
	standard := func(f fault, deposes bool) fault {
		f.standard, f.deposes = true, deposes
		return f
	}
	oneway := links("partition-oneway",
		"the target can send but not receive, or receive but not send", 2, nil, Leader, Leader, Follower)
	oneway.configure = cutOneWay
	clients := links("partition-clients",
		"clients cannot reach the target, but the other nodes can", 0,
		aimedAt(serves, cutClients), Leader, Follower, Minority)
	clients.majority, clients.requires = never, serves
	data := links("partition-data",
		"the target can receive data but not send it; TCP acknowledgements pass", 2,
		cut(dropData, func(env *Env, _ *chooser, target []sut.NodeID) []link {
			return oneWay(env.all(), target, false)
		}), Leader, Follower)
	clients.commands, data.commands = commandUse{}, commandUse{}
	ofVoters := func(f fault) fault {
		f.requires, f.prefersVoters = votes, true
		return f
	}
	return []fault{
		standard(leader, true),
		standard(links("partition-minority", "the leader is left with a minority", 5, isolate,
			LeaderMinority), true),
		standard(links(faultname.PartitionHalves,
			"a minority and a majority cannot talk to each other", 3, isolate, Minority), false),
		links("partition-majority",
			"a minority of followers is cut off from the leader's majority", 3, isolate, FollowerMinority),
		standard(ofVoters(links("partition-ring",
			"every node reaches a majority, but each reaches a different majority", 4,
			aimedAt(votes, cutRing), All)), false),
		ofVoters(links("partition-bridge",
			"two halves can talk to one node between them, but not to each other", 3,
			cut(dropPackets, func(env *Env, c *chooser, target []sut.NodeID) []link {
				rest := shuffle(c, "halves", without(env.ids(), target))
				return linksAround(rest, rest[:len(rest)/2])
			}), Leader, Follower)),
		standard(oneway, false),
		data, clients,
		links(faultname.PartitionAll, "no node can talk to another", 2,
			cut(dropPackets, func(env *Env, _ *chooser, _ []sut.NodeID) []link {
				return everyLink(env.all())
			}), All),
	}
}

func cutClients(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID) (Effect, error) {
	return env.inflict(ctx, c.step, nodes, forEach(nodes, impact{noClients: true}))
}

func cutRing(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID) (Effect, error) {
	return env.inflict(ctx, c.step, nodes, dropPackets(majorityRing(shuffle(c, "ring", env.ids()))))
}

// isolate cuts the target off from all other nodes, members or not, both ways. Nodes that do not
// vote may be on either side or reach both, unless the step must keep the cluster available and
// that placement would not.
var isolate = impacting(func(env *Env, c *chooser, target []sut.NodeID,
) ([]sut.NodeID, impacts, error) {
	placed := drawSides(env, c, target)
	inside := slices.Concat(target, placed.Inside)
	h := dropPackets(linksAround(without(env.all(), placed.Both), inside))
	if env.checkMajority(c.step, h) != nil {
		return target, dropPackets(linksAround(env.all(), target)), nil
	}
	return inside, h, nil
})

// sides says where the nodes that do not vote are during a partition. The nodes in neither list are
// cut off from the target.
type sides struct {
	Inside []sut.NodeID `json:"with_target,omitempty"`
	Both   []sut.NodeID `json:"reach_both,omitempty"`
}

// drawSides places the nodes that do not vote: clients find a deposed leader only through a gateway
// that still reaches it. It moves no node if the target names nodes or the primary, or in a
// scenario, which needs the other side to serve, and no node of the kind that the step is aimed at.
func drawSides(env *Env, c *chooser, target []sut.NodeID) sides {
	role, _, _ := strings.Cut(string(c.step.Target), "=")
	free := without(without(env.nonVoters(), target), env.ofKind(Target(role).kindName()))
	oneRole := isRole(Target(role)) && !strings.Contains(role, "+")
	if len(free) == 0 || !oneRole || Target(role) == Primary || c.step.Scenario != "" {
		return sides{}
	}
	drawn := choose(c, "sides", func(rng *rand.Rand) (s sides) {
		for _, id := range free {
			switch rng.IntN(3) {
			case 0:
				s.Inside = append(s.Inside, id)
			case 1:
				s.Both = append(s.Both, id)
			}
		}
		return s
	})
	// A plan may list any node.
	amongFree := func(ids []sut.NodeID) []sut.NodeID { return without(ids, without(ids, free)) }
	return sides{amongFree(drawn.Inside), amongFree(drawn.Both)}
}

// cut returns an injector that drops packets on the links that pick returns for a target.
func cut(
	drop func([]link) impacts, pick func(env *Env, c *chooser, target []sut.NodeID) []link,
) injector {
	return impacting(func(env *Env, c *chooser, target []sut.NodeID) ([]sut.NodeID, impacts, error) {
		return target, drop(pick(env, c, target)), nil
	})
}

func cutOneWay(s *settings) injector {
	way, set := s.choice("way", "whether the target cannot receive or cannot send", "hear", "speak")
	return cut(dropPackets, func(env *Env, c *chooser, target []sut.NodeID) []link {
		if set {
			return oneWay(env.all(), target, way == "hear")
		}
		return oneWay(env.all(), target, choose(c, "deaf", func(rng *rand.Rand) bool {
			return rng.IntN(2) == 0
		}))
	})
}

// dropPackets returns the impacts that cut links for every packet.
func dropPackets(links []link) impacts {
	all := impacts{}
	for _, l := range links {
		h := all[l.to]
		h.cut = append(h.cut, l.from)
		all[l.to] = h
	}
	return all
}

// dropData returns the impacts that cut links for data.
func dropData(links []link) impacts {
	all := dropPackets(links)
	for id, h := range all {
		all[id] = impact{cutData: h.cut}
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

// oneWay returns the links to the target if deaf is set, and the links from the target otherwise.
func oneWay(ids, target []sut.NodeID, deaf bool) []link {
	return slices.DeleteFunc(linksAround(ids, target), func(l link) bool {
		return slices.Contains(target, l.to) != deaf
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

// shuffle returns the nodes in a random order, which is the choice with the given name.
func shuffle(c *chooser, name string, ids []sut.NodeID) []sut.NodeID {
	return choose(c, name+"/"+nodesChoice, func(rng *rand.Rand) []sut.NodeID {
		ids = slices.Clone(ids)
		rng.Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
		return ids
	})
}

// without returns the nodes of ids that are not in some.
func without(ids, some []sut.NodeID) []sut.NodeID {
	return slices.DeleteFunc(slices.Clone(ids), func(id sut.NodeID) bool {
		return slices.Contains(some, id)
	})
}

// cuttingLinks is the kind of impact that cuts links for every packet.
func cuttingLinks() kind {
	return kind{name: "cut", in: func(h impact) bool { return len(h.cut) > 0 }, watch: watchDropped,
		apply: func(ctx context.Context, env *Env, id sut.NodeID, sum, _ impact) error {
			return env.Cluster.Host(id).Cut(ctx, sum.cut)
		}}
}

// cuttingData is the kind of impact that cuts links for data only.
func cuttingData() kind {
	return kind{name: "cut data", in: func(h impact) bool { return len(h.cutData) > 0 },
		watch: watchDropped,
		apply: withHost(func(ctx context.Context, host cluster.DataCutter, sum, _ impact) error {
			return host.CutData(ctx, sum.cutData)
		})}
}

// watchDropped waits until packets are dropped on one link. That is enough evidence for all links,
// which the same rule cuts.
func watchDropped(ctx context.Context, env *Env, h impacts) (verifier, error) {
	if attachspec.Of(env.System) != nil {
		return unverified("raftcheck cannot see the packets between the nodes"), nil
	}
	return watchLinks(ctx, env, h, impact.cutLinks, "dropped_packets", cluster.Host.Dropped,
		func(n uint64) uint64 { return n })
}

// watchLinks reads the counts of the links that h affects. The function that it returns waits until
// their packets have grown for a link, and returns the increases.
func watchLinks[T, Count any](
	ctx context.Context, env *Env, h impacts, links func(impact, sut.NodeID) []link, what string,
	read func(T, context.Context) (map[sut.NodeID]Count, error), packets func(Count) uint64,
) (verifier, error) {
	count := func(ctx context.Context) (map[link]Count, error) {
		return countLinks(ctx, env, h, links, read)
	}
	before, err := count(ctx)
	return func(ctx context.Context) (map[string]any, error) {
		ctx, cancel := env.within(ctx, verifyLimit)
		defer cancel()
		grown := map[string]uint64{}
		var last error
		err := poll(ctx, func() bool {
			var now map[link]Count
			now, last = count(ctx)
			for l, n := range now {
				if is, was := packets(n), packets(before[l]); is > was {
					grown[string(l.from+"→"+l.to)] = is - was
				}
			}
			return len(grown) > 0
		})
		if err != nil {
			return nil, errors.Join(fmt.Errorf("no %s within %v", what, env.Pace.Extend(verifyLimit)), last)
		}
		return map[string]any{what: grown}, nil
	}, err
}

// countLinks reads the counts of the links that h affects. read is a method of hosts that returns
// the counts by peer.
func countLinks[T, Count any](
	ctx context.Context, env *Env, h impacts, links func(impact, sut.NodeID) []link,
	read func(T, context.Context) (map[sut.NodeID]Count, error),
) (map[link]Count, error) {
	all, err := onHosts(env, h.nodes(), func(_ sut.NodeID, host T) (map[sut.NodeID]Count, error) {
		return read(host, ctx)
	})
	counts := map[link]Count{}
	for id := range all {
		for _, l := range links(h[id], id) {
			peer := l.to
			if peer == id {
				peer = l.from
			}
			counts[l] = all[id][peer]
		}
	}
	return counts, err
}

// cuttingClients is the kind of impact that cuts a node off from all clients. Unanswered requests
// would not verify it, since some clients then try another node.
func cuttingClients() kind {
	return kind{name: "clients", in: func(h impact) bool { return h.noClients }, watch: watchDropped,
		apply: withHost(func(ctx context.Context, host cluster.ClientCutter, sum, _ impact) error {
			return host.CutClients(ctx, sum.noClients)
		})}
}
