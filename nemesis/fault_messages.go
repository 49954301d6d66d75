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
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// messageFaults returns the faults that duplicate, delay and drop single messages between nodes.
// TCP hides lost and late packets from programs, but not lost and late messages.
func messageFaults() []fault {
	newFault := func(
		name, doc string, generate func(*rand.Rand) wire.MessageFaults,
		toState func(map[sut.NodeID]wire.MessageFaults) faultState, keys ...string,
	) fault {
		return fault{name: "messages-" + name, family: "messages", harms: history.DisturbsMessages,
			doc: "some messages between nodes " + doc, minNodes: 2, targets: []Target{All, Leader, Follower},
			needs: []string{wire.RelayMessages}, tentative: hasNoFraming,
			prefersVoters: true, // the framing is that of Raft's messages
			configure: func(params *paramReader) injector {
				return degradeLinks("", "messages", generate, messageSettings(params, keys), toState)
			}}
	}
	duplicate := newFault("duplicate", "arrive twice, at once or seconds apart", randomDuplication,
		disturbedState, "duplicate", "delay")
	duplicate.missingFeature = needsRepeatable
	return []fault{
		duplicate,
		newFault("reorder", "arrive out of order", randomReordering, reorderedState, "late", "delay"),
		newFault("late", "arrive seconds later, when they are outdated", randomLateness, disturbedState,
			"late", "delay"),
		newFault("loss", "are lost", randomMessageLoss, disturbedState, "loss"),
		electionStorm(),
	}
}

// framingOf returns how the traffic between the nodes of s splits into messages, or the zero value
// if s does not say.
func framingOf(s sut.System) sut.Framing { return capability.Of(s).Framing }

func hasNoFraming(s sut.System) bool { return framingOf(s) == sut.Framing{} }

// needsRepeatable returns the missing feature if the system does not say which messages may arrive
// twice. A duplicate of a forwarded write would be executed twice, and the store would be blamed.
func needsRepeatable(s sut.System) string {
	if f := framingOf(s); f.HeaderSize > 0 || f.Lines || f.Repeatable != "" {
		return ""
	}
	return string(sut.FeatureFraming)
}

// randomDuplication randomly chooses duplicates that arrive at once or during another election: the
// longest delay is 4 ms to 4 s.
func randomDuplication(rng *rand.Rand) wire.MessageFaults {
	return wire.MessageFaults{Duplicate: 0.2 + 0.7*rng.Float64(),
		Delay: 4 * time.Millisecond << rng.IntN(11)}
}

func randomReordering(rng *rand.Rand) wire.MessageFaults {
	return wire.MessageFaults{Late: 0.1 + 0.4*rng.Float64(),
		Delay: randomDuration(rng, time.Millisecond, 50*time.Millisecond)}
}

func randomLateness(rng *rand.Rand) wire.MessageFaults {
	return wire.MessageFaults{Late: 0.05 + 0.25*rng.Float64(),
		Delay: randomDuration(rng, 500*time.Millisecond, 3*time.Second)}
}

func randomMessageLoss(rng *rand.Rand) wire.MessageFaults {
	return wire.MessageFaults{Loss: 0.05 + 0.35*rng.Float64()}
}

// messageSettings reads the parameters named in keys, and returns a function that applies them.
func messageSettings(params *paramReader, keys []string) func(*wire.MessageFaults) {
	var overrides []func(*wire.MessageFaults)
	for _, key := range keys {
		if key == "delay" {
			if d, ok := params.duration(key, "the longest delay", 0, time.Minute); ok {
				overrides = append(overrides, func(m *wire.MessageFaults) { m.Delay = d })
			}
			continue
		}
		if fraction, ok := params.number(key, "fraction of messages", 0.001, 1); ok {
			overrides = append(overrides, func(m *wire.MessageFaults) {
				*map[string]*float64{"duplicate": &m.Duplicate, "late": &m.Late,
					"loss": &m.Loss}[key] = fraction
			})
		}
	}
	return applyAll(overrides)
}

// disturbedState returns the fault state that duplicates, delays or drops messages.
func disturbedState(to map[sut.NodeID]wire.MessageFaults) faultState {
	return faultState{messages: to}
}

// reorderedState is like disturbedState, but the fault is verified only once a later message has
// overtaken a delayed message.
func reorderedState(to map[sut.NodeID]wire.MessageFaults) faultState {
	return faultState{messages: to, reorders: true}
}

