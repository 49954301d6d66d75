package raft

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"
)

// testNode is a single node with a disk that writes at once. Tests inspect its effects.
type testNode struct {
	*Node
	t    *testing.T
	now  Time
	sent []Message
	out  Output
}

func newTestNode(t *testing.T, voters ...ID) *testNode {
	t.Helper()
	n, err := New(0, Options{ID: 1, Rand: rand.New(rand.NewPCG(7, 7))},
		Restored{Snapshot: SnapshotMeta{Config: Config{Voters: voters}}})
	if err != nil {
		t.Fatal(err)
	}
	a := &testNode{Node: n, t: t}
	a.drainAll()
	return a
}

// drainAll carries out all effects; messages are kept in sent.
func (a *testNode) drainAll() {
	for a.Drain(&a.out) {
		for _, m := range a.out.Send {
			a.sent = append(a.sent, m.Message)
		}
		if a.out.Ticket != 0 {
			a.Persisted(a.out.Ticket)
		}
	}
}

func (a *testNode) step(m Message) {
	a.t.Helper()
	a.sent = a.sent[:0]
	m.To = 1
	a.Step(a.now, m)
	a.drainAll()
}

// elect makes the node leader of the next term, with the vote of n2.
func (a *testNode) elect() {
	a.t.Helper()
	a.now = a.Deadline()
	a.Tick(a.now)
	a.drainAll()
	a.step(Message{Kind: MsgPreVoteResp, From: 2, Term: a.Term() + 1, Context: a.preVote})
	a.step(Message{Kind: MsgVoteResp, From: 2, Term: a.Term()})
	if a.Role() != Leader {
		a.t.Fatalf("%s after n2's vote", a.Role())
	}
}

func (a *testNode) hasSent(kind MessageKind) bool {
	return slices.ContainsFunc(a.sent, func(m Message) bool { return m.Kind == kind })
}

func TestElectionTimeoutsDiffer(t *testing.T) {
	seen := map[Time]bool{}
	for seed := range uint64(50) {
		n, err := New(0, Options{ID: 1, Rand: rand.New(rand.NewPCG(seed, 1))}, Restored{})
		if err != nil {
			t.Fatal(err)
		}
		at := n.Deadline()
		if at < 300*millisecond || at >= 600*millisecond {
			t.Errorf("timeout %d outside one to two election timeouts", at)
		}
		seen[at] = true
	}
	if len(seen) < 45 {
		t.Errorf("only %d different timeouts of 50: candidates would split the vote", len(seen))
	}
}

// Elections without a winner make the timeout grow. The timeout of a node that is merely
// partitioned, and so wins no pre-vote, does not grow. It returns to normal once there is a leader
// again.
func TestFailedElectionsBackOff(t *testing.T) {
	a := newTestNode(t, 1, 2, 3)
	longest := func(step func()) (most Time) {
		for range 50 {
			a.now = a.Deadline()
			a.Tick(a.now)
			a.drainAll()
			step()
			most = max(most, a.Deadline()-a.now)
		}
		return most
	}
	cutOff := func() {}
	if d := longest(cutOff); d >= 600*millisecond {
		t.Errorf("cut off it waits for up to %d ms", d/millisecond)
	}
	votesGetLost := func() {
		a.step(Message{Kind: MsgPreVoteResp, From: 2, Term: a.Term() + 1, Context: a.preVote})
	}
	if d := longest(votesGetLost); d < 1500*millisecond || d >= 2700*millisecond {
		t.Errorf("after 50 terms without a leader it waits for up to %d ms", d/millisecond)
	}
	leaderSpeaks := func() { a.step(Message{Kind: MsgHeartbeat, From: 2, Term: a.Term()}) }
	if d := longest(leaderSpeaks); d >= 600*millisecond {
		t.Errorf("with a leader it waits for up to %d ms", d/millisecond)
	}
}

func TestLeaderWithoutQuorumStepsDown(t *testing.T) {
	a := newTestNode(t, 1, 2, 3)
	a.elect()
	for end := a.now + 700*millisecond; a.now < end; a.now = a.Deadline() {
		a.Tick(a.now)
		a.drainAll()
	}
	if a.Role() == Leader {
		t.Error("leads on although nobody answers")
	}
}

// A pre-vote that is granted when the node follows a leader, or leads, is ignored.
func TestLatePreVotesAreVoid(t *testing.T) {
	a := newTestNode(t, 1, 2, 3)
	a.now = a.Deadline()
	a.Tick(a.now)
	a.drainAll()
	a.step(Message{Kind: MsgHeartbeat, From: 2, Term: 1})
	for _, from := range []ID{2, 3} {
		a.step(Message{Kind: MsgPreVoteResp, From: from, Term: 2, Context: a.preVote})
	}
	if a.Role() != Follower || a.Term() != 1 {
		t.Errorf("%s of term %d after late pre-votes, want follower of term 1", a.Role(), a.Term())
	}
}

