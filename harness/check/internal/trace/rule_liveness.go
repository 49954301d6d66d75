package trace

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/internal/finding/class"
)

// judgeRefusals checks that a node votes for any candidate if it has not voted in the term, hears
// from no leader and has no newer log (paper, figure 2). Otherwise the cluster may never elect a
// leader. logs has the log of each candidate.
func judgeRefusals(all *Set, logs map[ballot]entryID) []Finding {
	var found findings
	all.each(func(node string) visitor {
		v := voter{logs: logs}
		// asked has the term of each peer's vote request. It is 0 if the node had a reason to refuse, or
		// got several requests since its last response: responses do not name their request.
		asked := map[string]uint64{}
		done := false
		return func(_, n *nodeState, e *event) {
			v.update(e)
			switch e.Ev {
			case "start", evGap:
				clear(asked)
			case "recv vote":
				if _, more := asked[e.Peer]; more || !v.mustGrant(n, e) {
					asked[e.Peer] = 0
				} else {
					asked[e.Peer] = e.Term
				}
			case "send vote_resp":
				// A node may report several requests before its responses.
				term := asked[e.Peer]
				delete(asked, e.Peer)
				if e.Detail != "" && term == e.Term && v.mustGrant(n, e) && !done {
					c := logs[ballot{by: e.Peer, term: e.Term}]
					found.addAt(e, node, class.VoteRefusedWithoutReason,
						"%s denied %s its vote in term %d, although it had not voted, had no active leader, "+
							"and the candidate's log was up to date.\n"+
							"%s", node, e.Peer, e.Term, describeLastEntries(n, e.Peer, c))
					done = true // report it once
				}
			}
		}
	})
	return found
}

// voter tracks what decides whether a node votes.
type voter struct {
	logs  map[ballot]entryID
	heard time.Duration // when it last heard from a leader
	voted uint64        // the last term in which it voted
	// firstTerm is its first term after a start, or 0. It may have voted in that term before it was
	// killed.
	firstTerm uint64
	patience  time.Duration
}

func (v *voter) update(e *event) {
	switch e.Ev {
	case "start", evGap:
		v.patience, v.heard, v.firstTerm = e.Guarantees.patience, longAgo, 0
	case "recv heartbeat", "append", "commit":
		v.heard = e.Time
	case "vote_granted":
		v.voted = e.Term
	case "become_follower", "become_precandidate", "become_candidate", "become_leader":
		if v.firstTerm == 0 {
			v.firstTerm = e.Term
		}
	}
}

// mustGrant reports whether the node has no reason to refuse a vote for e.Peer in e.Term.
func (v *voter) mustGrant(n *nodeState, e *event) bool {
	theirs, known := v.logs[ballot{by: e.Peer, term: e.Term}]
	return known && n.log.known && !n.log.newer(theirs) && v.voted < e.Term &&
		v.firstTerm > 0 && v.firstTerm < e.Term && v.patience > 0 && e.Time-v.heard >= v.patience
}

// judgeStaleLeaders checks that a node that hears from the leader of an earlier term tells that
// leader of the new term (paper, figure 2). Otherwise the stale leader remains, and no other leader
// can be elected.
func judgeStaleLeaders(all *Set) []Finding {
	var found findings
	if !all.kinds["send append_resp"] {
		return nil
	}
	for _, t := range all.traces {
		n := staleLeaderNotice{}
		if i := slices.IndexFunc(t.events, func(e event) bool { return n.update(&e) }); i >= 0 {
			found.add(t.node, class.OldLeaderNotTold,
				"%s ignored heartbeats from %s, the leader of an earlier term. It should reply with its "+
					"own term, %d, so that the stale leader steps down.", t.node, n.staleLeader, n.term)
		}
	}
	return found
}

// staleLeaderNotice tracks whether a node tells old leaders of its term.
type staleLeaderNotice struct {
	patience    time.Duration
	term, saved uint64 // its current term, and the term on its disk
	vote        string // the candidate that it voted for in its term
	// staleLeader is a stale leader that has not been told of the new term, or ""; since is when the
	// node first heard from that leader.
	staleLeader string
	since       time.Duration
	// again says that the node heard from that leader once more. The first response may be waiting for
	// a slow disk.
	again bool
	// moments counts the distinct event times since then; later is the latest of them.
	later   time.Duration
	moments int
}

// update processes an event and reports whether the leader should know of the new term by now.
func (n *staleLeaderNotice) update(e *event) bool {
	switch e.Ev {
	case "start", evGap:
		*n = staleLeaderNotice{patience: e.Guarantees.patience}
	case "saved_vote":
		if e.Peer == n.vote { // otherwise only the term was saved, not yet the vote
			n.saved = e.Term
		}
	case "vote_granted":
		n.vote = e.Peer
		n.saved, n.staleLeader = 0, "" // it answers once its vote is on disk
	case "become_follower", "become_precandidate", "become_candidate", "become_leader":
		if e.Term != n.term {
			n.term, n.vote, n.staleLeader = e.Term, "", ""
		}
	case "recv heartbeat":
		switch {
		case n.patience == 0 || n.term != n.saved || e.Term >= n.term:
		case n.staleLeader == "":
			n.staleLeader, n.since, n.again = e.Peer, e.Time, false
			n.later, n.moments = e.Time, 0
		case n.staleLeader == e.Peer && e.Time-n.since >= n.patience/2:
			n.again = true
		}
	case "send append_resp", "send heartbeat_resp":
		if e.Peer == n.staleLeader {
			n.staleLeader = ""
		}
	}
	if n.staleLeader == "" || e.Time <= n.later {
		return false
	}
	n.later = e.Time
	n.moments++
	return n.moments >= maxOverdue && e.Time-n.since > n.patience && n.again
}
