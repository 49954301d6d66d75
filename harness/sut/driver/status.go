package driver

import (
	"cmp"
	"context"
	"errors"
	"net"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/system/topology"
)

// Status implements [sut.System]. If voters have no status, a node that serves is ready once it
// returns a probe value that was written before. Any other node without a status is ready once its
// port is open.
func (s *System) Status(ctx context.Context, n sut.Node) (sut.Status, error) {
	// If only a load balancer is reachable, its status stands in for the status of every node.
	if a := s.spec.Attach; a.hidesNodes() {
		n = sut.Node{ID: a.balancerID()}
	}
	var st sut.Status
	var request string
	ctx = withLastRequest(ctx, &request)
	self := s.nodeDataOf(n).Node
	kind := s.spec.kindOf(self)
	err := s.initialise(ctx, n)
	switch {
	case err != nil:
	case s.spec.statusFromProgram(kind):
		st, err = s.statusClient(n).status(ctx)
	case kind.Status != nil:
		st, err = s.requestStatus(ctx, n, kind.Status)
	case s.spec.queriesAccess(kind): // withAccess queries the node below
	case !s.spec.checksOnlyPort(kind):
		err = s.probe(ctx, n)
	default:
		err = checkPort(ctx, self, s.spec.portOf(self))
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
	if !kind.votes() {
		// A gateway may pass on the status of a voter, so drop the role, the term and the indexes.
		return sut.Status{ID: n.ID, Version: st.Version, Access: st.Access}, nil
	}
	if s.spec.roleFromAccess(kind) && !s.spec.leaderless() {
		st.Role = topology.RoleByAccess(st.Access)
	}
	return s.completeStatus(st, kind.Status), nil
}

// requestStatus sends a status request to n.
func (s *System) requestStatus(
	ctx context.Context, n sut.Node, spec *statusSpec,
) (sut.Status, error) {
	if spec.protocol() == (sqlProtocol{}) {
		c := s.db.statusRequests.take(n, func() *requestConn { return s.requestConn(n) })
		defer s.db.statusRequests.put(n, c)
		return c.status(ctx, spec)
	}
	c := s.requestConn(n)
	defer c.Close()
	return c.status(ctx, spec)
}

// hasStatus reports whether the nodes of a kind report their status.
func (s *spec) hasStatus(k kindSpec) bool {
	return k.Status != nil || s.statusFromProgram(k) || s.queriesAccess(k)
}

// checksOnlyPort reports whether a node of the kind counts as ready as soon as its port is open,
// because it gets neither a status request nor a [System.probe].
func (s *spec) checksOnlyPort(k kindSpec) bool {
	// The first kind votes. A probe is needed only if the voters report no status.
	return !s.hasStatus(k) && (!k.serves() || s.hasStatus(s.allKinds()[0]))
}

// checkPort returns an error if n does not accept a connection on port. Port 0 is not checked.
func checkPort(ctx context.Context, n node, port uint16) error {
	if port == 0 {
		return nil
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", n.hostPort(port))
	if err != nil {
		return err
	}
	return conn.Close()
}

// completeStatus derives the role, leader and term that a status lacks. If a follower cannot name
// its leader, it is assumed to follow the node that last reported being the leader. The caller
// holds s.mu.
func (s *System) completeStatus(st sut.Status, from *statusSpec) sut.Status {
	st.Role = strings.ToLower(st.Role)
	if from.reportsOnlyRole() {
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
	case st.Role == topology.Follower && st.Leader == "" && s.spec.followersReportOnlyRole(from),
		st.Role != topology.Candidate && from.reportsOnlyRole():
		st.Leader, st.Term = s.lastLeader.Leader, cmp.Or(st.Term, s.lastLeader.Term)
	}
	return st
}

// reportsOnlyRole reports whether the status request gives the role of a node, but not the leader.
func (s *statusSpec) reportsOnlyRole() bool {
	return s != nil && s.Leader.Template == nil && s.Role.Template != nil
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
	if !refused || s.spec.Serves != onlyLeader || len(s.passedProbe) == 0 {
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
