package trace

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/class"
)

// checkVoteRefusals checks that a node votes for any candidate if it has not voted in the term,
// hears from no leader and has no newer log (paper, figure 2). Otherwise the cluster may never
// elect a leader. logs has the log of each candidate.
func checkVoteRefusals(set *Set, logs map[ballot]entryID) []Finding {
	var found findings
	set.visitByNode(func(node string) visitor {
		v := voter{logs: logs}
		// requestTerm holds the term of each peer's pending vote request. It is 0 if the response
		// cannot be checked: the node had a reason to refuse, or got several requests since its last
		// response, and responses do not name their request.
		requestTerm := map[string]uint64{}
		reported := false
		return func(_, n *nodeState, e *event) {
			v.update(e)
			switch e.Ev {
			case "start", evGap:
				clear(requestTerm)
			case "recv vote":
				if _, pending := requestTerm[e.Peer]; pending || !v.mustGrant(n, e) {
					requestTerm[e.Peer] = 0
				} else {
					requestTerm[e.Peer] = e.Term
				}
			case "send vote_resp":
				// The node may have granted another request in the meantime, so mustGrant is checked again.
				term := requestTerm[e.Peer]
				delete(requestTerm, e.Peer)
				if e.Detail != "" && term == e.Term && v.mustGrant(n, e) && !reported {
					c := logs[ballot{voter: e.Peer, term: e.Term}]
					found.addAt(e, node, class.VoteRefusedWithoutReason,
						"%s denied %s its vote in term %d, although it had not voted, had no active leader, "+
							"and the candidate's log was up to date.\n"+
							"%s", node, e.Peer, e.Term, describeLastEntries(n, e.Peer, c))
					reported = true // report it once
				}
			}
		}
	})
	return found
}

// voter tracks the state that determines whether a node must grant a vote.
type voter struct {
	logs      map[ballot]entryID // see [Set.candidateLogs]
	heardAt   time.Duration      // when it last heard from a leader
	votedTerm uint64             // the last term in which it voted
	// firstTerm is its first term after a start, or 0. It may have voted in that term before it was
	// killed.
	firstTerm       uint64
	electionTimeout time.Duration
}

func (v *voter) update(e *event) {
	switch e.Ev {
	case "start", evGap:
		v.electionTimeout, v.heardAt, v.firstTerm = e.Guarantees.electionTimeout, longAgo, 0
	case "recv heartbeat", "append", "commit":
		v.heardAt = e.Time
	case "vote_granted":
		v.votedTerm = e.Term
	case "become_follower", "become_precandidate", "become_candidate", "become_leader":
		if v.firstTerm == 0 {
			v.firstTerm = e.Term
		}
	}
}

// mustGrant reports whether the node has no reason to refuse a vote for e.Peer in e.Term.
func (v *voter) mustGrant(n *nodeState, e *event) bool {
	candidateLog, known := v.logs[ballot{voter: e.Peer, term: e.Term}]
	isUpToDate := known && n.log.known && !n.log.newerThan(candidateLog)
	hasNotVoted := v.votedTerm < e.Term && v.firstTerm > 0 && v.firstTerm < e.Term
	leaderTimedOut := v.electionTimeout > 0 && e.Time-v.heardAt >= v.electionTimeout
	return isUpToDate && hasNotVoted && leaderTimedOut
}

// checkStaleLeaders checks that a node that hears from the leader of an earlier term tells that
// leader of the new term (paper, figure 2). Otherwise the stale leader remains, and no other leader
// can be elected.
func checkStaleLeaders(set *Set) []Finding {
	var found findings
	if !set.hasEvent["send append_resp"] {
		return nil
	}
	for _, t := range set.traces {
		n := staleLeaderTracker{}
		if i := slices.IndexFunc(t.events, func(e event) bool { return n.update(&e) }); i >= 0 {
			found.addAt(&t.events[i], t.node, class.OldLeaderNotTold,
				"%s ignored heartbeats from %s, the leader of an earlier term. It should reply with its "+
					"own term, %d, so that the stale leader steps down.", t.node, n.staleLeader, n.term)
		}
	}
	return found
}

// staleLeaderTracker tracks whether a node tells old leaders of its term.
type staleLeaderTracker struct {
	electionTimeout time.Duration
	term, savedTerm uint64 // its current term, and the term on its disk
	vote            string // the candidate that it voted for in its term
	// staleLeader is a stale leader that has not been told of the new term, or ""; since is when the
	// node first heard from that leader.
	staleLeader string
	since       time.Duration
	// heardAgain is set once a later heartbeat from staleLeader has arrived. A single heartbeat
	// without a response proves nothing, since the response may be waiting for a slow disk.
	heardAgain bool
	// steps counts the distinct event times after the first heartbeat from staleLeader, and
	// lastStepAt is the latest of these times.
	lastStepAt time.Duration
	steps      int
}

// update processes an event and reports whether the node's response to a stale leader is overdue.
func (n *staleLeaderTracker) update(e *event) bool {
	switch e.Ev {
	case "start", evGap:
		*n = staleLeaderTracker{electionTimeout: e.Guarantees.electionTimeout}
	case "saved_vote":
		if e.Peer == n.vote { // otherwise only the term was saved, not yet the vote
			n.savedTerm = e.Term
		}
	case "vote_granted":
		n.vote = e.Peer
		n.savedTerm, n.staleLeader = 0, "" // the node cannot respond until its vote is on disk
	case "become_follower", "become_precandidate", "become_candidate", "become_leader":
		if e.Term != n.term {
			n.term, n.vote, n.staleLeader = e.Term, "", ""
		}
	case "recv heartbeat":
		switch {
		case n.electionTimeout == 0 || n.term != n.savedTerm || e.Term >= n.term:
		case n.staleLeader == "":
			n.staleLeader, n.since, n.heardAgain = e.Peer, e.Time, false
			n.lastStepAt, n.steps = e.Time, 0
		case n.staleLeader == e.Peer && e.Time-n.since >= n.electionTimeout/2:
			n.heardAgain = true
		}
	case "send append_resp", "send heartbeat_resp":
		if e.Peer == n.staleLeader {
			n.staleLeader = ""
		}
	}
	if n.staleLeader == "" || e.Time <= n.lastStepAt {
		return false
	}
	n.lastStepAt = e.Time
	n.steps++
	return n.steps >= maxOverdueSteps && e.Time-n.since > n.electionTimeout && n.heardAgain
}
