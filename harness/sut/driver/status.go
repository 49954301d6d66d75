package driver

import (
	"cmp"
	"context"
	"errors"
	"net"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/sysfile"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/tmpl"
	"github.com/raftcheck/raftcheck/internal/system/topology"
)

// Status implements [sut.System]. If voters have no status, a node that serves is ready once it
// returns a probe value that was written before. Any other node without a status is ready once its
// port is open.
func (s *System) Status(ctx context.Context, n sut.Node) (sut.Status, error) {
	// If only a load balancer is reachable, its status stands in for the status of every node.
	if a := s.spec.Attach; a.HidesNodes() {
		n = sut.Node{ID: a.BalancerID()}
	}
	var st sut.Status
	var request string
	ctx = withLastRequest(ctx, &request)
	self := s.nodeDataOf(n).Node
	kind := s.spec.KindOf(self)
	err := s.initialise(ctx, n)
	switch {
	case err != nil:
	case s.spec.StatusFromProgram(kind):
		st, err = s.statusClient(n).status(ctx)
	case kind.Status != nil:
		st, err = s.requestStatus(ctx, n, kind.Status)
	case s.spec.QueriesAccess(kind): // withAccess queries the node below
	case !s.spec.ChecksOnlyPort(kind):
		err = s.probe(ctx, n)
	default:
		err = checkPort(ctx, self, s.spec.PortOf(self))
	}
	if err == nil {
		st, err = s.withAccess(ctx, n, kind, st)
	}
	if err != nil {
		return sut.Status{}, s.statusError(n, kind, request, s.repairAfterError(ctx, n, err))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	st.ID, s.everReady[n.ID] = n.ID, true
	if !kind.IsVoter() {
		// A gateway may pass on the status of a voter, so drop the role, the term and the indexes.
		return sut.Status{ID: n.ID, Version: st.Version, Access: st.Access}, nil
	}
	if s.spec.RoleFromAccess(kind) && !s.spec.Leaderless() {
		st.Role = topology.RoleByAccess(st.Access)
	}
	return s.completeStatus(st, kind.Status), nil
}

// requestStatus sends a status request to n.
func (s *System) requestStatus(
	ctx context.Context, n sut.Node, spec *sysfile.StatusSpec,
) (sut.Status, error) {
	if spec.Protocol() == sysfile.SQL {
		c := s.db.statusRequests.take(n, func() *requestConn { return s.requestConn(n) })
		defer s.db.statusRequests.put(n, c)
		return c.status(ctx, spec)
	}
	c := s.requestConn(n)
	defer c.Close()
	return c.status(ctx, spec)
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

// completeStatus derives the role, leader and term that a status lacks. If a follower cannot name
// its leader, it is assumed to follow the node that last reported being the leader. The caller
// holds s.mu.
func (s *System) completeStatus(st sut.Status, from *sysfile.StatusSpec) sut.Status {
	st.Role = strings.ToLower(st.Role)
	if from.ReportsOnlyRole() {
		st.Role = cmp.Or(st.Role, topology.Follower)
	}
	st.Role = cmp.Or(st.Role, topology.RoleOf(st.ID, st.Leader))
	switch {
	case topology.Leads(st.Role):
		st.Leader = cmp.Or(st.Leader, st.ID)
		s.lastLeader = st
	case st.ID == s.lastLeader.ID:
		s.lastLeader = sut.Status{} // the leader has stepped down
	case st.Term != 0 && s.lastLeader.Term != 0 && st.Term != s.lastLeader.Term:
		// The leader of one term says nothing about the leader of another term.
	case st.Role == topology.Follower && st.Leader == "" && s.spec.FollowersReportOnlyRole(from),
		st.Role != topology.Candidate && from.ReportsOnlyRole():
		st.Leader, st.Term = s.lastLeader.Leader, cmp.Or(st.Term, s.lastLeader.Term)
	}
	return st
}

// probeKey is written once, before the clients start, if nodes do not report their status.
const probeKey = "raftcheck_ready"

// probe checks that n serves reads. Until n has returned probeKey once, probe writes the key and
// returns an error.
func (s *System) probe(ctx context.Context, n sut.Node) error {
	var kv sut.KV
	if s.spec.Program != nil {
		kv = s.programClient(s.statusClient(n))
	} else {
		kv = s.requestClient(n)
		defer kv.Close()
	}
	v, err := kv.Get(ctx, probeKey)
	if err != nil {
		return s.ignoreFollowerRefusal(err)
	}
	s.mu.Lock()
	if v.Present {
		s.passedProbe[n.ID] = true
	}
	ready := s.passedProbe[n.ID]
	s.mu.Unlock()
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
func (s *System) ignoreFollowerRefusal(err error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, noResponse := errors.AsType[preparationError](err)
	_, unreachable := errors.AsType[*net.OpError](err)
	_, responded := errors.AsType[responseError](err)
	refused := (sut.Definite(err) || responded) && !sut.IsOwn(err) && !unreachable && !noResponse
	if !refused || s.spec.Serves != sysfile.OnlyLeader || len(s.passedProbe) == 0 {
		return err
	}
	return nil
}

// statusClient returns the program that reports the status of n. The program keeps running between
// calls.
func (s *System) statusClient(n sut.Node) *programConn {
	fresh := s.newProgramConn(n)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.statusClients[n.ID] == nil {
		s.statusClients[n.ID] = fresh
	}
	return s.statusClients[n.ID]
}

// withAccess returns st, the status of n, with its Access if that can be known.
func (s *System) withAccess(
	ctx context.Context, n sut.Node, kind sysfile.KindSpec, st sut.Status,
) (sut.Status, error) {
	if s.spec.QueriesAccess(kind) {
		writable, err := s.writable(ctx, n)
		if err != nil {
			return st, err
		}
		st.Access = topology.ReadOnly
		if writable {
			st.Access = topology.ReadWrite
		}
	}
	if s.spec.IncludesPrimary(kind) && s.spec.ReportsLeader(kind) {
		st.Access = accessOf(cmp.Or(st.Role, topology.RoleOf(n.ID, st.Leader)))
	}
	return st, nil
}

func accessOf(role string) string {
	if topology.Leads(strings.ToLower(role)) {
		return topology.ReadWrite
	}
	return topology.ReadOnly
}
