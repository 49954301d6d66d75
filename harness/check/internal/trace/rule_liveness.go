package trace

import (
	"slices"
	"time"
)

// judgeRefusals checks that a node votes for any candidate if it has not voted in the term, hears
// from no leader and has no newer log (paper, figure 2). Otherwise the cluster may never elect a
// leader. logs has the log of each candidate.
func judgeRefusals(all *Set, logs map[ballot]end) []Finding {
	var found findings
	all.each(func(node string) visitor {
		v := voter{logs: logs}
		// asked has the term of each peer's vote request. It is 0 if the node had a reason to refuse, or
		// got several requests since its last answer: answers do not name their request.
		asked := map[string]uint64{}
		done := false
		return func(_, n *nodeState, e *event) {
			v.take(e)
			switch e.Ev {
			case "start", evGap:
				clear(asked)
			case "recv vote":
				if _, more := asked[e.Peer]; more || !v.free(n, e) {
					asked[e.Peer] = 0
				} else {
					asked[e.Peer] = e.Term
				}
			case "send vote_resp":
				// A node may report several requests before its answers.
				term := asked[e.Peer]
				delete(asked, e.Peer)
				if e.Detail != "" && term == e.Term && v.free(n, e) && !done {
					c := logs[ballot{by: e.Peer, term: e.Term}]
					found.add(node, "vote refused without a reason", "Node %s, whose log ended at index %d of "+
						"term %d, refused to vote in term %d for %s, whose log ended at index %d of term %d. It "+
						"had not voted for another node.", node, n.log.index, n.log.end.term, e.Term, e.Peer, c.index,
						c.term)
					done = true // report it once
				}
			}
		}
	})
	return found
}

// voter tracks what decides whether a node votes.
type voter struct {
	logs  map[ballot]end
	heard time.Duration // when it last heard from a leader
	voted uint64        // the last term in which it voted
	// found is its first term after a start, or 0. It may have voted in that term before it was
	// killed.
	found    uint64
	patience time.Duration
}

func (v *voter) take(e *event) {
	switch e.Ev {
	case "start", evGap:
		v.patience, v.heard, v.found = e.Told.patience, longAgo, 0
	case "recv heartbeat", "append", "commit":
		v.heard = e.Time
	case "vote_granted":
		v.voted = e.Term
	case "become_follower", "become_precandidate", "become_candidate", "become_leader":
		if v.found == 0 {
			v.found = e.Term
		}
	}
}

// free reports whether the node has no reason to refuse a vote for e.Peer in e.Term.
func (v *voter) free(n *nodeState, e *event) bool {
	theirs, known := v.logs[ballot{by: e.Peer, term: e.Term}]
	return known && n.log.known && !n.log.newer(theirs) && v.voted < e.Term &&
		v.found > 0 && v.found < e.Term && v.patience > 0 && e.Time-v.heard >= v.patience
}

// judgeStaleLeaders checks that a node that hears from the leader of an earlier term tells it of
// the new one (paper, figure 2). Otherwise that leader remains, and no other can be elected.
func judgeStaleLeaders(all *Set) []Finding {
	var found findings
	if !all.kinds["send append_resp"] {
		return nil
	}
	for _, t := range all.traces {
		n := staleLeaderNotice{}
		if i := slices.IndexFunc(t.events, func(e event) bool { return n.take(&e) }); i >= 0 {
			found.add(t.node, "old leader not told", "Node %s, in term %d, heard from %s, the leader of "+
				"an earlier term, and did not tell it of the new one.", t.node, n.term, n.owed)
		}
	}
	return found
}

// staleLeaderNotice tracks whether a node tells old leaders of its term.
type staleLeaderNotice struct {
	patience    time.Duration
	term, saved uint64 // its current term, and the one on its disk
	vote        string // the candidate that it voted for in its term
	// owed is a stale leader that has not been told of the new term, or ""; since is when the node
	// first heard from it.
	owed  string
	since time.Duration
	// again says that it heard from that leader once more. The first answer may be waiting for a slow
	// disk.
	again bool
	// moments counts the distinct event times since then; later is the latest of them.
	later   time.Duration
	moments int
}

// take processes an event and reports whether the leader should know of the new term by now.
func (n *staleLeaderNotice) take(e *event) bool {
	switch e.Ev {
	case "start", evGap:
		*n = staleLeaderNotice{patience: e.Told.patience}
	case "saved_vote":
		if e.Peer == n.vote { // otherwise only the term was saved, not yet the vote
			n.saved = e.Term
		}
	case "vote_granted":
		n.vote = e.Peer
		n.saved, n.owed = 0, "" // it answers once its vote is on disk
	case "become_follower", "become_precandidate", "become_candidate", "become_leader":
		if e.Term != n.term {
			n.term, n.vote, n.owed = e.Term, "", ""
		}
	case "recv heartbeat":
		switch {
		case n.patience == 0 || n.term != n.saved || e.Term >= n.term:
		case n.owed == "":
			n.owed, n.since, n.again = e.Peer, e.Time, false
			n.later, n.moments = e.Time, 0
		case n.owed == e.Peer && e.Time-n.since >= n.patience/2:
			n.again = true
		}
	case "send append_resp", "send heartbeat_resp":
		if e.Peer == n.owed {
			n.owed = ""
		}
	}
	if n.owed == "" || e.Time <= n.later {
		return false
	}
	n.later = e.Time
	n.moments++
	return n.moments >= maxOverdue && e.Time-n.since > n.patience && n.again
}