// Between two pre-campaigns of one term a leader may have been elected in it.
func TestPreVotesOfAnEarlierCampaignAreVoid(t *testing.T) {
	a := newTestNode(t, 1, 2, 3)
	campaign := func() (question uint64) {
		t.Helper()
		for a.Role() != PreCandidate {
			a.now = a.Deadline()
			a.Tick(a.now)
		}
		a.drainAll()
		return a.preVote
	}
	earlier := campaign()
	a.step(Message{Kind: MsgHeartbeat, From: 2, Term: 1})
	now := campaign()
	a.step(Message{Kind: MsgPreVoteResp, From: 3, Term: 2, Context: earlier})
	if a.Role() != PreCandidate || a.Term() != 1 {
		t.Errorf("%s of term %d after an earlier grant, want pre-candidate of term 1", a.Role(), a.Term())
	}
	a.step(Message{Kind: MsgPreVoteResp, From: 3, Term: 2, Context: now})
	if a.Role() != Candidate {
		t.Errorf("%s after a grant, want candidate", a.Role())
	}
}

// TimeoutNow is valid only in its own term, and only on a node that has the leader's last entry.
func TestLateTimeoutNowIsIgnored(t *testing.T) {
	a := newTestNode(t, 1, 2, 3)
	a.step(Message{Kind: MsgHeartbeat, From: 2, Term: 3})
	for name, m := range map[string]Message{
		"an older term":      {Kind: MsgTimeoutNow, From: 2, Term: 2},
		"an entry it lacks":  {Kind: MsgTimeoutNow, From: 2, Term: 3, Index: 1, LogTerm: 1},
		"a differing entry":  {Kind: MsgTimeoutNow, From: 2, Term: 3, Index: 0, LogTerm: 2},
		"another's election": {Kind: MsgVoteResp, From: 2, Term: 3},
	} {
		a.step(m)
		if a.Role() != Follower || a.Term() != 3 {
			t.Fatalf("%s: %s of term %d", name, a.Role(), a.Term())
		}
	}
	a.step(Message{Kind: MsgTimeoutNow, From: 2, Term: 3})
	if a.Role() != Candidate || !a.hasSent(MsgVote) {
		t.Errorf("%s after a valid order, want candidate", a.Role())
	}
}

// A leader appends no commands during a transfer, so a later entry shows that it has given up.
func TestTimeoutNowBeforeLaterEntriesIsIgnored(t *testing.T) {
	a := newTestNode(t, 1, 2, 3)
	a.step(Message{Kind: MsgAppend, From: 2, Term: 3, Entries: []Entry{
		{Index: 1, Term: 3, Kind: EntryNoop}, {Index: 2, Term: 3, Kind: EntryCommand}}})
	if a.step(Message{Kind: MsgTimeoutNow, From: 2, Term: 3, Index: 1, LogTerm: 3}); a.Term() != 3 {
		t.Errorf("%s of term %d", a.Role(), a.Term())
	}
}

// The target obeys only while the transfer lasts, even if it hears nothing else from the leader,
// as after a pause. The two clocks have nothing in common.
func TestTimeoutNowExpiresWithTheTransfer(t *testing.T) {
	for delay, want := range map[Time]Role{299 * millisecond: Candidate, 301 * millisecond: Follower} {
		leader, target := newTestNode(t, 1, 2, 3), newTestNode(t, 1, 2, 3)
		target.now = 3600_000 * millisecond
		deliver := func(from, to *testNode, kind MessageKind) { // each is n2 for the other
			i := slices.IndexFunc(from.sent, func(m Message) bool { return m.Kind == kind && m.To == 2 })
			if i < 0 {
				t.Fatalf("no %s was sent", kind)
			}
			m := from.sent[i]
			m.From = 2
			to.step(m)
		}
		leader.elect()
		deliver(leader, target, MsgAppend)
		deliver(target, leader, MsgAppendResp)
		leader.now, target.now = leader.now+20*millisecond, target.now+20*millisecond
		if err := leader.Transfer(leader.now, 2); err != nil {
			t.Fatal(err)
		}
		leader.drainAll()
		target.now += delay
		if deliver(leader, target, MsgTimeoutNow); target.Role() != want {
			t.Errorf("after %d ms: got %s, want %s", delay/millisecond, target.Role(), want)
		}
	}
}

