package nemesis

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

func networks() []fault {
	links := func(
		name, doc string, harms history.Harms, draw func(*rand.Rand) cluster.Link, keys []string,
		targets ...Target,
	) fault {
		return fault{name: name, family: "network", doc: doc, min: 2, targets: targets,
			harms: harms, needs: []string{wire.ShapeLinks}, configure: func(s *settings) injector {
				set := linkSettings(s, keys)
				way, _ := s.choice("way", "affect only the packets that the target receives or sends",
					"hear", "speak")
				return degrade(way, "link", draw, set, shape)
			}}
	}
	return []fault{
		links(faultname.NetworkSlow, "packets are delayed by 20 to 400 ms, with jitter",
			history.SlowsNode, slow, []string{"delay", "jitter"}, Leader, Follower, All),
		links("network-loss", "5 to 40 % of packets are lost", history.DisturbsMessages,
			lossy, []string{"loss"}, Leader, Minority, All),
		links("network-rate", "links carry 64 to 512 kbit/s", history.SlowsNode,
			lowRate, []string{"rate"}, Leader, Follower, All),
		links("network-jam", "packets are held back, and then delivered in a burst", history.SlowsNode,
			func(*rand.Rand) cluster.Link { return cluster.Link{Hold: true} }, nil, Leader, Follower),
		links("network-chaos", "packets are delayed, lost, duplicated and reordered, all at once",
			history.SlowsNode|history.DisturbsMessages, chaotic,
			[]string{"delay", "jitter", "loss", "duplicate", "reorder"}, Leader, Follower, All),
		flap(), resetLinks(),
	}
}

// degrade returns an injector that applies the same fault to all links between the target and the
// other nodes, or to one direction of them, or to every link if the target is All. The fault is the
// choice with the given name; set applies parameters to it, and impactOf converts it to the impact
// on a node.
func degrade[How any](way, name string, draw func(*rand.Rand) How, set func(*How),
	impactOf func(to map[sut.NodeID]How) impact,
) injector {
	return impacting(func(env *Env, c *chooser, target []sut.NodeID) ([]sut.NodeID, impacts, error) {
		how := choose(c, name, draw)
		if set != nil {
			set(&how)
		}
		from := map[sut.NodeID]map[sut.NodeID]How{}
		for _, l := range linksOf(env.all(), target, c.step.Target, way) {
			if from[l.from] == nil {
				from[l.from] = map[sut.NodeID]How{}
			}
			from[l.from][l.to] = how
		}
		all := impacts{}
		for id, to := range from {
			h := impactOf(to)
			h.seed = c.step.Seed
			all[id] = h
		}
		return target, all, nil
	})
}

// shape returns the impact that makes links slow, lossy or jammed. Existing connections continue.
func shape(to map[sut.NodeID]cluster.Link) impact { return impact{links: to} }

// linksOf returns the links that a network fault affects: the links between the target and the
// other nodes, one direction of them, or every link.
func linksOf(ids, target []sut.NodeID, role Target, way string) []link {
	switch {
	case role == All:
		return everyLink(ids)
	case way != "":
		return oneWay(ids, target, way == "hear")
	}
	return linksAround(ids, target)
}

// linkSettings reads the parameters keys, and returns a function that applies them.
func linkSettings(s *settings, keys []string) func(*cluster.Link) {
	var sets []func(*cluster.Link)
	for _, key := range keys {
		switch key {
		case "delay", "jitter":
			d, ok := s.duration(key, "the "+key+" of each packet", 0, time.Minute)
			if ok && key == "delay" {
				sets = append(sets, func(l *cluster.Link) { l.Delay, l.Jitter = d, min(l.Jitter, d) })
			} else if ok {
				sets = append(sets, func(l *cluster.Link) { l.Jitter = d })
			}
		case "rate":
			if rate, ok := s.number(key, "the bandwidth in bits per second", 1000, 1e12); ok {
				sets = append(sets, func(l *cluster.Link) { l.Rate = uint64(rate) })
			}
		default:
			if part, ok := s.number(key, "fraction of packets", 0, 1); ok {
				sets = append(sets, func(l *cluster.Link) {
					*map[string]*float64{"loss": &l.Loss, "duplicate": &l.Duplicate,
						"reorder": &l.Reorder}[key] = part
				})
			}
		}
	}
	return applyAll(sets)
}

