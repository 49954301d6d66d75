package nemesis

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/system/capability"
	"github.com/raftcheck/raftcheck/internal/system/topology"
)

// members records the members of the cluster as faults change them.
type members struct {
	changeMu   longMutex   // one change at a time; guards openChange and strayLearner
	openChange *openChange // the incomplete change of a membership-step fault, or nil
	// strayLearner is set if the store may have a learner that is missing from learners. That happens
	// when a request to add or remove a learner has an unknown outcome: nodes report only the voters,
	// so the nemesis cannot find out, and stops tracking the learner.
	strayLearner bool

	// upgrading says that an upgrade has begun. From then on nodes join with the new build.
	upgrading atomic.Bool

	// These fields do not change after [members.init].
	initialVoters []sut.NodeID // the voters at the start of the run
	kinds         topology.Kinds[sut.NodeID]
	nodeKinds     []nodeKind
	sharded       bool

	mu     sync.Mutex // guards the fields below
	voters []sut.NodeID
	// pending holds the voter sets of the changes that the nemesis still waits for.
	pending [][]sut.NodeID
	// indeterminate holds the requests to change the voters whose outcome is unknown. Unlike pending
	// changes, they do not block other changes. Such a request may take effect at any time, so it
	// stays here until the nodes report its voters or a later request succeeds.
	indeterminate []memberRequest
	// learners are the members that do not vote.
	learners []sut.NodeID
	joined   map[sut.NodeID]bool // was started as a joining node, or was a member from the start
	diskLost map[sut.NodeID]bool // lost its disk, and may not rejoin
	// reserved holds the nodes that a fault is adding now or will add back later. Other faults must
	// not add them.
	reserved map[sut.NodeID]bool
	changed  bool // the members have changed at least once
	// unstarted lists the joining nodes whose process has not been started, in a store that must add a
	// node first. They count as down, and start only once they are known to be members.
	unstarted []sut.NodeID
}

// list returns the members. The caller owns the slice.
func (m *members) list(e *Env) []sut.NodeID {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.init(e)
	return slices.Clone(m.voters)
}

// init sets the members to the voters of the cluster on first use. The caller holds mu.
func (m *members) init(e *Env) {
	if m.voters != nil {
		return
	}
	m.joined, m.diskLost, m.reserved =
		map[sut.NodeID]bool{}, map[sut.NodeID]bool{}, map[sut.NodeID]bool{}
	for _, n := range e.initialNodes() {
		m.voters = append(m.voters, n.ID)
		m.joined[n.ID] = true
	}
	caps := capability.Of(e.System)
	m.kinds, m.sharded, m.nodeKinds = kindsOf(e.System), caps.Sharded, nodeKindsOf(e.System)
	m.voters = m.kinds.Voting(m.voters)
	m.initialVoters = m.voters
}

// topology returns the current members. It includes the voters of changes that are in progress or
// whose outcome is unknown. The caller must not modify its slices.
func (e *Env) topology() *topology.Topology[sut.NodeID] {
	m := &e.members
	m.mu.Lock()
	defer m.mu.Unlock()
	m.init(e)
	joint := slices.Clip(m.pending)
	for _, r := range m.indeterminate {
		if !hasSet(joint, r.voters) {
			joint = append(joint, r.voters)
		}
	}
	return &topology.Topology[sut.NodeID]{Voters: m.voters, Joint: joint, Learners: m.learners,
		Kinds: m.kinds, Sharded: m.sharded, Groups: topology.ConvertGroups[sut.NodeID](e.Groups)}
}

func hasSet(sets [][]sut.NodeID, ids []sut.NodeID) bool {
	return slices.ContainsFunc(sets, func(set []sut.NodeID) bool { return slices.Equal(ids, set) })
}

// awaitedVoters returns the voters, followed by those of each change that the nemesis waits for.
func (e *Env) awaitedVoters() [][]sut.NodeID {
	m := &e.members
	m.mu.Lock()
	defer m.mu.Unlock()
	m.init(e)
	return append([][]sut.NodeID{m.voters}, m.pending...)
}

// isChanging reports whether the nemesis waits for a membership change.
func (e *Env) isChanging() bool { return len(e.awaitedVoters()) > 1 }

// setVoters records that the members are ids, and that the nemesis waits for no change.
func (m *members) setVoters(ids []sut.NodeID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.voters, m.pending = sorted(ids), nil
	m.dropIndeterminate(m.voters)
	m.learners = without(m.learners, ids)
}

// setLearner records whether id is a learner.
func (m *members) setLearner(id sut.NodeID, learner bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if node := []sut.NodeID{id}; learner {
		m.learners = union(m.learners, node)
	} else {
		m.learners = without(m.learners, node)
	}
}

// addPending records that a change to the voters in next may take effect from now on. Call rollback
// if the change has certainly not happened; it keeps the earlier pending changes.
func (m *members) addPending(next []sut.NodeID) (rollback func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	before := m.pending
	m.pending = append(slices.Clip(before), next)
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.pending = before
	}
}

