package nemesis

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

func networkFaults() []fault {
	newFault := func(
		name, doc string, harms history.Harms, generate func(*rand.Rand) wire.Link, keys []string,
		targets ...Target,
	) fault {
		return fault{name: name, family: "network", doc: doc, minNodes: 2, targets: targets,
			harms: harms, needs: []string{wire.ShapeLinks}, configure: func(params *paramReader) injector {
				set := linkSettings(params, keys)
				way, _ := params.choice("way", "affect only the packets that the target receives or sends",
					"hear", "speak")
				return degradeLinks(way, "link", generate, set, shapedState)
			}}
	}
	return []fault{
		newFault(faultname.NetworkSlow, "packets are delayed by 20 to 400 ms, with jitter",
			history.SlowsNode, slowLink, []string{"delay", "jitter"}, Leader, Follower, All),
		newFault("network-loss", "5 to 40 % of packets are lost", history.DisturbsMessages,
			lossyLink, []string{"loss"}, Leader, Minority, All),
		newFault("network-rate", "links carry 64 to 512 kbit/s", history.SlowsNode,
			lowRateLink, []string{"rate"}, Leader, Follower, All),
		newFault("network-jam", "packets are held back, and then delivered in a burst", history.SlowsNode,
			func(*rand.Rand) wire.Link { return wire.Link{Hold: true} }, nil, Leader, Follower),
		newFault("network-chaos", "packets are delayed, lost, duplicated and reordered, all at once",
			history.SlowsNode|history.DisturbsMessages, chaoticLink,
			[]string{"delay", "jitter", "loss", "duplicate", "reorder"}, Leader, Follower, All),
		flap(), resetLinks(),
	}
}

// degradeLinks returns an injector that applies one configuration, such as a delay, to all links
// that [linksOf] selects for the target and way. generate makes a random configuration, which is
// recorded in [Choices] under name. set, if not nil, overrides it with the fault's parameters.
// toState converts the configurations of a node's outgoing links to the state of that node.
func degradeLinks[Config any](way, name string, generate func(*rand.Rand) Config, set func(*Config),
	toState func(to map[sut.NodeID]Config) faultState,
) injector {
	return stateInjector(func(
		env *Env, c *chooser, target []sut.NodeID,
	) ([]sut.NodeID, faultStates, error) {
		config := choose(c, name, generate)
		if set != nil {
			set(&config)
		}
		from := map[sut.NodeID]map[sut.NodeID]Config{}
		for _, l := range linksOf(env.allIDs(), target, c.step.Target, way) {
			if from[l.from] == nil {
				from[l.from] = map[sut.NodeID]Config{}
			}
			from[l.from][l.to] = config
		}
		all := faultStates{}
		for id, to := range from {
			state := toState(to)
			state.seed = c.step.Seed
			all[id] = state
		}
		return target, all, nil
	})
}

// shapedState returns the fault state that makes links slow, lossy or jammed. Existing connections
// continue.
func shapedState(to map[sut.NodeID]wire.Link) faultState { return faultState{links: to} }

// linksOf returns the links that a network fault affects. For the role All that is every link.
// Otherwise it is the links to the target if way is "hear", the links from the target if way is
// "speak", and both if way is empty.
func linksOf(ids, target []sut.NodeID, role Target, way string) []link {
	switch {
	case role == All:
		return everyLink(ids)
	case way != "":
		return oneWay(ids, target, way == "hear")
	}
	return linksAround(ids, target)
}

// linkSettings reads the parameters named in keys, and returns a function that applies them.
func linkSettings(params *paramReader, keys []string) func(*wire.Link) {
	var overrides []func(*wire.Link)
	for _, key := range keys {
		switch key {
		case "delay", "jitter":
			d, ok := params.duration(key, "the "+key+" of each packet", 0, time.Minute)
			if ok && key == "delay" {
				overrides = append(overrides, func(l *wire.Link) { l.Delay, l.Jitter = d, min(l.Jitter, d) })
			} else if ok {
				overrides = append(overrides, func(l *wire.Link) { l.Jitter = d })
			}
		case "rate":
			if rate, ok := params.number(key, "the bandwidth in bits per second", 1000, 1e12); ok {
				overrides = append(overrides, func(l *wire.Link) { l.Rate = uint64(rate) })
			}
		default:
			if fraction, ok := params.number(key, "fraction of packets", 0, 1); ok {
				overrides = append(overrides, func(l *wire.Link) {
					*map[string]*float64{"loss": &l.Loss, "duplicate": &l.Duplicate,
						"reorder": &l.Reorder}[key] = fraction
				})
			}
		}
	}
	return applyAll(overrides)
}