func TestRefusalsAppendNothing(t *testing.T) {
	a := newTestNode(t, 1, 2, 3)
	refused := func(name string, want error) {
		t.Helper()
		before := a.Status().Last
		_, _, err := a.Propose(a.now, [][]byte{make([]byte, 64)})
		if !errors.Is(err, want) || err != nil && a.Status().Last != before {
			t.Errorf("%s: %v and %d new entries, want %v", name, err, a.Status().Last-before, want)
		}
	}
	refused("a follower", ErrNotLeader)
	a.elect()
	a.opts.MaxUncommittedBytes = 100
	refused("a full leader", nil)
	refused("a full leader", ErrOverloaded)
	a.step(Message{Kind: MsgAppendResp, From: 2, Term: a.Term(), Index: a.Status().Last})
	refused("after a commit", nil)
}

// A leader must not transfer leadership to a dead node, even if that node has the longest log.
func TestTransferTargetIsAlive(t *testing.T) {
	a := newTestNode(t, 1, 2, 3)
	a.elect()
	for _, id := range []ID{2, 3} {
		a.step(Message{Kind: MsgAppendResp, From: id, Term: a.Term(), Index: a.Status().Last})
	}
	for range 10 {
		a.beat(3)
	}
	if err := a.Transfer(a.now, 0); err != nil || a.Status().Transfer != 3 {
		t.Errorf("transfer to %s, %v; only n3 answers", a.Status().Transfer, err)
	}
}

func TestTransferFencesProposals(t *testing.T) {
	a := newTestNode(t, 1, 2, 3)
	a.elect()
	for to, want := range map[ID]error{1: ErrNotVoter, 9: ErrNotVoter} {
		if err := a.Transfer(a.now, to); !errors.Is(err, want) {
			t.Errorf("transfer to %s: %v, want %v", to, err, want)
		}
	}
	if err := a.Transfer(a.now, 2); err != nil {
		t.Fatal(err)
	}
	if _, _, err := a.Propose(a.now, [][]byte{nil}); !errors.Is(err, ErrTransferring) {
		t.Errorf("proposal during a transfer: %v", err)
	}
	if err := a.ChangeTo(a.now, Config{Voters: []ID{1}}); !errors.Is(err, ErrTransferring) {
		t.Errorf("change during a transfer: %v", err)
	}
}

func TestChangeRefusesBadTargets(t *testing.T) {
	a := newTestNode(t, 1, 2, 3)
	ok := Config{Voters: []ID{1, 2}}
	if err := a.ChangeTo(a.now, ok); !errors.Is(err, ErrNotLeader) {
		t.Errorf("change on a follower: %v", err)
	}
	a.elect()
	if err := a.ChangeTo(a.now, ok); !errors.Is(err, ErrConfigBusy) {
		t.Errorf("change before the first commit of the term: %v", err)
	}
	a.step(Message{Kind: MsgAppendResp, From: 2, Term: a.Term(), Index: a.Status().Last})
	for _, bad := range []Config{
		{}, {Learners: []ID{1}}, {Voters: []ID{1}, Old: []ID{2}},
		{Voters: []ID{1, 2}, Learners: []ID{2}}, {Voters: []ID{0, 1}},
	} {
		if err := a.ChangeTo(a.now, bad); !errors.Is(err, ErrBadConfig) {
			t.Errorf("change to %s: %v", bad, err)
		}
	}
	if err := a.ChangeTo(a.now, ok); err != nil {
		t.Errorf("change to %s: %v", ok, err)
	}
	a.drainAll()
	if err := a.ChangeTo(a.now, ok); !errors.Is(err, ErrConfigBusy) {
		t.Errorf("a second change before the first is done: %v", err)
	}
}

// A newcomer's backlog goes out batch by batch, each after the answer to the one before; a voter's
// goes out at once.
func TestNewcomersGetOneBatchAtATime(t *testing.T) {
	a := newTestNode(t, 1, 2, 3)
	a.opts.MaxBatchBytes = 1 // an entry each
	a.elect()
	if _, _, err := a.Propose(a.now, [][]byte{{1}, {2}, {3}, {4}, {5}, {6}}); err != nil {
		t.Fatal(err)
	}
	a.drainAll()
	a.step(Message{Kind: MsgAppendResp, From: 2, Term: a.Term(), Index: 1})
	if n := len(a.sent); n != 6 {
		t.Errorf("%d batches to a voter, want all 6", n)
	}
	a.step(Message{Kind: MsgAppendResp, From: 2, Term: a.Term(), Index: 7})
	if err := a.ChangeTo(a.now, Config{Voters: []ID{1, 2, 3}, Learners: []ID{4}}); err != nil {
		t.Fatal(err)
	}
	a.drainAll()
	a.step(Message{Kind: MsgAppendResp, From: 4, Term: a.Term(), Reject: true, Refused: 7})
	for i := Index(1); i < 8; i++ {
		a.step(Message{Kind: MsgAppendResp, From: 4, Term: a.Term(), Index: i})
		if n := len(a.sent); n != 1 {
			t.Errorf("%d batches to a newcomer that has %d, want 1", n, i)
		}
	}
}

