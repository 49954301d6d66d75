package trace

import (
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// checkQuorums checks that a leader commits an entry only after a majority, of both memberships
// during a change, has reported that the entry is on disk (paper, §5.3; thesis, §4.3 and §10.2.1).
func checkQuorums(set *Set) (string, []Finding) {
	var found findings
	commits := 0
	set.visitByNode(func(node string) visitor {
		var saved uint64
		acked := map[string]uint64{} // the last index that each node acknowledged
		return func(_, n *nodeState, e *event) {
			switch e.Ev {
			case "become_leader":
				clear(acked)
			case "start", "saved":
				saved = e.Index
			case "recv append_resp", "recv snapshot_resp":
				if e.Detail == "" && e.Term == n.leaderTerm {
					acked[e.Peer] = max(acked[e.Peer], e.Index)
				}
			case "commit":
				if n.leaderTerm == 0 {
					return
				}
				commits++
				acked[node] = saved
				voters := n.members.lackingMajority(func(id string) bool { return acked[id] >= e.Index })
				if voters != nil {
					found.addAt(e, node, class.CommittedWithoutMajority,
						"%s, the leader of term %d, committed index %d before a majority of %s had "+
							"acknowledged it.\n"+
							"Last index known to be on disk: %s.",
						node, n.leaderTerm, e.Index, phrase.List(voters), describeAcks(voters, acked))
				}
			}
		}
	})
	return fmt.Sprintf("%d commits by leaders", commits), found
}

// describeAcks describes which index each node had reached.
func describeAcks(nodes []string, acked map[string]uint64) string {
	var parts []string
	for _, id := range nodes {
		parts = append(parts, fmt.Sprintf("%d on %s", acked[id], id))
	}
	return phrase.List(parts)
}

// checkDurability checks that a node acknowledges entries and votes only once they are on disk, and
// does not participate without them after a restart (paper, figure 2; thesis, §3.8).
func checkDurability(set *Set) (string, []Finding) {
	var found findings
	checked := 0
	for _, t := range set.traces {
		d := durabilityState{node: t.node, found: &found}
		for i := range t.events {
			d.update(&t.events[i])
		}
		if t.lostAtRestart != nil {
			found = append(found, *t.lostAtRestart)
		}
		checked += d.checked
	}
	return fmt.Sprintf("%d acknowledgements and votes", checked), found
}

// durabilityState tracks what a node acknowledged to other nodes, and what was on its disk at that
// time.
type durabilityState struct {
	node    string
	found   *findings
	checked int // the number of acknowledgements and votes that were checked

	saved      entryID // the last entry on the disk
	savedKnown bool    // saved is known
	acked      entryID // the last index that the node acknowledged, and its term at that time
	lost       entryID // the last acknowledged entry that a restart lost; zero if none was lost

	term        uint64   // the latest term in which it acknowledged entries or voted
	termAtStart uint64   // the value of term at the last start, which must have been on disk
	vote        ballot   // the vote on disk; zero if this process has not reported one
	earlyVotes  []ballot // votes that this process sent before its first saved_vote event
}

// update processes an event and adds a finding if it breaks a promise.
func (d *durabilityState) update(e *event) {
	d.checkTerm(e)
	switch e.Ev {
	case "start":
		d.restart(entryID{e.Index, e.Term})
	case evGap:
		*d = durabilityState{node: d.node, found: d.found, checked: d.checked, term: d.term,
			termAtStart: d.termAtStart}
	case "saved":
		d.saved, d.savedKnown = entryID{e.Index, e.Term}, true
	case "saved_vote":
		d.vote = ballot{d.node, e.Term, e.Peer}
		if slices.Contains(d.earlyVotes, d.vote) {
			d.reportUnsavedVote(e, d.vote)
		}
	case "truncate":
		d.acked.index = min(d.acked.index, max(e.Index, 1)-1)
	case "snapshot":
		if e.Detail == "installed" { // it replaced the whole log
			d.acked.index = min(d.acked.index, e.Index)
		}
	case "send vote", "send vote_resp":
		if e.Detail == "" {
			d.checkVote(e)
		}
	case "send append_resp":
		if e.Detail == "" {
			d.checkAck(e)
		}
	}
}

// checkTerm adds a finding if the node is in a term that is earlier than a term in which it
// participated before its restart.
func (d *durabilityState) checkTerm(e *event) {
	switch e.Ev {
	case "start":
		d.termAtStart = d.term
		return
	case "send vote_resp", "send append_resp":
		if e.Detail != "" {
			return
		}
		d.term = max(d.term, e.Term)
	case "become_follower", "become_precandidate", "become_candidate":
	default:
		return
	}
	if e.Term >= d.termAtStart {
		return
	}
	d.found.addAt(e, d.node, class.TermForgotten,
		"%s was back in term %d after a restart, although it had voted or acknowledged entries in "+
			"term %d. The current term must be persisted.", d.node, e.Term, d.termAtStart)
	d.termAtStart = 0
}

// restart records that a new process started with a log that ends at lastEntry.
func (d *durabilityState) restart(lastEntry entryID) {
	if d.acked.index > d.lost.index {
		d.lost = d.acked
	}
	d.acked = entryID{}
	switch {
	case lastEntry.index >= d.lost.index:
		d.acked, d.lost = d.lost, entryID{}
	// A later leader overwrote the entry, and the kill kept the truncation out of the trace.
	case lastEntry.term > d.lost.term:
		d.lost = entryID{}
	}
	d.saved, d.savedKnown = lastEntry, true
	d.vote, d.earlyVotes = ballot{}, nil
}

// checkAck checks that the entries which e acknowledges are on disk.
func (d *durabilityState) checkAck(e *event) {
	d.checked++
	if e.Term < d.saved.term {
		return // a late response: its entries were saved before those of the newer term
	}
	if d.savedKnown && e.Index > d.saved.index {
		d.found.addAt(e, d.node, class.AcknowledgedBeforeItWasSaved,
			"%s acknowledged entries up to index %d, although its log was on disk only up to index %d.",
			d.node, e.Index, d.saved.index)
		return
	}
	if e.Index >= d.acked.index {
		d.acked = entryID{e.Index, e.Term}
	}
	d.checkLost(e)
}

// checkLost adds a finding if the node participates although it lost entries that it had
// acknowledged.
func (d *durabilityState) checkLost(e *event) {
	if d.lost.index == 0 {
		return
	}
	d.found.addAt(e, d.node, class.AcknowledgedEntriesLost,
		"%s acknowledged entries up to index %d, but restarted with a shorter log and rejoined the "+
			"cluster. Acknowledged entries must survive a restart.", d.node, d.lost.index)
	d.lost = entryID{}
}

// checkVote checks that the vote which e announces is on disk.
func (d *durabilityState) checkVote(e *event) {
	d.checked++
	v := ballot{d.node, e.Term, e.Peer}
	if e.Ev == "send vote" {
		v.candidate = d.node // a candidate has voted for itself
	}
	switch {
	case d.vote == ballot{}:
		d.earlyVotes = append(d.earlyVotes, v)
	case d.vote != v && d.vote.term <= v.term:
		d.reportUnsavedVote(e, v)
	}
	d.checkLost(e)
}

func (d *durabilityState) reportUnsavedVote(e *event, v ballot) {
	d.found.addAt(e, d.node, class.VotedBeforeItWasSaved,
		"%s announced its vote for %s in term %d before the vote was on disk. After a crash, it could "+
			"vote again in that term.", d.node, v.candidate, v.term)
}
