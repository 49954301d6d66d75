package main

import (
	"context"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/nemesis"
)

// deaf is a fault in which one node receives no packets from the other nodes.
type deaf struct{}

func (deaf) Name() string              { return "deaf" }
func (deaf) Family() string            { return "ownstore" }
func (deaf) Doc() string               { return "a node hears none of the others" }
func (deaf) Targets() []nemesis.Target { return []nemesis.Target{nemesis.Leader, nemesis.Follower} }
func (deaf) Harms() history.Harms      { return history.CutsLinks }

func (deaf) Inject(
	ctx context.Context, env *nemesis.Env, step nemesis.Step,
) (nemesis.Effect, error) {
	nodes, err := env.Resolve(ctx, step)
	if err != nil {
		return nemesis.Effect{}, err
	}
	var others []sut.NodeID
	for _, n := range env.Cluster.Nodes() {
		if n.ID != nodes[0] {
			others = append(others, n.ID)
		}
	}
	host := env.Cluster.Host(nodes[0])
	undo := func(ctx context.Context) (any, error) { return nil, host.Cut(ctx, nil) }
	return nemesis.Effect{Nodes: nodes[:1], Undo: undo}, host.Cut(ctx, others)
}
