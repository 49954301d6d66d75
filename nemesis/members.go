package nemesis

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/system/capability"
	"github.com/raftcheck/raftcheck/internal/system/topology"
)

// members records the members of the cluster as faults change them.
type members struct {
	change longMutex // one change at a time; guards open and strayLearner
	open   *openStep // nil if all single steps are settled
	// strayLearner says that the store may have a learner that is not in learners. Nodes name only
	// voters, so the nemesis stops tracking a learner if the request to add or remove it has an
	// unknown outcome.
	strayLearner bool

	// upgrading says that an upgrade has begun. From then on nodes join with the new build.
	upgrading atomic.Bool

	// These fields do not change after [members.init].
	founders  []sut.NodeID // the first voters
	kinds     topology.Kinds[sut.NodeID]
	described []nodeKind
	sharded   bool

	mu     sync.Mutex // guards the fields below
	voters []sut.NodeID
	// pending holds the voter sets of the changes that the nemesis still waits for.
	pending [][]sut.NodeID
	// unanswered holds the requests for other voters whose outcome is unknown. Unlike pending, they do
	// not hold up other changes. Each may take effect at any time, so it stays until the nodes name
	// its voters or a later request succeeds.
	unanswered []memberRequest
	// learners are the members that do not vote.
	learners []sut.NodeID
	joined   map[sut.NodeID]bool // was started as a newcomer, or was a member from the start
	lost     map[sut.NodeID]bool // lost its disk, and may not rejoin
	// reserved nodes belong to a fault that adds them now or will add them back later. Other faults
	// must not use them as newcomers.
	reserved map[sut.NodeID]bool
	changed  bool // the members have changed at least once
	// unstarted lists the newcomers that may have been added, and have not been started since. They
	// count as down, and start only once they are known to be members.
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
	m.joined, m.lost, m.reserved =
		map[sut.NodeID]bool{}, map[sut.NodeID]bool{}, map[sut.NodeID]bool{}
	for _, n := range e.firstNodes() {
		m.voters = append(m.voters, n.ID)
		m.joined[n.ID] = true
	}
	has := capability.Of(e.System)
	m.kinds, m.sharded, m.described = kindsOf(e.System), has.Sharded, nodeKindsOf(e.System)
	m.voters = m.kinds.Voting(m.voters)
	m.founders = m.voters
}

