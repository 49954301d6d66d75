package raft

import "math/rand/v2"

// Node is one member's consensus state. It is not safe for concurrent use: one goroutine owns it.
//
// The files are election.go (elections), replicate.go (the leader's side of replication), follow.go
// (the follower's side), commit.go (commitment), read.go (reads that bypass the log), change.go
// (membership), snapshot.go and transfer.go. log.go, config.go, progress.go and disk.go hold the
// state, and check.go checks its invariants.
type Node struct {
	id   ID
	opts Options
	rng  *rand.Rand
	now  Time // the latest time given by any input

	// Persistent state: on disk or being written.
	hard    HardState
	log     entryLog
	members membership
	snap    SnapshotMeta // our newest durable snapshot
	disk    disk

	commit  Index // the highest index known to be committed
	handed  Index // handed out in Output.Apply
	applied Index // what the driver says is applied

	role       Role
	leader     ID    // of this term, if known
	electionAt Time  // non-leaders: when to campaign unless a leader is heard from
	heardAt    Time  // when the leader of this term was last heard from
	leaderless int   // terms entered since a leader was last known
	verified   Index // the log is known to equal this term's leader's up to here

	preVote  uint64   // number of the latest pre-campaign; starts at random, like a read context
	votes    []ballot // the answers that a candidate has received
	selfVote Ticket   // a candidate's own vote counts once this is persisted

	installing  *SnapshotMeta // a leader's snapshot that the driver is fetching; nil if none
	installFrom ID

	lead  leadership
	reads readState
	out   pending
}

// leadership is the state that only a leader has. It is reset at each election and dropped when the
// leader steps down.
type leadership struct {
	peers       []*progress // the members that we replicate to, sorted by ID
	termStart   Index       // our term's no-op; commit may be stale until it commits (§5.4.2)
	heartbeatAt Time
	uncommitted int // size of the entries not yet committed
	transfer    transfer
	change      *change
	noLease     bool // a transfer target may be elected before the lease ends
}

// pending collects effects between two calls of Drain.
type pending struct {
	hard          bool
	reset         *SnapshotMeta
	restore       *SnapshotMeta
	install       *SnapshotMeta
	send          []Outgoing
	reads         []ReadDone
	events        []Event
	leaderChanged bool
}

// Step processes a message from another node.
func (n *Node) Step(now Time, m Message) {
	n.advance(now)
	if m.To != n.id || m.From == n.id || m.From == 0 {
		return
	}
	before := n.mark()
	if n.admit(&m) {
		n.dispatch(&m)
	}
	n.check(before)
}

// admit compares terms, the first step for any message (paper, §5.1), and reports whether to
// process m. A higher term makes us a follower in that term; a lower one is stale. Pre-votes and
// their grants carry a term that no node has entered yet.
func (n *Node) admit(m *Message) bool {
	switch {
	case m.Kind == MsgPreVote, m.Kind == MsgPreVoteResp && !m.Reject:
		return true
	case m.Term < n.hard.Term:
		n.answerStale(m)
		return false
	case m.Kind == MsgVote && !m.Force && n.hasLeader():
		// A removed or partitioned member must not depose a working leader (§4.2.3). This holds in our
		// own term too: another message may have raised it since the leader was heard, and the leader
		// relies on us to withhold our vote during its lease (§6.4.1).
		return false
	case m.Term == n.hard.Term:
		return true
	}
	leader := ID(0)
	if m.Kind == MsgAppend || m.Kind == MsgHeartbeat || m.Kind == MsgSnapshot {
		leader = m.From
	}
	n.becomeFollower(m.Term, leader)
	return true
}

// answerStale tells the sender of a stale request that its term is over. Without that, a leader
// whose followers have moved on to a higher term that has no leader would never find out.
func (n *Node) answerStale(m *Message) {
	switch m.Kind {
	case MsgAppend, MsgHeartbeat, MsgSnapshot:
		n.send(Message{Kind: MsgAppendResp, To: m.From, Reject: true}, n.afterHard())
	case MsgVote:
		n.send(Message{Kind: MsgVoteResp, To: m.From, Reject: true}, n.afterHard())
	}
}

func (n *Node) dispatch(m *Message) {
	n.readClock(m)
	switch m.Kind {
	case MsgPreVote:
		n.onPreVote(m)
	case MsgPreVoteResp:
		n.onPreVoteResp(m)
	case MsgVote:
		n.onVote(m)
	case MsgVoteResp:
		n.onVoteResp(m)
	case MsgAppend:
		n.onAppend(m)
	case MsgAppendResp, MsgSnapshotResp:
		n.onAppendResp(m)
	case MsgHeartbeat:
		n.onHeartbeat(m)
	case MsgHeartbeatResp:
		n.onHeartbeatResp(m)
	case MsgSnapshot:
		n.onSnapshot(m)
	case MsgTimeoutNow:
		n.onTimeoutNow(m)
	case MsgReadIndex:
		n.onReadIndex(m)
	case MsgReadIndexResp:
		n.onReadIndexResp(m)
	}
}

