package nemesis

import (
	"context"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
)

// reserveSpares reserves and returns n non-members that can join, and that no other fault has
// stopped or reserved. The caller must release them with [members.setReserved]. It prefers nodes
// that never were members if preferUnused is set, and former members otherwise.
func (mc *memberChanger) reserveSpares(n int, preferUnused bool) ([]sut.NodeID, error) {
	t := mc.env.topology()
	inCluster := slices.Concat(t.Voters, t.Learners, t.Kinds.NonVoters())
	mc.members.mu.Lock()
	defer mc.members.mu.Unlock()
	var preferred, others []sut.NodeID
	for _, id := range mc.env.allIDs() {
		switch {
		case slices.Contains(inCluster, id), mc.members.diskLost[id], mc.members.reserved[id],
			mc.env.faults.stateOf(id).mayBeDown():
		case mc.members.joined[id] != preferUnused:
			preferred = append(preferred, id)
		default:
			others = append(others, id)
		}
	}
	all := append(preferred, others...)
	if len(all) < n {
		return nil, Skip("only %d nodes are available to join, but %d are needed", len(all), n)
	}
	for _, id := range all[:n] {
		mc.members.reserved[id] = true
	}
	return all[:n], nil
}

// mustAddFirst reports whether the system must add joining nodes before their processes start.
func (mc *memberChanger) mustAddFirst(joining []sut.NodeID) bool {
	return len(joining) > 0 && mc.joinConfig(joining[0], mc.env.voters()).AddFirst
}

// startAndAdd starts the processes of joining nodes and calls add, which adds them, in the order
// that the system needs.
func (mc *memberChanger) startAndAdd(
	ctx context.Context, joining []sut.NodeID, add func() error,
) error {
	start := func() error {
		voters := mc.env.voters()
		return inParallel(joining, func(id sut.NodeID) error { return mc.startJoining(ctx, id, voters) })
	}
	steps := []func() error{start, add}
	if mc.mustAddFirst(joining) {
		steps = []func() error{add, start}
		mc.members.setUnstarted(joining[0]) // such a system adds one member at a time
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// startJoining starts the process of a node that joins the given members. If the store adds a node
// before it starts, startJoining also waits until the node responds: the node may exit if the
// members change again before it has seen them.
func (mc *memberChanger) startJoining(
	ctx context.Context, id sut.NodeID, members []sut.NodeID,
) error {
	config := mc.joinConfig(id, members)
	err := mc.startProcess(ctx, id, config)
	if err == nil && config.AddFirst {
		_ = mc.env.awaitReady(ctx, id) // the checkers report a node that never responds
	}
	return err
}

// startProcess restarts a former member that keeps its disk. It starts any other node with the join
// command in config.
func (mc *memberChanger) startProcess(
	ctx context.Context, id sut.NodeID, config sut.Joining,
) error {
	host := mc.env.Cluster.Host(id)
	if mc.upgrading.Load() {
		useNewBuild(host)
	}
	mc.members.mu.Lock()
	joinedBefore := mc.members.joined[id]
	mc.members.unstarted = without(mc.members.unstarted, []sut.NodeID{id})
	mc.members.mu.Unlock()
	if joinedBefore && !config.Wipe {
		if err := host.Start(ctx); err != nil {
			return fmt.Errorf("start %s: %w", id, err)
		}
		return checkProcess(ctx, mc.env, id, cluster.Running)
	}
	joiner, err := hostOf[cluster.ManagedHost](mc.env, id)
	if err != nil {
		return asSkip(err)
	}
	if err := joiner.Join(ctx, config.Command); err != nil {
		return fmt.Errorf("start %s: %w", id, err)
	}
	mc.members.mu.Lock()
	defer mc.members.mu.Unlock()
	mc.members.joined[id] = true
	return nil
}

// joinConfig returns how id joins a cluster whose voting members are voters. A node that is added
// before it starts also gets the list of learners: etcd refuses to start with an incomplete list.
func (mc *memberChanger) joinConfig(id sut.NodeID, voters []sut.NodeID) sut.Joining {
	among := func(ids []sut.NodeID) []sut.Node {
		return slices.DeleteFunc(slices.Clone(mc.env.nodes()),
			func(n sut.Node) bool { return !slices.Contains(ids, n.ID) })
	}
	node := []sut.NodeID{id} // it may have just become a member
	self, members := among(node)[0], among(without(voters, node))
	m := capability.Of(mc.env.System).Membership // guaranteed by fault.missingFeature
	if config := m.Joining(self, members, mc.env.nodes()); !config.AddFirst {
		return config
	}
	learners := without(mc.env.topology().Learners, union(voters, node))
	return m.Joining(self, append(members, among(learners)...), mc.env.nodes())
}