// applyAll returns a function that applies all settings.
func applyAll[T any](overrides []func(*T)) func(*T) {
	return func(v *T) {
		for _, set := range overrides {
			set(v)
		}
	}
}

// randomDuration returns a random duration from low to high.
func randomDuration(rng *rand.Rand, low, high time.Duration) time.Duration {
	return low + time.Duration(rng.Int64N(int64(high-low)))
}

// slowLink randomly chooses delays around common election timeouts, so that some delays depose the
// leader and others do not.
func slowLink(rng *rand.Rand) wire.Link {
	delay := randomDuration(rng, 20*time.Millisecond, 400*time.Millisecond)
	return wire.Link{Delay: delay, Jitter: delay / 2}
}

func lossyLink(rng *rand.Rand) wire.Link { return wire.Link{Loss: 0.05 + 0.35*rng.Float64()} }

func lowRateLink(rng *rand.Rand) wire.Link {
	return wire.Link{Rate: 64_000 << rng.IntN(4)} // 64 to 512 kbit/s
}

func chaoticLink(rng *rand.Rand) wire.Link {
	delay := randomDuration(rng, 5*time.Millisecond, 100*time.Millisecond)
	return wire.Link{Delay: delay, Jitter: delay, Loss: 0.1 * rng.Float64(),
		Duplicate: 0.2 * rng.Float64(), Reorder: 0.2 * rng.Float64()}
}

// shapingMechanism delays and drops packets to other nodes.
func shapingMechanism() mechanism {
	return mechanism{name: "links", usedBy: func(s faultState) bool { return len(s.links) > 0 },
		apply: withHost(func(ctx context.Context, host cluster.ManagedHost, sum, _ faultState) error {
			return host.Shape(ctx, sum.links, sum.seed)
		}),
		watch: func(ctx context.Context, env *Env, s faultStates) (verifier, error) {
			return watchLinks(ctx, env, s, faultState.degradedLinks, "shaped_packets",
				cluster.ManagedHost.Shaped, func(n wire.LinkCount) uint64 { return n.Packets + n.Waiting })
		}}
}

func resetLinks() fault {
	return fault{name: "network-reset", family: "network",
		doc: "connections between nodes are reset; the nodes can reconnect", minNodes: 2,
		harms:   history.DisturbsMessages,
		targets: []Target{Leader, Follower, All}, needs: []string{wire.ResetLinks},
		configure: noParams(targeted(reset))}
}

// connectTimeout is how long nodes may take to connect with each other.
const connectTimeout = 2 * time.Second

// reset resets the connections between nodes; data in transit is lost. Nodes can reconnect at once,
// so there is nothing to heal.
func reset(ctx context.Context, env *Env, _ *chooser, target []sut.NodeID) (Effect, error) {
	eff, numReset := Effect{Nodes: target}, 0
	// Soon after another fault there may be no connections yet.
	waitCtx, cancel := env.withTimeout(ctx, connectTimeout)
	defer cancel()
	var err error
	timeoutErr := poll(waitCtx, func() bool {
		numReset, err = resetAll(ctx, env, target)
		return err != nil || numReset > 0
	})
	switch {
	case err != nil:
		return eff, asSkip(err)
	case timeoutErr != nil:
		return eff, errors.New("there was no connection to reset")
	}
	eff.Evidence = map[string]any{"broken_connections": numReset}
	return eff, nil
}

// resetAll resets the connections between target and all other nodes, and returns their number.
func resetAll(ctx context.Context, env *Env, target []sut.NodeID) (numReset int, err error) {
	counts, err := onHosts(env, target, func(id sut.NodeID, host cluster.ManagedHost) (int, error) {
		return host.Reset(ctx, without(env.allIDs(), []sut.NodeID{id}))
	})
	for _, n := range counts {
		numReset += n
	}
	return numReset, err
}
