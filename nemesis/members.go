package nemesis

import (
	"context"
	"slices"
	"sync"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

// members records the members of the cluster as a [memberChanger] changes them. It sends no
// requests, and its methods may be called concurrently.
type members struct {
	// These fields never change.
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
	// Some stores must add a node as a member before its process starts. unstarted lists such nodes
	// until they start. They count as down, and start only once they are known to be members.
	unstarted []sut.NodeID
}

// newMembers returns the members of a cluster of s that starts with the given nodes.
func newMembers(s sut.System, nodes []sut.Node) *members {
	m := &members{kinds: kindsOf(s), nodeKinds: nodeKindsOf(s), sharded: capability.Of(s).Sharded,
		joined: map[sut.NodeID]bool{}, diskLost: map[sut.NodeID]bool{}, reserved: map[sut.NodeID]bool{}}
	for _, n := range nodes {
		m.voters = append(m.voters, n.ID)
		m.joined[n.ID] = true
	}
	m.voters = m.kinds.Voting(m.voters)
	m.initialVoters = m.voters
	return m
}

// list returns the voters. The caller owns the slice.
func (m *members) list() []sut.NodeID {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.voters)
}

// topology returns the current members. It includes the voters of changes that are in progress or
// whose outcome is unknown. The caller must not modify its slices.
func (e *Env) topology() *topology.Topology[sut.NodeID] {
	m := e.members()
	m.mu.Lock()
	defer m.mu.Unlock()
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

// awaitedVoters returns the current set of voters, followed by the set of each pending change.
func (m *members) awaitedVoters() [][]sut.NodeID {
	m.mu.Lock()
	defer m.mu.Unlock()
	return append([][]sut.NodeID{m.voters}, m.pending...)
}

// isChanging reports whether the nemesis waits for a membership change.
func (m *members) isChanging() bool { return len(m.awaitedVoters()) > 1 }

// setVoters records that the members are ids, and that the nemesis waits for no change.
func (m *members) setVoters(ids []sut.NodeID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.voters = sorted(ids)
	m.pending = nil
	m.dropIndeterminate(m.voters)
	m.learners = without(m.learners, ids)
}

// setLearner records whether id is a learner.
func (m *members) setLearner(id sut.NodeID, learner bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	node := []sut.NodeID{id}
	if learner {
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
func (m *members) changedMembers() []sut.NodeID {
	voters := m.list()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.changed = m.changed || !slices.Equal(voters, m.initialVoters)
	if !m.changed {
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

// markDiskLost records that ids have lost their disks.
func (m *members) markDiskLost(ids []sut.NodeID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, id := range ids {
		m.diskLost[id] = true
	}
}

func (m *members) hasLostDisk(id sut.NodeID) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.diskLost[id]
}

// checkDisks returns a [Skip] error unless a majority of the voters have disks, not counting the
// nodes in losing. No store recovers without such a majority, even if the change to these voters is
// only in its log.
func (m *members) checkDisks(voters, losing []sut.NodeID) error {
	intact := slices.DeleteFunc(without(voters, losing), m.hasLostDisk)
	if len(voters) > 0 && !topology.Of(voters).IsMajority(intact) {
		return Skip("that would end the quorum for good: of the voters %v, only %v would have disks",
			voters, intact)
	}
	return nil
}

// removedMembers returns the reserved nodes of ids that are not members and still have their disks.
func (m *members) removedMembers(ids []sut.NodeID) (absent []sut.NodeID) {
	for _, id := range without(ids, m.list()) {
		if m.isReserved(id) && !m.hasLostDisk(id) {
			absent = append(absent, id)
		}
	}
	return absent
}

func (m *members) setUnstarted(id sut.NodeID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.unstarted = union(m.unstarted, []sut.NodeID{id})
}

func (m *members) isUnstarted(id sut.NodeID) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Contains(m.unstarted, id)
}

// withLearners returns an injector for which the target [All] includes the learners, and the nodes
// that may have become voters.
func withLearners(inject injector) injector {
	return func(ctx context.Context, env *Env, step Step) (Effect, error) {
		if t := env.topology(); step.Target == All {
			started := slices.DeleteFunc(env.members().undecided(), env.members().isUnstarted)
			for _, id := range without(union(t.Learners, started), t.Voters) {
				step.Target += "+" + Target(id)
			}
		}
		return inject(ctx, env, step)
	}
}
