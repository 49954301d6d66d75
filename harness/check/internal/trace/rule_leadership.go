package trace

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// judgeLeadership checks that a leader steps down if no majority answers it (thesis, §6.2).
// Otherwise a leader stays until a membership in which it is no voter is committed (§4.2.2); from
// then on it accepts no writes. During a transfer of leadership it accepts no writes either, and it
// gives up a transfer that takes too long (§3.10).
func judgeLeadership(all *Set) (string, []Finding) {
	var found findings
	leaders := 0
	all.each(func(string) visitor {
		r := leaderState{}
		return func(before, n *nodeState, e *event) {
			if e.Ev == "become_leader" {
				leaders++
			}
			if before.guarantees.patience == 0 || before.leads == 0 || !r.judge(&found, before, e) {
				r.update(before, n, e)
			}
		}
	})
	found = append(found, judgeStaleLeaders(all)...)
	if leaders == 0 {
		return "", found
	}
	return phrase.Count(leaders, "leader"), found
}

// maxOverdue is the number of moments at which a leader may send heartbeats after it should have
// given up a transfer. After a pause it may answer many messages before it checks its clock.
const maxOverdue = 10

// leaderState is what a leader knows of the other nodes.
type leaderState struct {
	since      time.Duration            // when it became leader, or the last gap in the trace
	heard      map[string]time.Duration // when each other node last answered it
	changed    time.Duration            // when its members last changed
	transferee string                   // the target of a leadership transfer
	transferAt time.Duration            // when the transfer began
	late       time.Duration            // its last heartbeat after it should have given up
	overdue    int                      // the number of moments with such heartbeats
}

func (r *leaderState) update(before, n *nodeState, e *event) {
	if n.leads != before.leads || e.Ev == evGap {
		*r = leaderState{since: e.Time, heard: map[string]time.Duration{}}
	}
	switch e.Ev {
	case "config":
		r.changed = e.Time
		for _, id := range slices.Concat(n.members.voters, n.members.learners) {
			if n.leads > 0 && !before.members.has(id) {
				r.heard[id] = e.Time // it had no time to answer yet
			}
		}
	case "transfer":
		if r.transferee, r.transferAt, r.late, r.overdue = e.Peer, e.Time, 0, 0; e.Detail != "" {
			r.transferee = ""
		}
	case "recv append_resp", "recv heartbeat_resp", "recv snapshot_resp":
		if e.Term == n.leads && n.leads > 0 {
			r.heard[e.Peer] = e.Time
		}
	}
}

// judge checks an event of a leader and reports whether it added a finding.
func (r *leaderState) judge(found *findings, n *nodeState, e *event) bool {
	switch patience := n.guarantees.patience; e.Ev {
	case "send heartbeat":
		if r.transferee != "" && e.Time-r.transferAt > 2*patience && e.Time > r.late {
			r.late = e.Time
			r.overdue++
		}
		if r.overdue == maxOverdue {
			r.overdue++ // report it once
			found.addAt(e, n.node, class.TransferNeverGivenUp,
				"%s was still transferring leadership to %s after %v, which blocks writes. It should "+
					"abort after an election timeout (%v).",
				n.node, r.transferee, rounded(e.Time-r.transferAt), patience)
			return true
		}
		half := r.silent(n, e.Time-2*patience)
		if half == nil || e.Time-r.changed < 2*patience {
			return false
		}
		found.addAt(e, n.node, class.LeadsWithoutMajority,
			"%s remained leader of term %d for over %v without responses from a majority of %s. It "+
				"should step down after %v.", n.node, n.leads, 2*patience, phrase.List(half), patience)
		r.since = e.Time // report it once
	case "append":
		switch {
		case r.transferee != "":
			found.addAt(e, n.node, class.WritesTakenDuringTransfer,
				"%s appended entries up to index %d while transferring leadership to %s. It should stop "+
					"accepting writes so that the target can catch up.", n.node, e.Index, r.transferee)
		case n.isRemoved() && n.members.index > 0:
			found.addAt(e, n.node, class.LeadsWithoutVote,
				"%s appended index %d as leader of term %d after its own removal from the voters was "+
					"committed. It should have stepped down.\n"+
					"The committed configuration was %s.", n.node, e.Index, n.leads, &n.members)
		default:
			return false
		}
	case "become_follower":
		if e.Term != n.leads || n.isRemoved() || !n.members.known ||
			r.silent(n, e.Time-patience/2) != nil {
			return false
		}
		found.addAt(e, n.node, class.WorkingLeaderSteppedDown,
			"%s stepped down as leader of term %d, although a majority was responding and its term had "+
				"not changed.", n.node, n.leads)
	default:
		return false
	}
	return true
}

// silent returns the voters if no majority of them has answered since moment, and nil otherwise.
func (r *leaderState) silent(n *nodeState, moment time.Duration) []string {
	return n.members.lackingMajority(func(id string) bool {
		return id == n.node || max(r.heard[id], r.since) >= moment
	})
}
