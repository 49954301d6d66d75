package raft

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// These are regression tests for bugs that the simulator found in this core. The simulator hits
// each one rarely; these tests reproduce them every time.

// A log that ends before the snapshot is discarded by the first write. That write must not change
// if another snapshot is taken before it is performed.
func TestResetIsNotAliased(t *testing.T) {
	snap := SnapshotMeta{Index: 5, Term: 3, Config: Config{Voters: []ID{1, 2, 3}}}
	for name, log := range map[string][]Entry{"no log": nil, "a shorter log": entries(1, 1, 1)} {
		n, err := New(0, testOptions(), Restored{
			HardState: HardState{Term: 3}, Snapshot: snap, Entries: log,
		})
		if err != nil {
			t.Fatal(err)
		}
		var first, later Output
		n.Drain(&first)
		n.Step(1, Message{
			Kind: MsgAppend, From: 2, To: 1, Term: 3, Index: 5, LogTerm: 3,
			Entries: entries(6, 3, 3), Commit: 7,
		})
		n.Drain(&later)
		meta, ok := n.MetaAt(7)
		if !ok {
			t.Fatal("nothing to take a snapshot of")
		}
		n.Snapshotted(meta)
		if first.Reset == nil || first.Reset.Index != 5 {
			t.Errorf("%s: the write in progress now says %+v, want the snapshot of 5", name, first.Reset)
		}
	}
}

// While a follower is being probed, a late or duplicate acknowledgement carries no news. If it
// ended the probe, each one would send a whole window, and the responses would send even more.
func TestDoubledAckDoesNotEndAProbe(t *testing.T) {
	a := newTestNode(t, 1, 2, 3)
	a.opts.MaxBatchBytes = 1
	a.elect()
	ack := Message{Kind: MsgAppendResp, From: 2, Term: a.Term(), Index: a.Status().Last}
	a.step(ack)
	if _, _, err := a.Propose(a.now, [][]byte{{1}, {2}, {3}, {4}}); err != nil {
		t.Fatal(err)
	}
	a.drainAll()
	a.step(Message{
		Kind: MsgAppendResp, From: 2, Term: a.Term(), Reject: true, Refused: 2, Index: 1, LogTerm: 1,
	})
	if p := a.peer(2); p.state != stateProbe {
		t.Fatalf("n2 is in state %s after a refusal", progressNames[p.state])
	}
	for range 3 {
		if a.step(ack); a.hasSent(MsgAppend) || a.peer(2).state != stateProbe {
			t.Fatalf("a doubled acknowledgement sent %v", a.sent)
		}
	}
	ack.Index++
	if a.step(ack); a.peer(2).state != stateReplicate {
		t.Error("the answer to the probe did not end it")
	}
}

// A voter that is removed by an entry which is not committed yet may have the longest log: then no
// other node could be elected. Once the entry is committed, the voter stops campaigning.
func TestRemovedVoterStandsUntilItsRemovalIsCommitted(t *testing.T) {
	was := Config{Voters: []ID{1, 2}}
	joint := Config{Voters: []ID{2}, Old: []ID{1, 2}}
	log := entries(1, 1, 2, 2)
	log[1].Kind, log[1].Data = EntryConfig, joint.Encode()
	log[2].Kind, log[2].Data = EntryConfig, Config{Voters: []ID{2}}.Encode()
	for applied, want := range map[Index]Role{0: PreCandidate, 2: PreCandidate, 3: Follower} {
		n, err := New(0, Options{ID: 1, Rand: rand.New(rand.NewPCG(1, 1))}, Restored{
			HardState: HardState{Term: 2}, Snapshot: SnapshotMeta{Config: was}, Entries: log,
			Applied: applied,
		})
		if err != nil {
			t.Fatal(err)
		}
		n.Tick(n.Deadline())
		if n.Role() != want {
			t.Errorf("committed up to %d: %s after its timeout, want %s", applied, n.Role(), want)
		}
	}
}

// Probing a new member begins at an entry that exists. Beyond the end there would be nothing to
// send, and the member would learn nothing until the next proposal.
func TestNewcomerIsProbedAtOnce(t *testing.T) {
	a := newTestNode(t, 1, 2)
	a.elect()
	a.step(Message{Kind: MsgAppendResp, From: 2, Term: a.Term(), Index: a.Status().Last})
	if err := a.ChangeTo(a.now, Config{Voters: []ID{1, 2, 3}}); err != nil {
		t.Fatal(err)
	}
	a.sent = a.sent[:0]
	a.drainAll()
	for _, m := range a.sent {
		if m.To == 3 && m.Kind == MsgAppend {
			return
		}
	}
	t.Errorf("nothing was sent to n3, only %v", a.sent)
}

