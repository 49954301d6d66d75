package described

import (
	"cmp"
	"context"
	"errors"
	"net"
	"strings"
	"sync"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// monitor finds out the status of nodes, and remembers what they have reported.
type monitor struct {
	spec   *sysfile.Spec
	layout *layout
	scope  *scope
	setup  *setup
	source statusSource

	mu          sync.Mutex          // guards the fields below
	passedProbe map[sut.NodeID]bool // nodes that returned the value of the probe
	everReady   map[sut.NodeID]bool // nodes whose status has been returned
	hasJoined   map[sut.NodeID]bool // voters that have had a leader
	// lastLeader has for each group the status of the last node that reported being its leader.
	lastLeader map[string]sut.Status
}

func newMonitor(b *requestBackend, source statusSource) *monitor {
	return &monitor{spec: b.spec, layout: b.layout, scope: b.scope, setup: b.setup, source: source,
		passedProbe: map[sut.NodeID]bool{}, everReady: map[sut.NodeID]bool{},
		hasJoined: map[sut.NodeID]bool{}, lastLeader: map[string]sut.Status{}}
}

// Status implements [sut.System]. If voters have no status, a node that serves is ready once it
// returns a probe value that was written before. Any other node without a status is ready once its
// port is open.
func (s *System) Status(ctx context.Context, n sut.Node) (sut.Status, error) {
	m := s.monitor
	st, isLeaderAssumed, err := m.nodeStatus(ctx, n)
	m.mu.Lock()
	isInDoubt := isLeaderAssumed && !m.hasJoined[n.ID]
	m.mu.Unlock()
	if isInDoubt && m.hasNotJoined(ctx, n, st.Leader) {
		st.Role, st.Leader = topology.NotJoined, ""
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.hasJoined[n.ID] = m.hasJoined[n.ID] || st.Leader != ""
	return st, err
}

// nodeStatus returns the status of n. isLeaderAssumed says that n named no leader, so that
// [monitor.completeStatus] filled in st.Leader.
func (m *monitor) nodeStatus(
	ctx context.Context, n sut.Node,
) (st sut.Status, isLeaderAssumed bool, _ error) {
	// If only a load balancer is reachable, its status stands in for the status of every node.
	if a := m.spec.Attach; a.HidesNodes() {
		n = sut.Node{ID: a.BalancerID()}
	}
	var request string
	ctx = withLastRequest(ctx, &request)
	self := m.layout.nodeDataOf(n).Node
	kind := m.spec.KindOf(self)
	err := m.setup.initialise(ctx, n)
	switch {
	case err != nil: // handled below
	case m.spec.HasStatus(kind):
		st, err = m.source.status(ctx, n, kind)
	case !m.spec.ChecksOnlyPort(kind):
		err = m.probe(ctx, n)
	default:
		err = checkPort(ctx, self, m.spec.PortOf(self))
	}
	if err == nil {
		st.Members, err = m.layout.groupMembers(st.Members)
	}
	if err != nil {
		err = m.setup.repairAfterError(ctx, n, err)
		return sut.Status{}, false, m.statusError(n, kind, request, err)
	}
	if m.spec.IncludesPrimary(kind) && m.spec.ReportsLeader(kind) {
		role := cmp.Or(st.Role, topology.RoleOf(n.ID, st.Leader))
		st.Access = accessOf(topology.Leads(strings.ToLower(role)))
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.everReady[n.ID] = true
	st.ID = n.ID
	if !kind.IsVoter() {
		// A gateway may pass on the status of a voter, so drop the role, the term and the indexes.
		return sut.Status{ID: n.ID, Version: st.Version, Access: st.Access}, false, nil
	}
	if m.spec.RoleFromAccess(kind) && !m.spec.Leaderless() {
		st.Role = topology.RoleByAccess(st.Access)
	}
	complete := m.completeStatus(st, kind.Status, sut.GroupFrom(ctx))
	isLeaderAssumed = st.Leader == "" && complete.Leader != "" && complete.Leader != n.ID
	return complete, isLeaderAssumed, nil
}

// checkPort returns an error if n does not accept a connection on port. Port 0 is not checked.
func checkPort(ctx context.Context, n tmpl.Node, port uint16) error {
	if port == 0 {
		return nil
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", n.HostPort(port))
	if err != nil {
		return err
	}
	return conn.Close()
}

// completeStatus derives the role and the leader that a status lacks. If a follower cannot name its
// leader, it is assumed to follow the node that last reported being the leader. That node may have
// been deposed, so its term says nothing about the follower's term. The caller holds m.mu.
func (m *monitor) completeStatus(st sut.Status, from *sysfile.StatusSpec, group string) sut.Status {
	st.Role = strings.ToLower(st.Role)
	if from.ReportsOnlyRole() {
		st.Role = cmp.Or(st.Role, topology.Follower)
	}
	st.Role = cmp.Or(st.Role, topology.RoleOf(st.ID, st.Leader))
	switch last := m.lastLeader[group]; {
	case topology.Leads(st.Role):
		st.Leader = cmp.Or(st.Leader, st.ID)
		m.lastLeader[group] = st
	case st.ID == last.ID:
		delete(m.lastLeader, group) // the leader has stepped down
	case st.Term != 0 && last.Term != 0 && st.Term != last.Term:
		// The leader of one term says nothing about the leader of another term.
	case m.cannotNameLeader(st, from):
		st.Leader = last.Leader
	}
	return st
}

// cannotNameLeader reports whether st comes from a node that follows a leader, but whose status
// does not say which.
func (m *monitor) cannotNameLeader(st sut.Status, from *sysfile.StatusSpec) bool {
	if from.ReportsOnlyRole() {
		return st.Role != topology.Candidate
	}
	return st.Role == topology.Follower && st.Leader == "" && m.spec.FollowersReportOnlyRole(from)
}

// probeKey is written once, before the clients start, if nodes do not report their status or
// their leader.
const probeKey = "raftcheck_ready"

// probe checks that n serves reads. Until n has returned probeKey once, probe writes the key and
// returns an error.
func (m *monitor) probe(ctx context.Context, n sut.Node) error {
	kv, release := m.source.probeClient(n)
	defer release()
	v, err := kv.Get(ctx, probeKey)
	if err != nil {
		return m.ignoreFollowerRefusal(err)
	}
	m.mu.Lock()
	if v.Present {
		m.passedProbe[n.ID] = true
	}
	ready := m.passedProbe[n.ID]
	m.mu.Unlock()
	if ready {
		return nil
	}
	if err := kv.Put(ctx, probeKey, "1"); err != nil {
		return err
	}
	return errors.New("it does not return the probe value yet")
}

// ignoreFollowerRefusal returns nil if err is the refusal that a healthy follower sends: only the
// leader serves clients, and some node has passed the probe. Otherwise it returns err.
func (m *monitor) ignoreFollowerRefusal(err error) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, inPreparation := errors.AsType[preparationError](err)
	_, unreachable := errors.AsType[*net.OpError](err)
	_, responded := errors.AsType[responseError](err)
	hasOtherCause := sut.IsOwn(err) || unreachable || inPreparation
	refused := (sut.Definite(err) || responded) && !hasOtherCause
	if refused && m.spec.Serves == sysfile.OnlyLeader && len(m.passedProbe) > 0 {
		return nil
	}
	return err
}

func accessOf(writable bool) string {
	if writable {
		return topology.ReadWrite
	}
	return topology.ReadOnly
}