// messageMechanism duplicates, delays and drops messages to other
// nodes.
func messageMechanism() mechanism {
	return mechanism{name: "messages", usedBy: func(s faultState) bool { return len(s.messages) > 0 },
		watch: watchMessages,
		apply: func(ctx context.Context, env *Env, id sut.NodeID, sum, _ faultState) error {
			host, err := hostOf[cluster.Pod](env, id)
			if err != nil {
				return err
			}
			return host.Mail(ctx, framingOf(env.System), sum.messages, sum.seed)
		}}
}

// messageTimeout bounds the wait until a message is affected: the nodes must reconnect first.
const messageTimeout = 5 * time.Second

// watchMessages returns a verifier that waits until a message is duplicated, lost, delayed or
// overtaken.
func watchMessages(ctx context.Context, env *Env, states faultStates) (verifier, error) {
	count := func(ctx context.Context, since wire.MessageCount) (wire.MessageCount, error) {
		links, err := countLinks(ctx, env, states, faultState.degradedLinks,
			cluster.Pod.Mailed)
		var all wire.MessageCount
		for _, n := range links {
			all = combineCounts(all, n, func(a, b uint64) uint64 { return a + b })
		}
		return combineCounts(all, since, func(a, b uint64) uint64 { return a - min(a, b) }), err
	}
	reorders := slices.ContainsFunc(states.nodes(), func(id sut.NodeID) bool {
		return states[id].reorders
	})
	// Encrypted traffic ends the wait early only if the framing names the port of the messages.
	// Otherwise that traffic may belong to unrelated connections.
	hasPort := framingOf(env.System).Port != 0
	before, err := count(ctx, wire.MessageCount{})
	return func(ctx context.Context) (map[string]any, error) {
		waitCtx, cancel := env.withTimeout(ctx, messageTimeout)
		defer cancel()
		var n wire.MessageCount
		var lastErr error
		_ = poll(waitCtx, func() bool {
			n, lastErr = count(waitCtx, before)
			onlyEncrypted := hasPort && n.Secret > 0 && n.Messages == 0
			return lastErr == nil && (isDisturbed(n, reorders) || onlyEncrypted)
		})
		if lastErr != nil { // the limit may have interrupted the count
			retryCtx, cancel := env.withTimeout(ctx, messageTimeout)
			defer cancel()
			n, lastErr = count(retryCtx, before)
		}
		if err := errors.Join(lastErr, ctx.Err()); err != nil {
			return nil, fmt.Errorf("count the affected messages: %w", err)
		}
		return messageEvidence(n, reorders, env.Pace.Extend(messageTimeout))
	}, err
}

// combineCounts applies op to each pair of counters.
func combineCounts(a, b wire.MessageCount, op func(a, b uint64) uint64) wire.MessageCount {
	return wire.MessageCount{Messages: op(a.Messages, b.Messages),
		Duplicated: op(a.Duplicated, b.Duplicated), Overtaken: op(a.Overtaken, b.Overtaken),
		Lost: op(a.Lost, b.Lost), Delayed: op(a.Delayed, b.Delayed), Secret: op(a.Secret, b.Secret),
		Unsplit: op(a.Unsplit, b.Unsplit)}
}

// isDisturbed reports whether n shows that a fault is in effect.
func isDisturbed(n wire.MessageCount, reorders bool) bool {
	return n.Duplicated+n.Overtaken+n.Lost > 0 || n.Delayed > 0 && !reorders
}

// messageEvidence turns n, the counts during a wait of at most limit, into evidence. It returns a
// [Skip] error if no message was affected.
func messageEvidence(
	n wire.MessageCount, reorders bool, limit time.Duration,
) (map[string]any, error) {
	switch {
	case isDisturbed(n, reorders):
		return map[string]any{"messages": n.Messages, "doubled": n.Duplicated, "overtaken": n.Overtaken,
			"lost": n.Lost, "delayed": n.Delayed, "unsplit": n.Unsplit}, nil
	case n.Delayed > 0:
		return nil, fmt.Errorf("none of %d delayed messages was overtaken within %v", n.Delayed, limit)
	case n.Messages > 0:
		return nil, Skip("none of %d messages was affected within %v", n.Messages, limit)
	case n.Secret > 0:
		return nil, Skip("the nodes encrypt their messages to each other with TLS")
	case n.Unsplit > 0:
		return nil, Skip("no message was affected: the traffic between the nodes was not recognized " +
			"as whole messages; describe the messages with a framing")
	}
	return nil, Skip("no message was affected: the relay saw no message within %v", limit)
}