// topology returns the current members. It includes the voters of changes that are in progress or
// whose outcome is unknown. The caller must not modify its slices.
func (e *Env) topology() *topology.Topology[sut.NodeID] {
	m := &e.members
	m.mu.Lock()
	defer m.mu.Unlock()
	m.init(e)
	joint := slices.Clip(m.pending)
	for _, r := range m.unanswered {
		if !hasSet(joint, r.voters) {
			joint = append(joint, r.voters)
		}
	}
	return &topology.Topology[sut.NodeID]{Voters: m.voters, Joint: joint, Learners: m.learners,
		Kinds: m.kinds, Sharded: m.sharded}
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

// set records that the members are ids, and that the nemesis waits for no change.
func (m *members) set(ids []sut.NodeID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.voters, m.pending = sorted(ids), nil
	m.dropUnanswered(m.voters)
	m.learners = without(m.learners, ids)
}

// setLearner records whether id is a learner.
func (m *members) setLearner(id sut.NodeID, learner bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if one := []sut.NodeID{id}; learner {
		m.learners = union(m.learners, one)
	} else {
		m.learners = without(m.learners, one)
	}
}

// begin records that the members may be next from now on. The caller calls the returned function if
// the change has certainly not happened; earlier changes with unknown outcome are kept.
func (m *members) begin(next []sut.NodeID) (rollback func()) {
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

// sorted returns the nodes ordered by number: n2 is before n10.
func sorted(ids []sut.NodeID) []sut.NodeID {
	ids = slices.Clone(ids)
	slices.SortFunc(ids, func(a, b sut.NodeID) int {
		return cmp.Or(numberOf(string(a))-numberOf(string(b)), strings.Compare(string(a), string(b)))
	})
	return ids
}

// changedMembers returns the members, or nil if they have never changed.
func (e *Env) changedMembers() []sut.NodeID {
	now := e.ids()
	first := e.members.founders
	e.members.mu.Lock()
	defer e.members.mu.Unlock()
	if e.members.changed = e.members.changed || !slices.Equal(now, first); !e.members.changed {
		return nil
	}
	return now
}

// reserve reserves ids if reserved is set, and releases them otherwise.
func (m *members) reserve(ids []sut.NodeID, reserved bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, id := range ids {
		m.reserved[id] = reserved
	}
}

// hold reserves the nodes of ids that are not reserved yet, and returns them. The caller must
// release them with [members.reserve].
func (m *members) hold(ids []sut.NodeID) (held []sut.NodeID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, id := range ids {
		if !m.reserved[id] {
			m.reserved[id] = true
			held = append(held, id)
		}
	}
	return held
}

func (m *members) isReserved(id sut.NodeID) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.reserved[id]
}

// newcomers reserves and returns n nodes that can become members and that no other fault has
// stopped or reserved. The caller must release them with [members.reserve]. It prefers nodes that
// never were members if fresh is set, and other nodes otherwise.
func (e *Env) newcomers(n int, fresh bool) ([]sut.NodeID, error) {
	t := e.topology()
	now := slices.Concat(t.Voters, t.Learners, t.Kinds.NonVoters())
	e.members.mu.Lock()
	defer e.members.mu.Unlock()
	var preferred, others []sut.NodeID
	for _, id := range e.all() {
		switch {
		case slices.Contains(now, id), e.members.lost[id], e.members.reserved[id],
			e.ledger.of(id).isHeld():
		case e.members.joined[id] != fresh:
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

// start starts the process of a newcomer that joins members. If the newcomer was added first, start
// waits until it responds: it may exit if the members change again before it has seen them.
func (e *Env) start(ctx context.Context, id sut.NodeID, members []sut.NodeID) error {
	how := e.joining(id, members)
	err := e.startProcess(ctx, id, how)
	if err == nil && how.AddFirst {
		_ = e.ready(ctx, id) // the checkers report a node that never responds
	}
	return err
}

// startProcess restarts a former member that keeps its disk, and starts any other node as how says.
func (e *Env) startProcess(ctx context.Context, id sut.NodeID, how sut.Joining) error {
	host := e.Cluster.Host(id)
	if e.members.upgrading.Load() {
		useNewBuild(host)
	}
	e.members.mu.Lock()
	known := e.members.joined[id]
	e.members.unstarted = without(e.members.unstarted, []sut.NodeID{id})
	e.members.mu.Unlock()
	if known && !how.Wipe {
		if err := host.Start(ctx); err != nil {
			return fmt.Errorf("start %s: %w", id, err)
		}
		return expect(ctx, e, id, cluster.Running)
	}
	joiner, err := hostOf[cluster.Joiner](e, id)
	if err != nil {
		return asSkip(err)
	}
	if err := joiner.Join(ctx, how.Command); err != nil {
		return fmt.Errorf("start %s: %w", id, err)
	}
	e.members.mu.Lock()
	defer e.members.mu.Unlock()
	e.members.joined[id] = true
	return nil
}

// joining returns how id joins a cluster whose voting members are voters. A node that is added
// before it starts also gets the list of learners: etcd refuses to start with an incomplete list.
func (e *Env) joining(id sut.NodeID, voters []sut.NodeID) sut.Joining {
	among := func(ids []sut.NodeID) []sut.Node {
		return slices.DeleteFunc(slices.Clone(e.nodes()),
			func(n sut.Node) bool { return !slices.Contains(ids, n.ID) })
	}
	one := []sut.NodeID{id} // it may have just become a member
	self, members := among(one)[0], among(without(voters, one))
	m := capability.Of(e.System).Membership // guaranteed by the lacks function of these faults
	if how := m.Joining(self, members, e.nodes()); !how.AddFirst {
		return how
	}
	learners := without(e.topology().Learners, union(voters, one))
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