// Tick advances time. Call it when now >= [Node.Deadline]; more often does no harm.
func (n *Node) Tick(now Time) {
	n.advance(now)
	before := n.mark()
	n.expireReads()
	if n.role == Leader {
		n.tickLeader()
	} else if n.now >= n.electionAt {
		n.electionTimeout()
	}
	n.check(before)
}

// Deadline returns when Tick must be called next. It changes with every input.
func (n *Node) Deadline() Time {
	at := n.electionAt
	if n.role == Leader {
		at = n.lead.heartbeatAt
		if t := &n.lead.transfer; t.to != 0 {
			at = min(at, t.deadline)
		}
	}
	if len(n.reads.asked) > 0 {
		at = min(at, n.reads.asked[0].deadline)
	}
	return at
}

// advance updates the node's time, which never goes back, even if the driver's clock does.
func (n *Node) advance(now Time) { n.now = max(n.now, now) }

// Propose appends commands to the leader's log and returns the index of the first and the term of
// all. A command is decided when an entry is applied at its index: it took effect if that entry has
// this term, and never will otherwise. Errors: ErrNotLeader, ErrTransferring, ErrOverloaded; then
// nothing was appended.
func (n *Node) Propose(now Time, cmds [][]byte) (first Index, term Term, err error) {
	n.advance(now)
	if err := n.canPropose(); err != nil {
		return 0, 0, err
	}
	size := 0
	for _, c := range cmds {
		size += len(c) + 16
	}
	if n.lead.uncommitted > 0 && n.lead.uncommitted+size > n.opts.MaxUncommittedBytes {
		return 0, 0, ErrOverloaded
	}
	before := n.mark()
	first = n.log.last() + 1
	for _, c := range cmds {
		n.log.append(Entry{Index: n.log.last() + 1, Term: n.hard.Term, Kind: EntryCommand, Data: c})
	}
	n.lead.uncommitted += size
	n.appended(first)
	n.check(before)
	return first, n.hard.Term, nil
}

func (n *Node) canPropose() error {
	switch {
	case n.role != Leader:
		return ErrNotLeader
	case n.lead.transfer.to != 0:
		return ErrTransferring
	}
	return nil
}

// appendOwn appends an entry that the leader itself creates.
func (n *Node) appendOwn(kind EntryKind, data []byte) Index {
	e := Entry{Index: n.log.last() + 1, Term: n.hard.Term, Kind: kind, Data: data}
	n.log.append(e)
	n.lead.uncommitted += entrySize(&e)
	n.appended(e.Index)
	return e.Index
}

// appended emits a trace event for the entries from first on.
func (n *Node) appended(first Index) {
	n.event(Event{Kind: EventAppend, First: first, Index: n.log.last(), Term: n.log.lastTerm()})
}

// Persisted tells the node that every write up to t is on disk.
func (n *Node) Persisted(t Ticket) {
	before := n.mark()
	n.disk.done(t)
	if n.role == Candidate && n.selfVote != 0 && t >= n.selfVote {
		n.selfVote = 0
		n.countVote(n.id, true)
	}
	n.advanceCommit()
	n.check(before)
}

// Applied tells the node that the state machine has applied everything up to i.
func (n *Node) Applied(i Index) { n.applied = max(n.applied, min(i, n.commit)) }

// send queues a message of our term, to be sent once the write with ticket after is on disk.
func (n *Node) send(m Message, after Ticket) {
	m.From = n.id
	if m.Term == 0 {
		m.Term = n.hard.Term
	}
	if m.Kind == MsgHeartbeatResp || m.Kind == MsgAppendResp && !m.Reject {
		m.Clock = n.now
	}
	n.out.send = append(n.out.send, Outgoing{Message: m, After: after})
}

// after returns the ticket of the write that covers all of the node's current state, or 0 if that
// is already on disk.
func (n *Node) after() Ticket {
	switch {
	case n.unwritten():
		return n.disk.issued + 1
	case n.disk.issued > n.disk.persisted:
		return n.disk.issued
	}
	return 0
}

// afterHard returns the ticket of the write that covers term and vote. A message that depends only
// on them must not wait for entries.
func (n *Node) afterHard() Ticket {
	switch {
	case n.out.hard:
		return n.disk.issued + 1
	case n.disk.hard > n.disk.persisted:
		return n.disk.hard
	}
	return 0
}

func (n *Node) setHard(h HardState) {
	if h != n.hard {
		n.hard = h
		n.out.hard = true
	}
}

func (n *Node) event(e Event) { n.out.events = append(n.out.events, e) }

// Leader returns the leader of the current term as far as this node knows, or zero.
func (n *Node) Leader() ID { return n.leader }

// Term returns the current term.
func (n *Node) Term() Term { return n.hard.Term }

// Role returns the node's current role.
func (n *Node) Role() Role { return n.role }
