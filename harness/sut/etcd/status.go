package etcd

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/netip"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/web"
	"github.com/raftcheck/raftcheck/internal/system/topology"
)

type answerHeader struct {
	MemberID number `json:"member_id"`
	Revision number `json:"revision"`
}

type statusAnswer struct {
	Header       answerHeader `json:"header"`
	Leader       number       `json:"leader"`
	RaftIndex    number       `json:"raftIndex"`
	RaftTerm     number       `json:"raftTerm"`
	AppliedIndex number       `json:"raftAppliedIndex"`
	Learner      bool         `json:"isLearner"`
	Version      string       `json:"version"`
}

// Status implements [sut.System]. The digest is etcd's own hash of all keys and all their
// revisions, with the revision that it belongs to. etcd's own check also compares hashes at equal
// revisions, since the applied index of a node does not include the entries of a snapshot until the
// next entry is applied. The hash is requested only if the node has applied nothing since the last
// status, because etcd writes everything to disk before it computes the hash.
func (s *System) Status(ctx context.Context, n sut.Node) (sut.Status, error) {
	c := s.conn(n)
	defer c.Close()
	return s.status(ctx, n, c)
}

func (s *System) status(ctx context.Context, n sut.Node, c *Conn) (sut.Status, error) {
	var a statusAnswer
	if err := c.call(ctx, "maintenance/status", object{}, &a); err != nil {
		return sut.Status{}, fmt.Errorf("status of %s: %w", n.ID, err)
	}
	st := sut.Status{
		ID: n.ID, Term: uint64(a.RaftTerm), Role: role(a),
		Commit: uint64(a.RaftIndex), Applied: uint64(a.AppliedIndex),
		Version: a.Version,
	}
	if topology.Leads(st.Role) && !s.leads(ctx, n.ID, c, a) {
		st.Role = "candidate"
	}
	var err error
	if st.Leader, err = s.nameOf(ctx, c, a.Leader); err != nil {
		return sut.Status{}, fmt.Errorf("list the members on %s: %w", n.ID, err)
	}
	if s.appliedNothing(n.ID, st.Applied) {
		st.Digest = digest(ctx, n, c)
	}
	return st, nil
}

func role(a statusAnswer) string {
	switch {
	case a.Learner:
		return "learner"
	case a.Leader == 0:
		return "candidate"
	case a.Leader == a.Header.MemberID:
		return "leader"
	}
	return "follower"
}

// leads reports whether the node that answered a, and claims to be the leader, leads in the term
// that it named. etcd reports the term of the last entry that it has applied, so a new leader may
// name an earlier term. To rule that out, the node must complete a linearizable read, for which a
// leader needs an applied entry of its own term, and report the same status again. One such check
// in each term is enough.
func (s *System) leads(ctx context.Context, n sut.NodeID, c *Conn, a statusAnswer) bool {
	s.mu.Lock()
	known := s.led[n] == a.RaftTerm
	s.mu.Unlock()
	if known {
		return true
	}
	if !c.leads(ctx, a) {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.led == nil {
		s.led = map[sut.NodeID]number{}
	}
	s.led[n] = a.RaftTerm
	return true
}

func (c *Conn) leads(ctx context.Context, a statusAnswer) bool {
	read := object{"key": text("\x00"), "count_only": true}
	var after statusAnswer
	return c.call(ctx, "kv/range", read, &struct{}{}) == nil &&
		c.call(ctx, "maintenance/status", object{}, &after) == nil &&
		after.Leader == a.Leader && after.RaftTerm == a.RaftTerm
}

// appliedNothing records the applied index of n, and reports whether it is unchanged since the last
// call.
func (s *System) appliedNothing(n sut.NodeID, applied uint64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.applied[n]
	if s.applied == nil {
		s.applied = map[sut.NodeID]uint64{}
	}
	s.applied[n] = applied
	return before == applied
}

// digest returns the hash of the node's keys with the state that it belongs to: a revision, and the
// revision up to which older revisions were compacted. It returns "" if there is no response.
func digest(ctx context.Context, n sut.Node, c *Conn) string {
	hash, err := hashKV(ctx, n, c)
	if err != nil || hash.Header.Revision == 0 {
		return ""
	}
	of := fmt.Sprintf("%08x at revision %d", hash.Hash, hash.Header.Revision)
	if up := hash.Compacted; up != "" && up != "0" && up != "-1" { // these mean no compaction
		of += " compacted up to " + up.String()
	}
	return of
}

type hashAnswer struct {
	Header    answerHeader `json:"header"`
	Hash      uint32       `json:"hash"`
	Compacted json.Number  `json:"compact_revision"`
}

// hashKV requests the hash. The gateway supports it since 3.6; before that, the hash is available
// only at the peer port.
func hashKV(ctx context.Context, n sut.Node, c *Conn) (hash hashAnswer, err error) {
	if c.call(ctx, "maintenance/hashkv", object{}, &hash) == nil {
		return hash, nil
	}
	peer := web.New(netip.AddrPortFrom(n.Addr, peerPort))
	defer peer.Close()
	status, body, err := peer.Do(ctx, web.Request{
		Method: http.MethodGet, Path: "/members/hashkv", Type: "application/json",
		Body: []byte(`{"revision":0}`),
	})
	if err != nil {
		return hash, err
	}
	if status != http.StatusOK {
		return hash, refused(status, body)
	}
	err = json.Unmarshal(body, &hash)
	return hash, err
}

// nameOf returns the name of a member by its id, or "" for id 0 and for a member that has not
// started yet.
func (s *System) nameOf(ctx context.Context, c *Conn, id number) (sut.NodeID, error) {
	if id == 0 {
		return "", nil
	}
	s.mu.Lock()
	name, known := s.names[id]
	s.mu.Unlock()
	if known {
		return name, nil
	}
	list, err := c.list(ctx)
	if err != nil {
		return "", err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.names == nil {
		s.names = map[number]sut.NodeID{}
	}
	for _, m := range list {
		if m.Name != "" {
			s.names[m.ID] = sut.NodeID(m.Name)
		}
	}
	return s.names[id], nil
}
