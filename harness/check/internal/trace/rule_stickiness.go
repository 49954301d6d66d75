package trace

import (
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// judgeStickiness checks that nodes do not disturb a leader that they hear. A node that just heard
// from a leader grants no pre-vote, no node becomes a candidate without a pre-vote, and an order to
// campaign (TimeoutNow) is only valid in its own term (thesis, §3.10, §4.2.3 and §9.6).
func judgeStickiness(all *Set) (string, []Finding) {
	asked := 0
	var found findings
	all.each(func(string) visitor {
		f := follower{found: &found, tracesTimeoutNow: all.kinds["recv timeout_now"]}
		return func(before, n *nodeState, e *event) {
			if e.Ev == "send prevote_resp" {
				asked++
			}
			f.update(before, n, e)
		}
	})
	if asked == 0 {
		return "", found
	}
	return phrase.Count(asked, "response") + " to pre-votes", found
}

// follower tracks when a node heard from a leader.
type follower struct {
	found            *findings
	tracesTimeoutNow bool // the traces show orders to campaign

	term uint64 // the newest term that the node knows of
	// heard is when it last heard from a leader, and before is the time before that. Events of one
	// step have the same time and may be in any order.
	heard, before  time.Duration
	timeoutNowTerm uint64 // the term in which a leader last told it to campaign
	hadGap         bool   // an order may be among missing events
}

// longAgo is a time that means never.
const longAgo = -time.Hour

func (f *follower) update(before, n *nodeState, e *event) {
	if !e.proposes() && e.Term > f.term {
		f.term = e.Term
		if f.heard == e.Time {
			f.heard = f.before // the leader may have been heard after the term had ended
		}
	}
	switch e.Ev {
	case "start":
		*f = follower{found: f.found, tracesTimeoutNow: f.tracesTimeoutNow, term: e.Term}
		if e.Guarantees.lease == 0 { // or the process before it may have granted a lease
			f.heard, f.before = longAgo, longAgo
		}
	case evGap:
		f.heard, f.before, f.hadGap = longAgo, longAgo, true
	case "recv heartbeat":
		if n.role != "" && e.Term == f.term { // the first role after a start shows the term on its disk
			if e.Time != f.heard {
				f.before = f.heard
			}
			f.heard = e.Time
		}
	case "recv timeout_now":
		f.timeoutNowTerm = e.Term
	case "send prevote_resp":
		f.judgePreVote(n, e)
	case "become_candidate":
		f.judgeCandidacy(before, e)
	}
}

// judgePreVote checks the response to a pre-vote request.
func (f *follower) judgePreVote(n *nodeState, e *event) {
	heard := f.heard
	if heard == e.Time {
		heard = f.before
	}
	if e.Detail == "" && e.Time-heard < n.guarantees.patience {
		f.found.addAt(e, n.node, class.VoteAgainstLeaderThatIsHeard,
			"%s granted %s a pre-vote for term %d only %v after hearing from a leader. It should deny "+
				"pre-votes for an election timeout (%v).",
			n.node, e.Peer, e.Term, rounded(e.Time-heard), n.guarantees.patience)
	}
}

// judgeCandidacy checks a node that becomes a candidate.
func (f *follower) judgeCandidacy(n *nodeState, e *event) {
	switch {
	case n.guarantees.patience == 0 || f.hadGap || e.Detail == "transfer" && !f.tracesTimeoutNow:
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

// proposes reports whether an event names a term that no node may have entered yet.
func (e *event) proposes() bool {
	return e.Ev == "send prevote" || e.Ev == "recv prevote" ||
		(e.Ev == "recv prevote_resp" || e.Ev == "send prevote_resp") && e.Detail == ""
}
