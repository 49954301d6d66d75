package raft

import (
	"math/rand/v2"
	"testing"
)

// leaseholder returns the leader of three nodes with lease reads. It has just sent a round of
// heartbeats, and n2 has acknowledged its log.
func leaseholder(t *testing.T) *testNode {
	t.Helper()
	a := newTestNode(t, 1, 2, 3)
	a.opts.LeaseReads, a.opts.MaxDriftPPM = true, 100_000
	a.elect()
	a.step(Message{Kind: MsgAppendResp, From: 2, Term: a.Term(), Index: a.Status().Last})
	a.now = a.Deadline()
	a.Tick(a.now)
	a.drainAll()
	return a
}

func (a *testNode) answerRound() {
	a.t.Helper()
	a.step(Message{Kind: MsgHeartbeatResp, From: 2, Term: a.Term(), Context: a.reads.round})
}

func TestLeaseCountsFromDepartureAndAllowsForDrift(t *testing.T) {
	a := leaseholder(t)
	sent := a.now
	if a.hasLease() {
		t.Error("a lease before anybody answered")
	}
	a.now += 40 * millisecond
	a.answerRound()
	// 300 ms · 0.9/1.1 = 245 ms from when the heartbeats were sent.
	for _, c := range []struct {
		after Time
		want  bool
	}{{41, true}, {244, true}, {247, false}, {290, false}} {
		a.Node.now = sent + c.after*millisecond
		if got := a.hasLease(); got != c.want {
			t.Errorf("%d ms after the heartbeats left: lease %t, want %t", c.after, got, c.want)
		}
	}
}

func TestLeaseAnswersAtOnce(t *testing.T) {
	a := leaseholder(t)
	a.answerRound()
	if err := a.Read(a.now, 42); err != nil {
		t.Fatal(err)
	}
	a.Drain(&a.out)
	if len(a.out.Reads) != 1 || a.out.Reads[0].ID != 42 || a.out.Reads[0].Err != nil {
		t.Errorf("reads %v, want 42 answered", a.out.Reads)
	}
}

// A target that was told to campaign may be elected although the others have just heard from a
// leader, even after the transfer was aborted.
func TestTransferEndsLeasesForTheTerm(t *testing.T) {
	a := leaseholder(t)
	a.answerRound()
	if err := a.Transfer(a.now, 2); err != nil {
		t.Fatal(err)
	}
	a.drainAll()
	if !a.hasSent(MsgTimeoutNow) || a.hasLease() {
		t.Fatalf("told %t, lease %t", a.hasSent(MsgTimeoutNow), a.hasLease())
	}
	a.lead.transfer = transfer{}
	a.now = a.Deadline()
	a.Tick(a.now)
	a.answerRound()
	if a.hasLease() {
		t.Error("the lease came back in the same term")
	}
}

// canVote asks for a vote in a higher term and reports whether it is granted.
func canVote(a *testNode) bool {
	a.step(Message{Kind: MsgVote, From: 3, Term: a.Term() + 5, Index: 99, LogTerm: a.Term() + 4})
	return a.hasSent(MsgVoteResp) && a.hard.Vote == 3
}

func TestPatienceOutlivesARestart(t *testing.T) {
	for lease, want := range map[bool]bool{true: false, false: true} {
		opts := Options{ID: 1, Rand: rand.New(rand.NewPCG(7, 7)), LeaseReads: lease}
		n, err := New(1e9, opts, Restored{
			HardState: HardState{Term: 3}, Snapshot: SnapshotMeta{Config: Config{Voters: []ID{1, 2, 3}}},
		})
		if err != nil {
			t.Fatal(err)
		}
		a := &testNode{Node: n, t: t, now: 1e9}
		a.drainAll()
		if got := canVote(a); got != want {
			t.Errorf("lease reads %t: votes right after a restart: %t, want %t", lease, got, want)
		}
		a.now += 300 * millisecond
		if !canVote(a) {
			t.Errorf("lease reads %t: does not vote an election timeout later", lease)
		}
	}
}

func TestPatienceOutlivesTheTerm(t *testing.T) {
	a := newTestNode(t, 1, 2, 3)
	a.step(Message{Kind: MsgHeartbeat, From: 2, Term: 3})
	a.step(Message{Kind: MsgVoteResp, From: 3, Term: 4, Reject: true}) // an old request's late answer
	if a.Term() != 4 || a.Leader() != 0 {
		t.Fatalf("term %d, leader %s", a.Term(), a.Leader())
	}
	if canVote(a) {
		t.Error("votes although it heard from a leader just now")
	}
}

// A node that was cut off has entered a higher term, and refuses a pre-vote in it. That raises the
// term of a member that has just renewed the leader's lease.
func TestPatienceHoldsInItsOwnTerm(t *testing.T) {
	a := newTestNode(t, 1, 2, 3)
	a.step(Message{Kind: MsgHeartbeat, From: 2, Term: 3})
	a.step(Message{Kind: MsgPreVoteResp, From: 3, Term: 4, Reject: true})
	if a.Term() != 4 {
		t.Fatalf("term %d after a refusal of term 4", a.Term())
	}
	ask := Message{Kind: MsgVote, From: 3, Term: 4, Index: 99, LogTerm: 3}
	if a.step(ask); a.hard.Vote != 0 {
		t.Errorf("votes for %s, although it has just heard from n2", a.hard.Vote)
	}
	a.now += 300 * millisecond
	if a.step(ask); a.hard.Vote != 3 {
		t.Error("does not vote an election timeout later")
	}
}