// changedMembers returns the members, or nil if they have never changed.
func (e *Env) changedMembers() []sut.NodeID {
	voters := e.voters()
	first := e.members.initialVoters
	e.members.mu.Lock()
	defer e.members.mu.Unlock()
	e.members.changed = e.members.changed || !slices.Equal(voters, first)
	if !e.members.changed {
		return nil
	}
	return voters
}

// setReserved reserves ids if reserved is set, and releases them otherwise.
func (m *members) setReserved(ids []sut.NodeID, reserved bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, id := range ids {
		m.reserved[id] = reserved
	}
}

// tryReserve reserves the nodes of ids that are not reserved yet, and returns them. The caller must
// release them with [members.setReserved].
func (m *members) tryReserve(ids []sut.NodeID) (reserved []sut.NodeID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, id := range ids {
		if !m.reserved[id] {
			m.reserved[id] = true
			reserved = append(reserved, id)
		}
	}
	return reserved
}

func (m *members) isReserved(id sut.NodeID) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.reserved[id]
}

// reserveSpares reserves and returns n non-members that can join, and that no other fault has
// stopped or reserved. The caller must release them with [members.setReserved]. It prefers nodes
// that never were members if preferUnused is set, and former members otherwise.
func (e *Env) reserveSpares(n int, preferUnused bool) ([]sut.NodeID, error) {
	t := e.topology()
	inCluster := slices.Concat(t.Voters, t.Learners, t.Kinds.NonVoters())
	e.members.mu.Lock()
	defer e.members.mu.Unlock()
	var preferred, others []sut.NodeID
	for _, id := range e.allIDs() {
		switch {
		case slices.Contains(inCluster, id), e.members.diskLost[id], e.members.reserved[id],
			e.faults.stateOf(id).mayBeDown():
		case e.members.joined[id] != preferUnused:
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
		e.members.reserved[id] = true
	}
	return all[:n], nil
}

// startJoining starts the process of a node that joins the given members. If the store adds a node
// before it starts, startJoining also waits until the node responds: the node may exit if the
// members change again before it has seen them.
func (e *Env) startJoining(ctx context.Context, id sut.NodeID, members []sut.NodeID) error {
	config := e.joinConfig(id, members)
	err := e.startProcess(ctx, id, config)
	if err == nil && config.AddFirst {
		_ = e.awaitReady(ctx, id) // the checkers report a node that never responds
	}
	return err
}

// startProcess restarts a former member that keeps its disk. It starts any other node with the join
// command in config.
func (e *Env) startProcess(ctx context.Context, id sut.NodeID, config sut.Joining) error {
	host := e.Cluster.Host(id)
	if e.members.upgrading.Load() {
		useNewBuild(host)
	}
	e.members.mu.Lock()
	joinedBefore := e.members.joined[id]
	e.members.unstarted = without(e.members.unstarted, []sut.NodeID{id})
	e.members.mu.Unlock()
	if joinedBefore && !config.Wipe {
		if err := host.Start(ctx); err != nil {
			return fmt.Errorf("start %s: %w", id, err)
		}
		return checkProcess(ctx, e, id, cluster.Running)
	}
	joiner, err := hostOf[cluster.Joiner](e, id)
	if err != nil {
		return asSkip(err)
	}
	if err := joiner.Join(ctx, config.Command); err != nil {
		return fmt.Errorf("start %s: %w", id, err)
	}
	e.members.mu.Lock()
	defer e.members.mu.Unlock()
	e.members.joined[id] = true
	return nil
}

// joinConfig returns how id joins a cluster whose voting members are voters. A node that is added
// before it starts also gets the list of learners: etcd refuses to start with an incomplete list.
func (e *Env) joinConfig(id sut.NodeID, voters []sut.NodeID) sut.Joining {
	among := func(ids []sut.NodeID) []sut.Node {
		return slices.DeleteFunc(slices.Clone(e.nodes()),
			func(n sut.Node) bool { return !slices.Contains(ids, n.ID) })
	}
	node := []sut.NodeID{id} // it may have just become a member
	self, members := among(node)[0], among(without(voters, node))
	m := capability.Of(e.System).Membership // guaranteed by fault.missingFeature
	if config := m.Joining(self, members, e.nodes()); !config.AddFirst {
		return config
	}
	learners := without(e.topology().Learners, union(voters, node))
	return m.Joining(self, append(members, among(learners)...), e.nodes())
}

// withLearners returns an injector for which the target [All] includes the learners, and the nodes
// that may have become voters.
func withLearners(inject injector) injector {
	return func(ctx context.Context, env *Env, step Step) (Effect, error) {
		if t := env.topology(); step.Target == All {
			started := slices.DeleteFunc(env.undecided(), env.members.isUnstarted)
			for _, id := range without(union(t.Learners, started), t.Voters) {
				step.Target += "+" + Target(id)
			}
		}
		return inject(ctx, env, step)
	}
}
