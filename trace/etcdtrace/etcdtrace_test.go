package etcdtrace

import (
	"io"
	"log"
	"testing"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/raftcheck/raftcheck/trace/internal/eventtest"
)

// store is n1, with the library itself. The tests play n2 and n3.
type store struct {
	eventtest.Output
	t       *testing.T
	storage *raft.MemoryStorage
	node    *raft.RawNode
	tracer  *Tracer
}

func (s *store) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func snapshot(index, term uint64) raftpb.Snapshot {
	return raftpb.Snapshot{Metadata: raftpb.SnapshotMetadata{Index: index, Term: term,
		ConfState: raftpb.ConfState{Voters: []uint64{1, 2, 3}}}}
}

// start starts a store in term 1, with a log up to index 1.
func start(t *testing.T) *store {
	s := &store{t: t, storage: raft.NewMemoryStorage()}
	s.must(s.storage.ApplySnapshot(snapshot(1, 1)))
	s.must(s.storage.SetHardState(raftpb.HardState{Term: 1, Vote: 3, Commit: 1}))
	cfg := &raft.Config{ID: 1, Storage: s.storage, ElectionTick: 10, HeartbeatTick: 1,
		MaxInflightMsgs: 8, MaxSizePerMsg: 1 << 20,
		Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}}
	var err error
	s.tracer, err = New(s, cfg, Options{Voters: []uint64{1, 2, 3}})
	s.must(err)
	s.node, err = raft.NewRawNode(cfg)
	s.must(err)
	s.Expect(t, "start n1 n2 n3 1 t1", "become_follower t1", "saved_vote n3 t1")
	return s
}

// step passes messages to the library, and then handles a single Ready.
func (s *store) step(messages ...raftpb.Message) {
	for _, m := range messages {
		m.To = 1
		s.tracer.Received(&m)
		s.must(s.node.Step(m))
	}
	rd := s.node.Ready()
	s.tracer.Ready(rd)
	if !raft.IsEmptySnap(rd.Snapshot) {
		s.must(s.storage.ApplySnapshot(rd.Snapshot))
	}
	s.must(s.storage.Append(rd.Entries))
	s.tracer.Saved(rd)
	s.tracer.Sending(rd)
	s.node.Advance(rd)
}

func (s *store) lead() {
	s.must(s.node.Campaign())
	s.step()
	s.Expect(s.t, "become_candidate t2", "vote_granted n1 t2", "saved_vote n1 t2",
		"send vote n2 t2", "send vote n3 t2")
	s.step(raftpb.Message{Type: raftpb.MsgVoteResp, From: 3, Term: 2, Reject: true},
		raftpb.Message{Type: raftpb.MsgVoteResp, From: 2, Term: 2})
	s.Expect(s.t, "recv vote_resp n2 t2", "become_leader 1 t2", "append 2..2 t2", "saved 2 t2")
}

// entries returns a leader's request to append entries of the given terms after index 1.
func entries(from, term uint64, terms ...uint64) raftpb.Message {
	m := raftpb.Message{Type: raftpb.MsgApp, From: from, Term: term, Index: 1, LogTerm: 1}
	for i, t := range terms {
		m.Entries = append(m.Entries, raftpb.Entry{Index: uint64(i + 2), Term: t})
	}
	return m
}

func TestLeaderCommitsAndApplies(t *testing.T) {
	s := start(t)
	s.lead()
	s.step(raftpb.Message{Type: raftpb.MsgAppResp, From: 2, Term: 2, Index: 2})
	s.tracer.Applied(2, 2, "abc")
	s.Expect(t, "recv append_resp n2 2 t2", "commit 2 t2", "apply 2 t2 abc")
}

func TestCommitAndEndOfLeadershipInOneReadyLeaveGap(t *testing.T) {
	s := start(t)
	s.lead()
	s.step(raftpb.Message{Type: raftpb.MsgAppResp, From: 2, Term: 2, Index: 2},
		raftpb.Message{Type: raftpb.MsgHeartbeat, From: 3, Term: 3})
	s.Expect(t, "recv append_resp n2 2 t2", "gap", "become_follower t3", "commit 2 t2",
		"saved_vote t3")
}

func TestFollowerTruncatesAndInstallsSnapshot(t *testing.T) {
	s := start(t)
	s.step(entries(2, 2, 2, 2))
	s.Expect(t, "become_follower t2", "append 2..3 t2", "saved_vote t2", "saved 3 t2",
		"send append_resp n2 3 t2")
	s.step(entries(3, 3, 2, 3))
	s.Expect(t, "become_follower t3", "truncate 3", "saved 2 t2", "append 3..3 t3", "saved_vote t3",
		"saved 3 t3", "send append_resp n3 3 t3")
	snap := snapshot(9, 3)
	s.step(raftpb.Message{Type: raftpb.MsgSnap, From: 3, Term: 3, Snapshot: &snap})
	s.Expect(t, "snapshot installed 9 t3", "commit 9 t3", "saved 9 t3", "send append_resp n3 9 t3")
}

func TestAcknowledgementOfEntriesThatNoReadyShowsIsLeftOut(t *testing.T) {
	s := start(t)
	s.step(entries(2, 3, 3, 3), entries(3, 4, 2))
	s.Expect(t, "become_follower t4", "append 2..2 t2", "saved_vote t4", "saved 2 t2",
		"send append_resp n3 2 t4")
}

func TestVoteAndTruncationInOneReadyLeaveGap(t *testing.T) {
	s := start(t)
	s.step(entries(2, 3, 3))
	s.Take()
	s.step(entries(3, 4, 2),
		raftpb.Message{Type: raftpb.MsgVote, From: 3, Term: 5, Index: 2, LogTerm: 2})
	s.Expect(t, "recv vote n3 t5", "gap", "become_follower t5", "vote_granted n3 t5", "truncate 2",
		"saved 1 t1", "append 2..2 t2", "saved_vote n3 t5", "saved 2 t2", "send vote_resp n3 t5")
}

func TestAsyncStorageWritesAreRefused(t *testing.T) {
	cfg := &raft.Config{Storage: raft.NewMemoryStorage(), AsyncStorageWrites: true}
	if _, err := New(io.Discard, cfg, Options{}); err == nil {
		t.Error("got no error")
	}
}

func TestFieldsOfBothVersions(t *testing.T) {
	n := 7
	p := &n
	if value[int](n) != 7 || value[int](p) != 7 || value[int]((*int)(nil)) != 0 {
		t.Error("value does not return 7, 7 and 0")
	}
	if pointer[int](&n) != p || pointer[int](&p) != p {
		t.Error("pointer does not return the address of the element")
	}
}