// Responses to a follower's requests from before a restart must not match its new requests.
func TestReadContextsDifferAcrossRestarts(t *testing.T) {
	contexts := map[uint64]bool{}
	for life := range uint64(20) {
		n, err := New(0, Options{ID: 1, Rand: rand.New(rand.NewPCG(life, 9))}, Restored{})
		if err != nil {
			t.Fatal(err)
		}
		n.Step(1, Message{Kind: MsgHeartbeat, From: 2, To: 1, Term: 1})
		if err := n.Read(1, 5); err != nil {
			t.Fatal(err)
		}
		var out Output
		n.Drain(&out)
		for _, m := range out.Send {
			if m.Kind == MsgReadIndex {
				contexts[m.Context] = true
			}
		}
	}
	if len(contexts) != 20 {
		t.Errorf("%d different contexts in 20 lives", len(contexts))
	}
}

// A delayed response to an older round says nothing about the newest one: its sender may have
// elected another leader since.
func TestLateAnswersConfirmNoNewerRound(t *testing.T) {
	a := newTestNode(t, 1, 2, 3)
	a.elect()
	a.step(Message{Kind: MsgAppendResp, From: 2, Term: a.Term(), Index: a.Status().Last})
	ask := func(id uint64) {
		if err := a.Read(a.now, id); err != nil {
			t.Fatal(err)
		}
		a.drainAll()
	}
	answered := func(from ID, round uint64) bool {
		a.Step(a.now, Message{
			Kind: MsgHeartbeatResp, From: from, To: 1, Term: a.Term(), Context: round,
		})
		a.Drain(&a.out)
		return len(a.out.Reads) > 0
	}
	ask(1)
	old := a.reads.round
	if !answered(2, old) {
		t.Fatal("a quorum confirmed the first read, but it was not answered")
	}
	ask(2)
	if answered(3, old) {
		t.Error("an answer to the first round confirmed the second")
	}
	if !answered(3, a.reads.round) {
		t.Error("a quorum confirmed the second read, but it was not answered")
	}
}

// Learners hear heartbeats and answer them, but their responses confirm no read.
func TestLearnersConfirmNothing(t *testing.T) {
	a := newTestNode(t, 1, 2, 3)
	a.elect()
	last := a.Status().Last
	a.step(Message{Kind: MsgAppendResp, From: 2, Term: a.Term(), Index: last})
	target := Config{Voters: []ID{1, 2, 3}, Learners: []ID{4, 5, 6}}
	if err := a.ChangeTo(a.now, target); err != nil {
		t.Fatal(err)
	}
	a.drainAll()
	a.step(Message{Kind: MsgAppendResp, From: 2, Term: a.Term(), Index: last + 1})
	if err := a.Read(a.now, 77); err != nil {
		t.Fatal(err)
	}
	a.drainAll()
	answered := false
	for _, from := range []ID{4, 5, 6, 2} {
		if answered {
			t.Fatalf("the read was answered before a second voter confirmed it")
		}
		a.Step(a.now, Message{
			Kind: MsgHeartbeatResp, From: from, To: 1, Term: a.Term(), Context: a.reads.round,
		})
		a.Drain(&a.out)
		answered = len(a.out.Reads) > 0
	}
	if !answered {
		t.Error("the read was not answered although two voters confirmed it")
	}
}

// A follower neither crashes on a malformed Append nor accepts it.
func TestMalformedAppendsAreDropped(t *testing.T) {
	a := newTestNode(t, 1, 2, 3)
	a.step(Message{Kind: MsgAppend, From: 2, Term: 5, Entries: entries(1, 5, 5)})
	for name, es := range map[string][]Entry{
		"a gap before them":      entries(4, 5),
		"a gap among them":       append(entries(3, 5), entries(5, 5)...),
		"terms that go down":     entries(3, 5, 4),
		"terms of the future":    entries(3, 6),
		"the same index again":   append(entries(3, 5), entries(3, 5)...),
		"an index before theirs": entries(2, 5),
	} {
		a.step(Message{Kind: MsgAppend, From: 2, Term: 5, Index: 2, LogTerm: 5, Entries: es})
		if last := a.Status().Last; last != 2 || len(a.sent) > 0 {
			t.Errorf("%s: log to %d, said %v", name, last, a.sent)
		}
	}
}
