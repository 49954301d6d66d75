package etcd

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/netip"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/sut/web"
)

type responseHeader struct {
	MemberID number `json:"member_id"`
	Revision number `json:"revision"`
}

type statusResponse struct {
	Header       responseHeader `json:"header"`
	Leader       number         `json:"leader"`
	RaftIndex    number         `json:"raftIndex"`
	RaftTerm     number         `json:"raftTerm"`
	AppliedIndex number         `json:"raftAppliedIndex"`
	Learner      bool           `json:"isLearner"`
	Version      string         `json:"version"`
}

// Status implements [sut.System]. The digest is etcd's hash of all keys and their revisions,
// labelled with the revision at which it was computed. Like etcd's own check, raftcheck compares
// hashes at equal revisions, because after a snapshot the applied index lags until the next entry
// is applied.
//
// etcd writes everything to disk before it computes the hash, so the hash is requested only if the
// node has applied nothing since the previous status.
func (s *System) Status(ctx context.Context, n sut.Node) (sut.Status, error) {
	c := s.conn(n)
	defer c.Close()
	return s.status(ctx, n, c)
}

func (s *System) status(ctx context.Context, n sut.Node, c *Conn) (sut.Status, error) {
	var resp statusResponse
	if err := c.call(ctx, "maintenance/status", object{}, &resp); err != nil {
		return sut.Status{}, fmt.Errorf("status of %s: %w", n.ID, err)
	}
	st := sut.Status{
		ID: n.ID, Term: uint64(resp.RaftTerm), Role: role(resp),
		Commit: uint64(resp.RaftIndex), Applied: uint64(resp.AppliedIndex),
		Version: resp.Version,
	}
	if topology.Leads(st.Role) && !s.confirmLeader(ctx, n.ID, c, resp) {
		st.Role = "candidate"
	}
	var err error
	if st.Leader, err = s.nameOf(ctx, c, resp.Leader); err != nil {
		return sut.Status{}, fmt.Errorf("list the members on %s: %w", n.ID, err)
	}
	if s.appliedNothing(n.ID, st.Applied) {
		st.Digest = digest(ctx, n, c)
	}
	return st, nil
}

func role(resp statusResponse) string {
	switch {
	case resp.Learner:
		return "learner"
	case resp.Leader == 0:
		return "candidate"
	case resp.Leader == resp.Header.MemberID:
		return "leader"
	}
	return "follower"
}

// confirmLeader reports whether a node whose status claims leadership really leads in the term of
// that status. etcd reports the term of the last applied entry, so a new leader may report an
// earlier term. To rule that out, the node must complete a linearizable read, which requires an
// applied entry of its own term, and then report the same status again. One check in each term is
// enough.
func (s *System) confirmLeader(
	ctx context.Context, n sut.NodeID, c *Conn, resp statusResponse,
) bool {
	s.mu.Lock()
	known := s.confirmedTerm[n] == resp.RaftTerm
	s.mu.Unlock()
	if known {
		return true
	}
	if !c.confirmLeader(ctx, resp) {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.confirmedTerm == nil {
		s.confirmedTerm = map[sut.NodeID]number{}
	}
	s.confirmedTerm[n] = resp.RaftTerm
	return true
}

func (c *Conn) confirmLeader(ctx context.Context, resp statusResponse) bool {
	read := object{"key": toBase64("\x00"), "count_only": true}
	var after statusResponse
	return c.call(ctx, "kv/range", read, &struct{}{}) == nil &&
		c.call(ctx, "maintenance/status", object{}, &after) == nil &&
		after.Leader == resp.Leader && after.RaftTerm == resp.RaftTerm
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
	labelled := fmt.Sprintf("%08x at revision %d", hash.Hash, hash.Header.Revision)
	compacted := hash.Compacted
	if compacted != "" && compacted != "0" && compacted != "-1" { // these mean no compaction
		labelled += " compacted up to " + compacted.String()
	}
	return labelled
}

type hashResponse struct {
	Header    responseHeader `json:"header"`
	Hash      uint32         `json:"hash"`
	Compacted json.Number    `json:"compact_revision"`
}

// hashKV requests the hash. The gateway supports it since 3.6; before that, the hash is available
// only at the peer port.
func hashKV(ctx context.Context, n sut.Node, c *Conn) (hash hashResponse, err error) {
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
		return hash, responseError(status, body)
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
	list, err := c.listMembers(ctx)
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
