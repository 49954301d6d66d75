package raft

import "slices"

// readState holds the reads in progress (thesis, §6.4). Those that wait together share a round.
//
//	Read ─► waiting ─flush─► heartbeats with the round's number ─quorum answers─► Output.Reads
//
// The index of a round is fixed before its heartbeats are sent. If a quorum answers afterwards, we
// were still the leader when it was fixed, so nothing newer was committed. Round numbers only
// increase and are never reused, so a response to an old round confirms no newer one.
//
// While a round is under way, further reads wait for the next one, so many clients cost no more
// messages than one. If its messages are lost, the next heartbeats begin another.
type readState struct {
	waiting []waitingRead
	round   uint64 // the newest; keeps increasing across terms
	rounds  []readRound
	sentAt  [16]roundTime // when recent rounds' first heartbeats were sent, by round modulo 16

	// On a follower: the requests sent to the leader, oldest first.
	context uint64 // the newest; starts at random, as responses from before a restart may arrive
	asked   []askedRead
}

// waitingRead is one local read, or one message from a follower.
type waitingRead struct {
	from ID     // 0: local
	id   uint64 // the read's, or the follower's context
}

type readRound struct {
	round uint64
	index Index
	reads []waitingRead
}

type roundTime struct {
	round uint64
	at    Time
}

type askedRead struct {
	context  uint64
	ids      []uint64
	at       Time
	deadline Time
}

// Read asks for a linearizable read. Output.Reads answers with the id and the index that must be
// applied before the read is served. Works on followers too. Error: ErrNotLeader (no leader known).
func (n *Node) Read(now Time, id uint64) error {
	n.advance(now)
	if n.leader == 0 {
		return ErrNotLeader
	}
	n.reads.waiting = append(n.reads.waiting, waitingRead{id: id})
	return nil
}

// flushReads starts a round for the waiting reads, or asks the leader for one, unless the previous
// round is still in progress.
func (n *Node) flushReads() {
	r := &n.reads
	if len(r.waiting) == 0 {
		return
	}
	if n.role != Leader {
		n.askLeader()
		return
	}
	if len(r.rounds) > 0 || !n.beginRound() {
		return
	}
	config, _ := n.members.latest()
	for _, p := range n.lead.peers {
		if config.IsVoter(p.id) {
			n.sendHeartbeat(p)
		}
	}
}

// beginRound groups the waiting reads into a round, which the next heartbeats carry. It returns
// false if no heartbeats are needed. A new leader must first commit an entry of its own term: until
// then its commit index may be stale.
func (n *Node) beginRound() bool {
	r := &n.reads
	if len(r.waiting) == 0 || n.commit < n.lead.termStart {
		return false
	}
	n.nextRound()
	r.rounds = append(r.rounds, readRound{r.round, n.commit, r.waiting})
	r.waiting = nil
	if n.hasLease() {
		n.answerRounds(r.round)
		return false
	}
	n.confirmReads() // a leader without followers has no one to wait for
	return true
}

// confirmReads answers the rounds that a quorum has confirmed. An answer to a later round
// confirms the earlier ones.
func (n *Node) confirmReads() {
	r := &n.reads
	if len(r.rounds) == 0 {
		return
	}
	config, _ := n.members.latest()
	confirmed := config.Quorum(func(id ID) uint64 {
		if id == n.id {
			return r.round
		}
		if p := n.peer(id); p != nil {
			return p.readAck
		}
		return 0
	})
	n.answerRounds(confirmed)
}

// answerRounds answers all rounds up to the one that is confirmed.
func (n *Node) answerRounds(confirmed uint64) {
	r := &n.reads
	k := 0
	for k < len(r.rounds) && r.rounds[k].round <= confirmed {
		n.answerRound(&r.rounds[k])
		k++
	}
	r.rounds = slices.Delete(r.rounds, 0, k)
}

func (n *Node) answerRound(r *readRound) {
	for _, w := range r.reads {
		if w.from == 0 {
			n.out.reads = append(n.out.reads, ReadDone{ID: w.id, Index: r.index})
		} else {
			n.send(Message{Kind: MsgReadIndexResp, To: w.from, Index: r.index, Context: w.id}, 0)
		}
	}
}

// askLeader sends a follower's waiting reads to the leader as one request, unless it was asked less
// than a heartbeat ago and has not answered yet.
func (n *Node) askLeader() {
	r := &n.reads
	if k := len(r.asked); k > 0 && n.now < r.asked[k-1].at+n.opts.Heartbeat {
		return
	}
	r.context++
	a := askedRead{context: r.context, at: n.now, deadline: n.now + n.opts.ElectionTimeout}
	for _, w := range r.waiting {
		a.ids = append(a.ids, w.id)
	}
	r.waiting = r.waiting[:0]
	r.asked = append(r.asked, a)
	n.send(Message{Kind: MsgReadIndex, To: n.leader, Context: a.context}, 0)
}

func (n *Node) onReadIndex(m *Message) {
	if n.role == Leader {
		n.reads.waiting = append(n.reads.waiting, waitingRead{from: m.From, id: m.Context})
	}
}

// onReadIndexResp answers a follower's own reads. The index is committed, so we may commit up to it
// as far as our log is known to match the leader's.
func (n *Node) onReadIndexResp(m *Message) {
	for i, a := range n.reads.asked {
		if a.context != m.Context || m.From != n.leader {
			continue
		}
		n.reads.asked = slices.Delete(n.reads.asked, i, i+1)
		for _, id := range a.ids {
			n.out.reads = append(n.out.reads, ReadDone{ID: id, Index: m.Index})
		}
		n.commitTo(min(m.Index, n.verified))
		return
	}
}

// expireReads aborts requests that the leader did not answer in time.
func (n *Node) expireReads() {
	for len(n.reads.asked) > 0 && n.now >= n.reads.asked[0].deadline {
		n.abort(n.reads.asked[0].ids)
		n.reads.asked = slices.Delete(n.reads.asked, 0, 1)
	}
}

// abortReads answers every read in progress with ErrReadAborted.
func (n *Node) abortReads() {
	r := &n.reads
	n.abortWaiting(r.waiting)
	for i := range r.rounds {
		n.abortWaiting(r.rounds[i].reads)
	}
	for _, a := range r.asked {
		n.abort(a.ids)
	}
	r.waiting, r.rounds, r.asked = r.waiting[:0], nil, nil
}

func (n *Node) abortWaiting(reads []waitingRead) {
	for _, w := range reads {
		if w.from == 0 {
			n.abort([]uint64{w.id})
		}
	}
}

func (n *Node) abort(ids []uint64) {
	for _, id := range ids {
		n.out.reads = append(n.out.reads, ReadDone{ID: id, Err: ErrReadAborted})
	}
}
