package check

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

// generatedLimit is both limits of a generated history.
const generatedLimit = 5 * time.Second

// generated builds a history of three nodes from operations in any order.
type generated struct {
	rng     *rand.Rand
	sharded bool
	ops     []history.Op
}

func (g *generated) see(at time.Duration, f, node, value string) {
	g.ops = append(g.ops, history.Op{Process: history.Observer, Type: history.Info, F: f, Node: node,
		Time: at, Value: json.RawMessage(value)})
}

func (g *generated) elect(at time.Duration, node string, term int) {
	g.see(at, "status", node, fmt.Sprintf(`{"role":"leader","term":%d}`, term))
}

// fault adds a fault with the same effect on each of the nodes.
func (g *generated) fault(name string, during interval, effect history.Effect, nodes ...string) {
	v := timeline.FaultRecord{Step: 1, Action: "inject", Outcome: "installed", Nodes: nodes,
		Majority: len(nodes) == 1 && !effect.NoClients, Effects: map[string]history.Effect{}}
	for _, node := range nodes {
		v.Effects[node] = effect
	}
	for _, at := range []time.Duration{during.From, during.To} {
		g.ops = append(g.ops, history.Op{Process: history.Nemesis, Type: history.Info, F: name, Time: at,
			Value: encodeDetails(v)})
		v.Action, v.Outcome, v.Majority = "heal", "healed", true
	}
}

// work adds rounds of a read and a write on each node, for one of four keys. serve turns an
// invocation into its completion, which by default succeeds after 2 ms.
func (g *generated) work(until time.Duration, serve func(op *history.Op)) {
	const round = 150 * time.Millisecond
	for at := time.Duration(0); at < until; at += round {
		for i := range 6 {
			op := history.Op{Process: history.Process(len(g.ops)), Type: history.Invoke,
				F: []string{"read", "write"}[i%2], Node: fmt.Sprint("n", 1+i%3),
				Key: fmt.Sprint("k", (int(at/round)+i/2)%4), Time: at + g.between(0, round)}
			done := op
			done.Type, done.Time = history.Ok, op.Time+2*time.Millisecond
			serve(&done)
			op.F = done.F
			g.ops = append(g.ops, op, done)
		}
	}
}

func (g *generated) between(from, to time.Duration) time.Duration {
	return from + time.Duration(g.rng.Int64N(int64(to-from)))
}

func (g *generated) input() *Input {
	h := &history.History{Complete: true, Header: history.Header{Nodes: []string{"n1", "n2", "n3"},
		AvailabilityLimit: generatedLimit, RecoveryLimit: generatedLimit, Sharded: g.sharded}}
	slices.SortStableFunc(g.ops, func(a, b history.Op) int { return cmp.Compare(a.Time, b.Time) })
	for i, op := range g.ops {
		op.Index = int64(i)
		h.Ops.Append(history.Upgrade(op))
	}
	return &Input{History: h, Promises: PromisesOf(h)}
}
