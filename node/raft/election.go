package raft

// ballot is one member's answer to a candidate.
type ballot struct {
	id      ID
	granted bool
}

// resetElectionTimer picks a random timeout of at least Options.ElectionTimeout. Picking a new one
// each time keeps candidates from splitting the vote forever (paper, §5.2).
//
// The first election after a leader fails starts within two timeouts. Each term without a leader
// doubles the range, up to a factor of eight: on a machine with a starved CPU or disk, votes take
// longer than that, and candidates would keep interrupting each other. Terms are counted, not
// pre-votes, so a node that is merely partitioned enters no term and is as quick as ever when it
// reconnects.
func (n *Node) resetElectionTimer() {
	spread := n.opts.ElectionTimeout << min(n.leaderless, 3)
	n.electionAt = n.now + n.opts.ElectionTimeout + Time(n.rng.Int64N(int64(spread)))
}

// hasLeader reports whether a leader was heard from so recently that no election should succeed.
// Lease reads rely on it, so it must depend only on time: not on the term, which a stray message
// may raise, nor on a restart.
func (n *Node) hasLeader() bool {
	return n.role == Leader || n.now-n.heardAt < n.opts.ElectionTimeout
}

// enterTerm begins a term whose leader is not yet known.
func (n *Node) enterTerm(term Term, vote ID) {
	n.setHard(HardState{Term: term, Vote: vote})
	n.verified = 0
	n.leaderless++
}

// becomeFollower enters a term as follower. The vote is cleared only when the term changes:
// clearing it in the same term would allow a second vote.
func (n *Node) becomeFollower(term Term, leader ID) {
	changed := n.role != Follower || term != n.hard.Term || leader != n.leader
	if term != n.hard.Term {
		n.enterTerm(term, 0)
	}
	if n.role != Follower {
		n.resetElectionTimer()
	}
	if !changed {
		return
	}
	n.leaveRole()
	n.role, n.leader = Follower, leader
	n.event(Event{Kind: EventFollower, Term: term, Peer: leader})
}

// leaveRole drops the state of the current role and term. It aborts reads in progress, which can no
// longer be answered.
func (n *Node) leaveRole() {
	n.abortReads()
	n.lead = leadership{}
	n.votes, n.selfVote = n.votes[:0], 0
	n.out.leaderChanged = true
}

// electionTimeout starts an election when no leader was heard from in time.
func (n *Node) electionTimeout() {
	n.resetElectionTimer()
	if !n.mayLead() {
		return
	}
	if n.opts.NoPreVote {
		n.campaign(false)
	} else {
		n.preCampaign()
	}
}

// mayLead reports whether this node may stand for election. A node that is not a voter in the
// newest configuration still may, until it knows that the configuration is committed: its log may
// be the longest, and then no other node could win (thesis, §4.2.2).
func (n *Node) mayLead() bool {
	for k := len(n.members.history) - 1; k >= 0; k-- {
		if n.members.history[k].config.IsVoter(n.id) {
			return true
		}
		if n.members.history[k].index <= n.commit {
			break
		}
	}
	return false
}

// preCampaign asks whether an election could be won, without entering a new term: a node that
// was cut off must not disturb the others when it comes back (thesis, §9.6).
func (n *Node) preCampaign() {
	n.leaveRole()
	n.role, n.leader = PreCandidate, 0
	n.event(Event{Kind: EventPreCandidate, Term: n.hard.Term})
	n.preVote++
	n.askForVotes(Message{Kind: MsgPreVote, Term: n.hard.Term + 1, Context: n.preVote}, 0)
	n.countVote(n.id, true)
}

// campaign starts an election. The request is sent once the new term, our vote for ourselves and
// the log that it advertises are on disk; a crash could otherwise make us vote again in the term,
// or campaign in it with a shorter log. Our own vote counts from the same moment.
func (n *Node) campaign(forced bool) {
	n.leaveRole()
	n.role, n.leader = Candidate, 0
	n.enterTerm(n.hard.Term+1, n.id)
	n.resetElectionTimer()
	e := Event{Kind: EventCandidate, Term: n.hard.Term, Index: n.log.last()}
	if forced {
		e.Detail = "transfer"
	}
	n.event(e)
	n.event(Event{Kind: EventVote, Term: n.hard.Term, Peer: n.id})
	n.selfVote = n.after()
	n.askForVotes(Message{Kind: MsgVote, Force: forced}, n.selfVote)
}

func (n *Node) askForVotes(m Message, after Ticket) {
	m.Index, m.LogTerm = n.log.last(), n.log.lastTerm()
	config, _ := n.members.latest()
	for _, id := range config.Members() {
		if id != n.id && config.IsVoter(id) {
			m.To = id
			n.send(m, after)
		}
	}
}

