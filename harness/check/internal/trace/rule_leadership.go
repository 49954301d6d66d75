package trace

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// checkLeadership checks when leaders step down and stop accepting writes. A leader must step down
// if no majority responds to it (Raft thesis, §6.2). Otherwise it stays until its own removal from
// the voters is committed, and accepts no writes after that (§4.2.2). During a leadership transfer
// it accepts no writes either, and it must abort a transfer that takes too long (§3.10).
func checkLeadership(set *Set) (string, []Finding) {
	var found findings
	leaders := 0
	set.visitByNode(func(string) visitor {
		l := leaderState{}
		return func(before, n *nodeState, e *event) {
			if e.Ev == "become_leader" {
				leaders++
			}
			isCheckable := before.guarantees.electionTimeout != 0 && before.leaderTerm != 0
			if violated := isCheckable && l.checkEvent(&found, before, e); !violated {
				l.update(before, n, e)
			}
		}
	})
	found = append(found, checkStaleLeaders(set)...)
	if leaders == 0 {
		return "", found
	}
	return phrase.Count(leaders, "leader"), found
}

// maxOverdueSteps is the number of steps after a deadline at which a node is reported for missing
// it. A step is a group of events with the same time. One late step proves nothing: after a pause,
// a node may handle many messages before it checks its clock.
const maxOverdueSteps = 10

// leaderState is what a leader knows of the other nodes.
type leaderState struct {
	since       time.Duration            // when it became leader, or the last gap in the trace
	respondedAt map[string]time.Duration // when each peer last responded
	configAt    time.Duration            // when its members last changed
	transferee  string                   // the target of a leadership transfer
	transferAt  time.Duration            // when the transfer began
	// lastOverdueAt is the time of the last heartbeat after the transfer should have been aborted.
	lastOverdueAt time.Duration
	// overdueSteps is the number of steps with such heartbeats.
	overdueSteps int
}

func (l *leaderState) update(before, n *nodeState, e *event) {
	if n.leaderTerm != before.leaderTerm || e.Ev == evGap {
		*l = leaderState{since: e.Time, respondedAt: map[string]time.Duration{}}
	}
	switch e.Ev {
	case "config":
		l.configAt = e.Time
		for _, id := range slices.Concat(n.members.voters, n.members.learners) {
			if n.leaderTerm > 0 && !before.members.isMember(id) {
				l.respondedAt[id] = e.Time // a new member has had no time to respond yet
			}
		}
	case "transfer":
		l.transferee, l.transferAt, l.lastOverdueAt, l.overdueSteps = e.Peer, e.Time, 0, 0
		if e.Detail != "" {
			l.transferee = ""
		}
	case "recv append_resp", "recv heartbeat_resp", "recv snapshot_resp":
		if e.Term == n.leaderTerm && n.leaderTerm > 0 {
			l.respondedAt[e.Peer] = e.Time
		}
	}
}

// checkEvent checks an event of a leader and reports whether it added a finding.
func (l *leaderState) checkEvent(found *findings, n *nodeState, e *event) bool {
	switch timeout := n.guarantees.electionTimeout; e.Ev {
	case "send heartbeat":
		if l.transferee != "" && e.Time-l.transferAt > 2*timeout && e.Time > l.lastOverdueAt {
			l.lastOverdueAt = e.Time
			l.overdueSteps++
		}
		if l.overdueSteps == maxOverdueSteps {
			l.overdueSteps++ // report it once
			found.addAt(e, n.node, class.TransferNeverGivenUp,
				"%s was still transferring leadership to %s after %v, which blocks writes. It should "+
					"abort after an election timeout (%v).",
				n.node, l.transferee, rounded(e.Time-l.transferAt), timeout)
			return true
		}
		voters := l.unresponsiveVoters(n, e.Time-2*timeout)
		if voters == nil || e.Time-l.configAt < 2*timeout {
			return false
		}
		found.addAt(e, n.node, class.LeadsWithoutMajority,
			"%s remained leader of term %d for over %v without responses from a majority of %s. It "+
				"should step down after %v.", n.node, n.leaderTerm, 2*timeout, phrase.List(voters), timeout)
		l.since = e.Time // report it once
	case "append":
		switch {
		case l.transferee != "":
			found.addAt(e, n.node, class.WritesTakenDuringTransfer,
				"%s appended entries up to index %d while transferring leadership to %s. It should stop "+
					"accepting writes so that the target can catch up.", n.node, e.Index, l.transferee)
		case n.isRemoved() && n.members.index > 0:
			found.addAt(e, n.node, class.LeadsWithoutVote,
				"%s appended index %d as leader of term %d after its own removal from the voters was "+
					"committed. It should have stepped down.\n"+
					"The committed configuration was %s.", n.node, e.Index, n.leaderTerm, &n.members)
		default:
			return false
		}
	case "become_follower":
		if e.Term != n.leaderTerm || n.isRemoved() || !n.members.known ||
			l.unresponsiveVoters(n, e.Time-timeout/2) != nil {
			return false
		}
		found.addAt(e, n.node, class.WorkingLeaderSteppedDown,
			"%s stepped down as leader of term %d, although a majority was responding and its term had "+
				"not changed.", n.node, n.leaderTerm)
	default:
		return false
	}
	return true
}

// unresponsiveVoters returns the set of voters if no majority of them has responded since cutoff,
// and nil otherwise.
func (l *leaderState) unresponsiveVoters(n *nodeState, cutoff time.Duration) []string {
	return n.members.lackingMajority(func(id string) bool {
		return id == n.node || max(l.respondedAt[id], l.since) >= cutoff
	})
}
