package nemesis

import (
	"context"
	"math/rand/v2"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

// hasPrimary reports whether the cluster has a [Primary]: a single node that accepts writes, and is
// not one of the voters.
func (e *Env) hasPrimary() bool { return !e.AllWritable && capability.Of(e.System).HasPrimary() }

// lacksLeader reports whether the voters serve clients and all turned out to accept writes, so that
// none of them can be identified as the leader.
func (e *Env) lacksLeader() bool { return e.AllWritable && e.topology().Kinds.VotersServe() }

// serving lists the active nodes that serve clients.
func (e *Env) serving() []sut.NodeID { return e.topology().Kinds.Serving(e.activeNodes()) }

// awaitPrimary waits until a node has the role [Primary].
func (e *Env) awaitPrimary(ctx context.Context, rng *rand.Rand) ([]sut.NodeID, error) {
	if e.AllWritable {
		return e.pickOne(e.serving(), rng, Primary)
	}
	id, limit := e.awaitRole(ctx, Primary, e.currentPrimary)
	if id == "" {
		return nil, skipError{reason: "there was no primary for " + limit.String(), lacksRole: true}
	}
	return []sut.NodeID{id}, nil
}

// currentPrimary returns a node that says that it accepts writes, or "".
func (e *Env) currentPrimary(ctx context.Context) sut.NodeID {
	return e.leaderAmong(ctx, e.serving(),
		func(st sut.Status) string { return topology.RoleByAccess(st.Access) })
}

// leaderOrStandIn waits for the leader. If the cluster has no such role, see [Env.lacksLeader], it
// returns a random voter instead.
func (e *Env) leaderOrStandIn(ctx context.Context, rng *rand.Rand) (sut.NodeID, error) {
	if !e.lacksLeader() {
		return e.awaitLeader(ctx)
	}
	ids, err := e.pickOne(e.voters(), rng, Leader)
	if err != nil {
		return "", err
	}
	return ids[0], nil
}