// onPreVote answers whether we would vote for the sender. Nothing is promised or remembered.
func (n *Node) onPreVote(m *Message) {
	grant := m.Term > n.hard.Term && !n.hasLeader() && n.log.upToDate(m.Index, m.LogTerm)
	resp := Message{Kind: MsgPreVoteResp, To: m.From, Reject: !grant, Context: m.Context}
	if grant {
		resp.Term = m.Term
	}
	n.send(resp, 0)
}

// onPreVoteResp counts a response to the latest pre-vote request only. A leader may have been
// elected since an earlier request of the same term, and a late grant must not depose it.
func (n *Node) onPreVoteResp(m *Message) {
	if n.role != PreCandidate || m.Context != n.preVote || !m.Reject && m.Term != n.hard.Term+1 {
		return
	}
	n.countVote(m.From, !m.Reject)
}

// onVote grants the vote if we have not voted for another node in this term and the sender's log is
// at least as up to date as ours (paper, §5.4.1). A node votes even if it is not in its own latest
// configuration, because that may be out of date (thesis, §4.2.2).
func (n *Node) onVote(m *Message) {
	free := n.hard.Vote == 0 || n.hard.Vote == m.From
	if !free || !n.log.upToDate(m.Index, m.LogTerm) {
		n.send(Message{Kind: MsgVoteResp, To: m.From, Reject: true}, n.afterHard())
		return
	}
	if n.role == PreCandidate {
		n.becomeFollower(n.hard.Term, 0)
	}
	n.setHard(HardState{Term: n.hard.Term, Vote: m.From})
	n.resetElectionTimer()
	n.event(Event{Kind: EventVote, Term: n.hard.Term, Peer: m.From})
	n.send(Message{Kind: MsgVoteResp, To: m.From}, n.after())
}

func (n *Node) onVoteResp(m *Message) {
	if n.role == Candidate {
		n.countVote(m.From, !m.Reject)
	}
}

// countVote records one member's answer, once, and acts when the outcome is certain.
func (n *Node) countVote(id ID, granted bool) {
	for _, b := range n.votes {
		if b.id == id {
			return
		}
	}
	n.votes = append(n.votes, ballot{id, granted})
	switch {
	case n.tally(func(b ballot) bool { return b.granted }):
		if n.role == PreCandidate {
			n.campaign(false)
		} else {
			n.becomeLeader()
		}
	case !n.tally(func(b ballot) bool { return b.granted || b.id == 0 }):
		n.becomeFollower(n.hard.Term, 0)
	}
}

// tally reports whether the members whose ballots satisfy counts form a quorum. For a member that
// has not answered yet, counts receives the zero ballot.
func (n *Node) tally(counts func(ballot) bool) bool {
	config, _ := n.members.latest()
	return config.Quorum(func(id ID) uint64 {
		answer := ballot{}
		for _, b := range n.votes {
			if b.id == id {
				answer = b
			}
		}
		if counts(answer) {
			return 1
		}
		return 0
	}) > 0
}

// becomeLeader makes this node the leader of its term. Its first entry is a no-op: a leader knows
// what is committed only after it commits an entry of its own term (thesis, §6.4).
func (n *Node) becomeLeader() {
	n.leaveRole()
	n.role, n.leader, n.leaderless = Leader, n.id, 0
	n.event(Event{Kind: EventLeader, Term: n.hard.Term, Index: n.log.last()})
	for i := n.commit + 1; i <= n.log.last(); i++ {
		n.lead.uncommitted += entrySize(&n.log.entries[i-n.log.base-1])
	}
	n.lead.heartbeatAt = n.now + n.opts.Heartbeat
	n.lead.termStart = n.appendOwn(EntryNoop, nil)
	n.trackPeers()
}

// quorumSeen returns when a quorum, including this node, was last heard from.
func (n *Node) quorumSeen() Time {
	config, _ := n.members.latest()
	return Time(config.Quorum(func(id ID) uint64 {
		if id == n.id {
			return uint64(n.now)
		}
		if p := n.peer(id); p != nil {
			return uint64(p.lastSeen)
		}
		return 0
	}))
}

// tickLeader sends heartbeats, and steps down when no quorum was heard from for an election
// timeout: the others may already have another leader, and our clients should look for it (§6.2).
func (n *Node) tickLeader() {
	if t := &n.lead.transfer; t.to != 0 && n.now >= t.deadline {
		n.event(Event{Kind: EventTransfer, Term: n.hard.Term, Peer: t.to, Detail: "abort"})
		*t = transfer{}
	}
	if n.now < n.lead.heartbeatAt {
		return
	}
	n.lead.heartbeatAt = n.now + n.opts.Heartbeat
	if !n.opts.NoCheckQuorum && n.now-n.quorumSeen() > n.opts.ElectionTimeout {
		n.becomeFollower(n.hard.Term, 0)
		return
	}
	if !n.beginRound() && n.opts.LeaseReads {
		n.nextRound()
	}
	for _, p := range n.lead.peers {
		n.sendHeartbeat(p)
		n.checkStalled(p)
	}
}
