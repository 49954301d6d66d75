package trace

import (
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// checkStickiness checks that nodes do not disrupt a working leader. A node that recently heard
// from a leader grants no pre-vote, no node becomes a candidate without a pre-vote, and a
// TimeoutNow message is valid only in its own term (Raft thesis, §3.10, §4.2.3 and §9.6).
func checkStickiness(set *Set) (string, []Finding) {
	responses := 0
	var found findings
	set.visitByNode(func(string) visitor {
		f := follower{found: &found, tracesTimeoutNow: set.hasEvent["recv timeout_now"]}
		return func(before, n *nodeState, e *event) {
			if e.Ev == "send prevote_resp" {
				responses++
			}
			f.update(before, n, e)
		}
	})
	if responses == 0 {
		return "", found
	}
	return phrase.Count(responses, "response") + " to pre-votes", found
}

// follower tracks when a node heard from a leader.
type follower struct {
	found            *findings
	tracesTimeoutNow bool // the traces show TimeoutNow messages

	term uint64 // the newest term that the node knows of
	// heardAt is when the node last heard from a leader, and prevHeardAt is the time before that.
	// Events with the same time may be printed in any order, so an event at heardAt is compared with
	// prevHeardAt.
	heardAt, prevHeardAt time.Duration
	timeoutNowTerm       uint64 // the term in which a leader last told it to campaign
	hadGap               bool   // a TimeoutNow may be among missing events
}

// longAgo is the time of an event that has not happened. Any timeout since then has expired.
const longAgo = -time.Hour

func (f *follower) update(before, n *nodeState, e *event) {
	if !e.hasProposedTerm() && e.Term > f.term {
		f.term = e.Term
		if f.heardAt == e.Time {
			f.heardAt = f.prevHeardAt // that heartbeat may have arrived after its term had ended
		}
	}
	switch e.Ev {
	case "start":
		*f = follower{found: f.found, tracesTimeoutNow: f.tracesTimeoutNow, term: e.Term}
		// With leases, the start counts as hearing from a leader, because the previous process may have
		// granted a lease that is still valid.
		if e.Guarantees.lease == 0 {
			f.heardAt, f.prevHeardAt = longAgo, longAgo
		}
	case evGap:
		f.heardAt, f.prevHeardAt, f.hadGap = longAgo, longAgo, true
	case "recv heartbeat":
		// After a start, the node's term is not known until it reports its first role.
		if n.role != "" && e.Term == f.term {
			if e.Time != f.heardAt {
				f.prevHeardAt = f.heardAt
			}
			f.heardAt = e.Time
		}
	case "recv timeout_now":
		f.timeoutNowTerm = e.Term
	case "send prevote_resp":
		f.checkPreVote(n, e)
	case "become_candidate":
		f.checkCandidacy(before, e)
	}
}

// checkPreVote checks the response to a pre-vote request.
func (f *follower) checkPreVote(n *nodeState, e *event) {
	heard := f.heardAt
	if heard == e.Time {
		heard = f.prevHeardAt
	}
	if e.Detail == "" && e.Time-heard < n.guarantees.electionTimeout {
		f.found.addAt(e, n.node, class.VoteAgainstLeaderThatIsHeard,
			"%s granted %s a pre-vote for term %d only %v after hearing from a leader. It should deny "+
				"pre-votes for an election timeout (%v).",
			n.node, e.Peer, e.Term, rounded(e.Time-heard), n.guarantees.electionTimeout)
	}
}

// checkCandidacy checks a node that becomes a candidate.
func (f *follower) checkCandidacy(n *nodeState, e *event) {
	switch {
	case n.guarantees.electionTimeout == 0, f.hadGap, e.Detail == "transfer" && !f.tracesTimeoutNow:
		// The trace shows too little to check the candidacy.
	case e.Detail == "transfer" && f.timeoutNowTerm+1 != e.Term:
		last := "it had received no TimeoutNow"
		if f.timeoutNowTerm > 0 {
			last = fmt.Sprintf("its last TimeoutNow was from term %d", f.timeoutNowTerm)
		}
		f.found.addAt(e, n.node, class.OrderOfAnotherTermObeyed,
			"%s campaigned for term %d as the target of a leadership transfer. That needs a TimeoutNow "+
				"from term %d, but %s.", n.node, e.Term, max(e.Term, 1)-1, last)
	case e.Detail != "transfer" && n.role != "become_precandidate":
		f.found.addAt(e, n.node, class.StoodWithoutAsking,
			"%s became a candidate in term %d without a pre-vote round. Its higher term can depose a "+
				"healthy leader.", n.node, e.Term)
	}
}

// hasProposedTerm reports whether e is a pre-vote request or grant. Its term is only proposed, so
// possibly no node has entered it yet.
func (e *event) hasProposedTerm() bool {
	return e.Ev == "send prevote" || e.Ev == "recv prevote" ||
		(e.Ev == "recv prevote_resp" || e.Ev == "send prevote_resp") && e.Detail == ""
}
