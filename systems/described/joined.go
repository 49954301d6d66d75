package described

import (
	"context"
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// hasNotJoined reports whether there is evidence that n is not in the cluster of leader. It is for
// a node whose status says only "follower", which a node without any peers may say too. The
// evidence is that n does not find a key that the leader has. An error is no evidence: the store
// may not serve reads on followers, or the requests may be wrong, which the run will show.
func (m *monitor) hasNotJoined(ctx context.Context, n sut.Node, leader sut.NodeID) bool {
	nodes := m.layout.servingNodes()
	i := slices.IndexFunc(nodes, func(other sut.Node) bool { return other.ID == leader })
	if i < 0 || !slices.Contains(nodes, n) || !m.canProveJoining(m.layout.nodeDataOf(n).Node) {
		return false
	}
	onLeader, releaseLeader := m.source.probeClient(nodes[i])
	defer releaseLeader()
	v, err := onLeader.Get(ctx, probeKey)
	if err == nil && !v.Present && onLeader.Put(ctx, probeKey, "1") == nil {
		v, err = onLeader.Get(ctx, probeKey)
	}
	if err != nil || !v.Present {
		return false
	}
	onFollower, release := m.source.probeClient(n)
	defer release()
	v, err = onFollower.Get(ctx, probeKey)
	return err == nil && !v.Present
}

// canProveJoining reports whether n must return probeKey once it has joined. That holds if
// followers serve reads, and n is an initial node of a single Raft group that raftcheck started.
// Traced stores are excluded, since their trace would show a write that no client made.
func (m *monitor) canProveJoining(n tmpl.Node) bool {
	s := m.spec
	followersServeReads := slices.Contains(s.Client.Abilities, sut.AbleKV) &&
		s.Serves != sysfile.OnlyLeader && !s.Client.ReportsAccess
	isInitialNode := s.Attach == nil && n.Number <= m.setup.initialNodes
	return followersServeReads && isInitialNode && !s.IsSharded() && !s.Trace
}
