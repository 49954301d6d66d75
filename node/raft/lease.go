package raft

// A lease is the time during which a leader may answer reads without contacting other members
// (thesis, §6.4.1). A member that receives a heartbeat grants no vote for an election timeout. So
// once a quorum has answered a round of heartbeats, no other node can be elected for an election
// timeout after the round was sent. That timeout runs on the fastest member's clock, and ours may
// be slower:
//
//	       sent          a quorum heard            earliest election
//	leader  │─────────────────│──────────────┄┄┄┄┄┄┄┄┄┄│
//	        │◄──── lease = timeout · (1−ρ)/(1+ρ) ────►│
//
// A leadership transfer ends leases for the rest of the term. A member that restarts withholds its
// vote for an election timeout, because it cannot know what it heard before.

// nextRound starts a new round of heartbeats and records when it is sent.
func (n *Node) nextRound() {
	r := &n.reads
	r.round++
	r.sentAt[r.round%uint64(len(r.sentAt))] = roundTime{r.round, n.now}
}

// renewLease records when the newest round that p has answered was sent.
func (n *Node) renewLease(p *progress) {
	if sent := &n.reads.sentAt[p.readAck%uint64(len(n.reads.sentAt))]; sent.round == p.readAck {
		p.leaseAt = sent.at
	}
}

// hasLease reports whether no other node can be leader at this moment.
func (n *Node) hasLease() bool {
	if !n.opts.LeaseReads || n.lead.noLease {
		return false
	}
	config, _ := n.members.latest()
	from := Time(config.Quorum(func(id ID) uint64 {
		if id == n.id {
			return uint64(n.now)
		}
		if p := n.peer(id); p != nil {
			return uint64(p.leaseAt)
		}
		return 0
	}))
	drift := Time(n.opts.MaxDriftPPM)
	return from > 0 && n.now-from < n.opts.ElectionTimeout/(1e6+drift)*(1e6-drift)
}
