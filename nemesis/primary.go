package nemesis

import (
	"context"
	"math/rand/v2"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/system/capability"
	"github.com/raftcheck/raftcheck/internal/system/topology"
)

// hasPrimary reports whether one node of the booted cluster serves in place of the leader.
func (e *Env) hasPrimary() bool { return !e.AllWritable && capability.Of(e.System).HasPrimary() }

// lacksLeader reports whether the cluster has booted without the leader that the plan expects.
func (e *Env) lacksLeader() bool { return e.AllWritable && e.topology().Kinds.VotersServe() }

// serving lists the present nodes of the kinds that serve.
func (e *Env) serving() []sut.NodeID { return e.topology().Kinds.Serving(e.present()) }

// primary waits until a node has the role [Primary].
func (e *Env) primary(ctx context.Context, rng *rand.Rand) ([]sut.NodeID, error) {
	if e.AllWritable {
		return e.drawOne(e.serving(), rng, Primary)
	}
	id, limit := e.awaitRole(ctx, Primary, e.currentPrimary)
	if id == "" {
		return nil, Skip("there was no primary for %v", limit)
	}
	return []sut.NodeID{id}, nil
}

// currentPrimary returns a node that says that it accepts writes, or "".
func (e *Env) currentPrimary(ctx context.Context) sut.NodeID {
	return e.leaderAmong(ctx, e.serving(),
		func(st sut.Status) string { return topology.RoleByAccess(st.Access) })
}

// leaderOrStandIn is [Env.leader], or returns a random member if the cluster [Env.lacksLeader].
func (e *Env) leaderOrStandIn(ctx context.Context, rng *rand.Rand) (sut.NodeID, error) {
	if !e.lacksLeader() {
		return e.leader(ctx)
	}
	ids, err := e.drawOne(e.ids(), rng, Leader)
	if err != nil {
		return "", err
	}
	return ids[0], nil
}
