package hashitrace

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/raftcheck/raftcheck/trace/internal/eventtest"
)

// store is n1, with the library itself. The tests play n2 through peer.
type store struct {
	eventtest.Output
	tracer *Tracer
	node   *raft.Raft
	peer   *raft.InmemTransport
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// start starts a store in term 1, with a log up to index 1.
func start(t *testing.T, timeout time.Duration, voters ...raft.ServerID) *store {
	s := &store{}
	cfg := raft.DefaultConfig()
	cfg.LocalID, cfg.LogOutput = "n1", io.Discard
	cfg.HeartbeatTimeout, cfg.ElectionTimeout, cfg.LeaderLeaseTimeout = timeout, time.Hour, timeout
	logs, snapshots := raft.NewInmemStore(), raft.NewInmemSnapshotStore()
	_, own := raft.NewInmemTransport("at-n1")
	_, s.peer = raft.NewInmemTransportWithTimeout("at-n2", time.Hour)
	s.peer.Connect("at-n1", own)
	must(t, raft.BootstrapCluster(cfg, logs, logs, snapshots, own, members(voters...)))
	var err error
	s.tracer, err = New(s, cfg, logs, logs, snapshots, own)
	must(t, err)
	s.Expect(t, "start 1 t1", "become_follower t1")
	s.node, err = raft.NewRaft(cfg, machine{}, s.tracer.Logs(), s.tracer.Stable(), snapshots,
		s.tracer.Transport())
	must(t, err)
	t.Cleanup(func() { must(t, s.node.Shutdown().Error()) })
	return s
}

func members(voters ...raft.ServerID) (c raft.Configuration) {
	for _, id := range voters {
		c.Servers = append(c.Servers, raft.Server{ID: id, Address: raft.ServerAddress("at-" + id)})
	}
	return c
}

// machine has no state, and takes no snapshots.
type machine struct{ raft.FSM }

func (machine) Restore(io.ReadCloser) error { return nil }

func header() raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: 3, ID: []byte("n2"), Addr: []byte("at-n2")}
}

// append sends entries of the given terms after index 1.
func (s *store) append(t *testing.T, term uint64, terms ...uint64) {
	req := &raft.AppendEntriesRequest{RPCHeader: header(), Term: term, PrevLogEntry: 1, PrevLogTerm: 1}
	for i, term := range terms {
		req.Entries = append(req.Entries, &raft.Log{Index: uint64(i + 2), Term: term, Type: raft.LogNoop})
	}
	must(t, s.peer.AppendEntries("n1", "at-n1", req, &raft.AppendEntriesResponse{}))
}

func TestLeader(t *testing.T) {
	s := start(t, 5*time.Millisecond, "n1")
	<-s.node.LeaderCh()
	must(t, s.node.Barrier(0).Error())
	s.tracer.Applied(3, 2, "abc")
	s.Expect(t, "vote_granted n1 t2", "saved_vote n1 t2", "become_leader 1 t2", "append 2..2 t2",
		"saved 2 t2", "append 3..3 t2", "saved 3 t2", "apply 3 t2 abc")
}

func TestFollowerVotesAppendsAndTruncates(t *testing.T) {
	s := start(t, time.Hour, "n1", "n2")
	for _, last := range []uint64{0, 1} { // the first request is refused
		req := &raft.RequestVoteRequest{RPCHeader: header(), Term: 2, LastLogIndex: last, LastLogTerm: 1}
		must(t, s.peer.RequestVote("n1", "at-n1", req, &raft.RequestVoteResponse{}))
	}
	s.Expect(t, "vote_granted n2 t2", "saved_vote n2 t2", "send vote_resp n2 t2")
	s.append(t, 2, 2, 2)
	s.Expect(t, "become_follower t2", "append 2..3 t2", "saved 3 t2", "send append_resp n2 3 t2")
	s.append(t, 3, 2, 3)
	s.Expect(t, "become_follower t3", "truncate 3", "saved 2 t2", "append 3..3 t3", "saved 3 t3",
		"send append_resp n2 3 t3")
	s.append(t, 2, 2, 2) // refused
	s.Expect(t)
}

func TestCompactionDuringRequestIsNoTruncation(t *testing.T) {
	s := start(t, time.Hour, "n1", "n2")
	s.append(t, 2, 2, 2)
	s.Take()
	s.tracer.handling(&raft.AppendEntriesRequest{Term: 2, Entries: []*raft.Log{{Index: 2, Term: 2}}})
	must(t, s.tracer.Logs().DeleteRange(2, 3))
	s.Expect(t)
}

func TestSnapshotFromLeaderLeavesGaps(t *testing.T) {
	s := start(t, time.Hour, "n1", "n2")
	req := &raft.InstallSnapshotRequest{RPCHeader: header(), SnapshotVersion: 1, Term: 2,
		LastLogIndex: 9, LastLogTerm: 2, Configuration: raft.EncodeConfiguration(members("n1", "n2"))}
	must(t, s.peer.InstallSnapshot("n1", "at-n1", req, &raft.InstallSnapshotResponse{},
		strings.NewReader("")))
	s.tracer.Applied(10, 2, "")
	s.Expect(t, "gap", "become_follower t2", "gap", "apply 10 t2")
}

// monotonic is a log store that allows no holes.
type monotonic struct{ raft.LogStore }

func (monotonic) IsMonotonic() bool { return true }

func TestWrappersKeepOptionalAbilities(t *testing.T) {
	for _, want := range []bool{false, true} {
		memory := raft.NewInmemStore()
		_, inner := raft.NewInmemTransport("")
		logs, transport := raft.LogStore(memory), raft.Transport(struct{ raft.Transport }{inner})
		if want {
			logs, transport = monotonic{memory}, inner
		}
		tracer, err := New(io.Discard, raft.DefaultConfig(), logs, memory,
			raft.NewInmemSnapshotStore(), transport)
		must(t, err)
		_, preVote := tracer.Transport().(raft.WithPreVote)
		if got := tracer.Logs().(raft.MonotonicLogStore).IsMonotonic(); got != want || preVote != want {
			t.Errorf("got monotonic %v and pre-vote %v, want %v", got, preVote, want)
		}
		must(t, tracer.Transport().(raft.WithClose).Close())
	}
}