// applyAll returns a function that applies all settings.
func applyAll[T any](sets []func(*T)) func(*T) {
	return func(v *T) {
		for _, set := range sets {
			set(v)
		}
	}
}

// between returns a random duration from low to high.
func between(rng *rand.Rand, low, high time.Duration) time.Duration {
	return low + time.Duration(rng.Int64N(int64(high-low)))
}

// slow randomly chooses delays around common election timeouts, so that some delays depose the
// leader and others do not.
func slow(rng *rand.Rand) cluster.Link {
	delay := between(rng, 20*time.Millisecond, 400*time.Millisecond)
	return cluster.Link{Delay: delay, Jitter: delay / 2}
}

func lossy(rng *rand.Rand) cluster.Link { return cluster.Link{Loss: 0.05 + 0.35*rng.Float64()} }

func lowRate(rng *rand.Rand) cluster.Link {
	return cluster.Link{Rate: 64_000 << rng.IntN(4)} // 64 to 512 kbit/s
}

func chaotic(rng *rand.Rand) cluster.Link {
	delay := between(rng, 5*time.Millisecond, 100*time.Millisecond)
	return cluster.Link{Delay: delay, Jitter: delay, Loss: 0.1 * rng.Float64(),
		Duplicate: 0.2 * rng.Float64(), Reorder: 0.2 * rng.Float64()}
}

// degradingLinks is the kind of impact that delays and drops packets to other nodes.
func degradingLinks() kind {
	return kind{name: "links", in: func(h impact) bool { return len(h.links) > 0 },
		apply: withHost(func(ctx context.Context, host cluster.Shaper, sum, _ impact) error {
			return host.Shape(ctx, sum.links, sum.seed)
		}),
		watch: func(ctx context.Context, env *Env, h impacts) (verifier, error) {
			return watchLinks(ctx, env, h, impact.degradedLinks, "shaped_packets", cluster.Shaper.Shaped,
				func(n cluster.LinkCount) uint64 { return n.Packets + n.Waiting })
		}}
}

func resetLinks() fault {
	return fault{name: "network-reset", family: "network",
		doc: "connections between nodes are reset; the nodes can reconnect", min: 2,
		harms:   history.DisturbsMessages,
		targets: []Target{Leader, Follower, All}, needs: []string{wire.ResetLinks},
		configure: fixed(aimed(reset))}
}

// connectLimit is how long nodes may take to connect with each other.
const connectLimit = 2 * time.Second

// reset resets the connections between nodes; data in transit is lost. Nodes can reconnect at once,
// so there is nothing to heal.
func reset(ctx context.Context, env *Env, _ *chooser, target []sut.NodeID) (Effect, error) {
	eff, broken := Effect{Nodes: target}, 0
	// Soon after another fault there may be no connections yet.
	waiting, cancel := env.within(ctx, connectLimit)
	defer cancel()
	var err error
	late := poll(waiting, func() bool {
		broken, err = resetAll(ctx, env, target)
		return err != nil || broken > 0
	})
	switch {
	case err != nil:
		return eff, asSkip(err)
	case late != nil:
		return eff, errors.New("there was no connection to reset")
	}
	eff.Evidence = map[string]any{"broken_connections": broken}
	return eff, nil
}

// resetAll resets the connections between target and all other nodes, and returns their number.
func resetAll(ctx context.Context, env *Env, target []sut.NodeID) (broken int, err error) {
	counts, err := onHosts(env, target, func(id sut.NodeID, host cluster.Resetter) (int, error) {
		return host.Reset(ctx, without(env.all(), []sut.NodeID{id}))
	})
	for _, n := range counts {
		broken += n
	}
	return broken, err
}
