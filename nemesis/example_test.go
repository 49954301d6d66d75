package nemesis_test

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"log/slog"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/clientdriver"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/nemesis"
)

// nap is a custom fault that suspends processes.
type nap struct{}

func (nap) Name() string              { return "nap" }
func (nap) Family() string            { return "process" }
func (nap) Doc() string               { return "the process is suspended" }
func (nap) Targets() []nemesis.Target { return []nemesis.Target{nemesis.Leader, nemesis.All} }
func (nap) Harms() history.Harms      { return history.PausesProcess }

// Inject returns no Undo, since the nemesis continues the processes when it heals the fault.
func (nap) Inject(
	ctx context.Context, env *nemesis.Env, step nemesis.Step,
) (nemesis.Effect, error) {
	nodes, err := env.Resolve(ctx, step)
	effect := nemesis.Effect{Nodes: nodes}
	if err != nil {
		return effect, err
	}
	for _, id := range nodes {
		if err := env.Cluster.Host(id).Signal(ctx, cluster.Stop); err != nil {
			return effect, err
		}
	}
	return effect, nil
}

// This example defines a fault, and injects it into a cluster in memory.
func ExampleNewCatalog() {
	ctx, store := context.Background(), fake.New(fake.Behaviour{})
	catalog, err := nemesis.NewCatalog(nap{})
	if err != nil {
		log.Fatal(err)
	}
	text := "steps: [{at: 1s, for: 2s, fault: nap, target: all}]"
	plan, err := catalog.ReadPlan(strings.NewReader(text), time.Minute, 3, store)
	if err != nil {
		log.Fatal(err)
	}
	nodes, err := store.Up(ctx, cluster.Spec{Nodes: 3, System: store})
	if err != nil {
		log.Fatal(err)
	}
	env := &nemesis.Env{Cluster: nodes, System: store,
		Admin: clientdriver.NewLocal(store, nodes.Nodes(), nil, time.Second, nil)}
	n, err := nemesis.New(env, plan, 0, slog.New(slog.DiscardHandler))
	if err != nil {
		log.Fatal(err)
	}

	// In a real run the harness makes these calls.
	for _, now := range []time.Duration{time.Second, 3 * time.Second} {
		op, _ := n.Next(now, 0)
		done := n.Do(ctx, op)
		n.Update(done)

		var v nemesis.Value
		if err := json.Unmarshal(done.Value, &v); err != nil {
			log.Fatal(err)
		}
		state, _ := nodes.Host("n1").State(ctx)
		fmt.Printf("%s %s on %v (%v); n1 is %s; majority: %t\n",
			done.F, v.Outcome, v.Nodes, v.Harms, state, *v.Majority)
	}
	if err := nodes.Down(ctx); err != nil {
		log.Fatal(err)
	}
	// Output:
	// nap installed on [n1 n2 n3] (pauses_process); n1 is stopped; majority: false
	// nap healed on [n1 n2 n3] (pauses_process); n1 is running; majority: true
}