// write commits the given number of entries, with n2's acknowledgement.
func (a *testNode) write(entries int) {
	a.t.Helper()
	if _, _, err := a.Propose(a.now, make([][]byte, entries)); err != nil {
		a.t.Fatal(err)
	}
	a.drainAll()
	a.step(Message{Kind: MsgAppendResp, From: 2, Term: a.Term(), Index: a.Status().Last})
}

// snapshot takes a snapshot at the commit index.
func (a *testNode) snapshot() {
	a.t.Helper()
	meta, ok := a.MetaAt(a.Status().Commit)
	if !ok || !a.Snapshotted(meta) {
		a.t.Fatal("no snapshot")
	}
}

// beat advances time by one heartbeat, which the followers in alive answer. It returns the snapshot
// that is announced to n3, if any.
func (a *testNode) beat(alive ...ID) *SnapshotMeta {
	a.t.Helper()
	a.now = a.Deadline()
	a.Tick(a.now)
	a.sent = a.sent[:0]
	a.drainAll()
	k := slices.IndexFunc(a.sent, func(m Message) bool { return m.Kind == MsgSnapshot && m.To == 3 })
	var announced *SnapshotMeta
	if k >= 0 {
		announced = a.sent[k].Snapshot
	}
	for _, id := range alive {
		a.step(Message{Kind: MsgHeartbeatResp, From: id, Term: a.Term()})
	}
	return announced
}

// A follower that fetches a snapshot needs the entries after it next. If the leader dropped them,
// or offered its newest snapshot instead, a follower that fetches more slowly than the leader takes
// snapshots would fetch one after the other forever. No entries are kept for a follower that does
// not answer.
func TestLogIsKeptDuringSnapshotFetch(t *testing.T) {
	for name, alive := range map[string][]ID{"alive": {2, 3}, "dead": {2}} {
		a := newTestNode(t, 1, 2, 3)
		a.opts.KeepTail = 1
		a.elect()
		a.write(10)
		a.snapshot()
		first := a.beat(alive...)
		if first == nil || first.Index != 11 {
			t.Fatalf("%s: n3 is sent %+v, want the snapshot of 11", name, first)
		}
		for range 20 { // a second
			a.write(10)
			a.snapshot()
			if again := a.beat(alive...); len(alive) == 2 && again != nil && again.Index != 11 {
				t.Fatalf("%s: n3 is sent the snapshot of %d while it fetches that of 11", name, again.Index)
			}
		}
		a.step(Message{Kind: MsgSnapshotResp, From: 3, Term: a.Term(), Index: 11})
		if got, want := a.hasSent(MsgAppend), len(alive) == 2; got != want {
			t.Errorf("%s: goes on with the log: %t, want %t", name, got, want)
		}
	}
}

// If the sender is gone, a snapshot fetch may still be pending long after the log has caught up
// with it. By then the node may be the only one that can lead.
func TestNodeCanLeadWhileFetchingSnapshot(t *testing.T) {
	a := newTestNode(t, 1, 2, 3)
	meta := SnapshotMeta{Index: 2, Term: 1, Config: Config{Voters: []ID{1, 2, 3}}}
	a.step(Message{Kind: MsgSnapshot, From: 2, Term: 1, Snapshot: &meta})
	a.step(Message{Kind: MsgAppend, From: 3, Term: 2, Entries: entries(1, 1, 1, 2), Commit: 1})
	a.elect()
	a.Installed(meta, true)
	a.drainAll()
	if st := a.Status(); st.Role != Leader || st.Last != 4 || st.Commit != 1 {
		t.Errorf("after the snapshot: %s, log to %d, commit %d; want a leader that commits by itself",
			st.Role, st.Last, st.Commit)
	}
}

// A new leader may announce the very snapshot that the node is fetching from the old one, which may
// never answer again.
func TestSnapshotIsFetchedFromTheNewLeader(t *testing.T) {
	a := newTestNode(t, 1, 2, 3)
	meta := SnapshotMeta{Index: 9, Term: 1, Config: Config{Voters: []ID{1, 2, 3}}}
	for _, c := range []struct {
		leader ID
		want   bool
	}{{2, true}, {2, false}, {3, true}} {
		a.Step(a.now, Message{
			Kind: MsgSnapshot, From: c.leader, To: 1, Term: Term(c.leader), Snapshot: &meta,
		})
		a.Drain(&a.out)
		if got := a.out.Install != nil && a.out.InstallFrom == c.leader; got != c.want {
			t.Errorf("%s announces it: fetch from there: %t, want %t", c.leader, got, c.want)
		}
		a.out.Install = nil
	}
}
