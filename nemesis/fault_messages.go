package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// messageFaults returns the faults that duplicate, delay and drop single messages between nodes.
// TCP hides lost and late packets from programs, but not lost and late messages.
func messageFaults() []fault {
	some := func(
		name, doc string, draw func(*rand.Rand) cluster.MessageFaults, keys ...string,
	) fault {
		return fault{name: "messages-" + name, family: "messages", harms: history.DisturbsMessages,
			doc: "some messages between nodes " + doc, min: 2, targets: []Target{All, Leader, Follower},
			needs: []string{wire.RelayMessages}, lacks: lacksFraming,
			configure: func(s *settings) injector {
				return degrade("", "messages", draw, messageSettings(s, keys), disturb)
			}}
	}
	return []fault{
		some("duplicate", "arrive a second time, at once or seconds later", doubled, "duplicate",
			"delay"),
		some("reorder", "are overtaken by later ones", reordered, "late", "delay"),
		some("late", "arrive seconds later, when they are outdated", lateMessages, "late", "delay"),
		some("loss", "are lost, on a connection that goes on", missing, "loss"),
		electionStorm(),
	}
}

// lacksFraming returns the missing feature for faults of messages, if the system does not support
// it.
var lacksFraming = needs[sut.Framed]("a known format of the messages between nodes")

// doubled draws duplicates that arrive at once or during another election: the longest delay is 4
// ms to 4 s.
func doubled(rng *rand.Rand) cluster.MessageFaults {
	return cluster.MessageFaults{Duplicate: 0.2 + 0.7*rng.Float64(),
		Delay: 4 * time.Millisecond << rng.IntN(11)}
}

func reordered(rng *rand.Rand) cluster.MessageFaults {
	return cluster.MessageFaults{Late: 0.1 + 0.4*rng.Float64(),
		Delay: between(rng, time.Millisecond, 50*time.Millisecond)}
}

func lateMessages(rng *rand.Rand) cluster.MessageFaults {
	return cluster.MessageFaults{Late: 0.05 + 0.25*rng.Float64(),
		Delay: between(rng, 500*time.Millisecond, 3*time.Second)}
}

func missing(rng *rand.Rand) cluster.MessageFaults {
	return cluster.MessageFaults{Loss: 0.05 + 0.35*rng.Float64()}
}

// messageSettings reads the parameters keys, and returns a function that applies them.
func messageSettings(s *settings, keys []string) func(*cluster.MessageFaults) {
	var sets []func(*cluster.MessageFaults)
	for _, key := range keys {
		if key == "delay" {
			if d, ok := s.duration(key, "how late at the most", 0, time.Minute); ok {
				sets = append(sets, func(m *cluster.MessageFaults) { m.Delay = d })
			}
			continue
		}
		if part, ok := s.number(key, "fraction of messages", 0.001, 1); ok {
			sets = append(sets, func(m *cluster.MessageFaults) {
				*map[string]*float64{"duplicate": &m.Duplicate, "late": &m.Late,
					"loss": &m.Loss}[key] = part
			})
		}
	}
	return applyAll(sets)
}

// disturb returns the impact that duplicates, delays or drops messages.
func disturb(to map[sut.NodeID]cluster.MessageFaults) impact { return impact{messages: to} }

// disturbingMessages is the kind of impact that duplicates, delays and drops messages to other
// nodes.
func disturbingMessages() kind {
	return kind{name: "messages", in: func(h impact) bool { return len(h.messages) > 0 },
		watch: watchMessages,
		apply: func(ctx context.Context, env *Env, id sut.NodeID, sum, _ impact) error {
			host, err := hostOf[cluster.MessageBreaker](env, id)
			if err != nil {
				return err
			}
			return host.Mail(ctx, env.System.(sut.Framed).Framing(), sum.messages, sum.seed)
		}}
}

// messageLimit bounds the wait until a message is affected: the nodes must reconnect first.
const messageLimit = 5 * time.Second

// watchMessages waits until a message was duplicated, lost or overtaken.
func watchMessages(ctx context.Context, env *Env, h impacts) (verifier, error) {
	count := func(ctx context.Context) (all cluster.MessageCount, err error) {
		links, err := countLinks(ctx, env, h, impact.degradedLinks, cluster.MessageBreaker.Mailed)
		for _, n := range links {
			all.Messages += n.Messages
			all.Duplicated += n.Duplicated
			all.Overtaken += n.Overtaken
			all.Lost += n.Lost
			all.Secret += n.Secret
		}
		return all, err
	}
	before, err := count(ctx)
	return func(ctx context.Context) (map[string]any, error) {
		ctx, cancel := env.within(ctx, messageLimit)
		defer cancel()
		var now cluster.MessageCount
		var last error
		disturbed := func() uint64 {
			return now.Duplicated + now.Overtaken + now.Lost -
				before.Duplicated - before.Overtaken - before.Lost
		}
		err := poll(ctx, func() bool {
			now, last = count(ctx)
			return last == nil &&
				(disturbed() > 0 || now.Secret > before.Secret && now.Messages == before.Messages)
		})
		messages := now.Messages - before.Messages
		switch {
		case err != nil:
			return nil, errors.Join(fmt.Errorf("none of %d messages was duplicated, lost or overtaken "+
				"within %v", messages, env.Pace.Extend(messageLimit)), last)
		case disturbed() == 0:
			return nil, Skip("the nodes encrypt their messages to each other with TLS")
		}
		return map[string]any{"messages": messages, "doubled": now.Duplicated - before.Duplicated,
			"overtaken": now.Overtaken - before.Overtaken, "lost": now.Lost - before.Lost}, nil
	}, err
}
