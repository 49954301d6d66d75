package trace

import (
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/internal/finding/class"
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
		p := durabilityState{node: t.node, found: &found}
		for i := range t.events {
			p.update(&t.events[i])
		}
		if t.lostAtRestart != nil {
			found = append(found, *t.lostAtRestart)
		}
		checked += p.checked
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
func (p *durabilityState) update(e *event) {
	p.checkTerm(e)
	switch e.Ev {
	case "start":
		p.restart(entryID{e.Index, e.Term})
	case evGap:
		*p = durabilityState{node: p.node, found: p.found, checked: p.checked, term: p.term,
			termAtStart: p.termAtStart}
	case "saved":
		p.saved, p.savedKnown = entryID{e.Index, e.Term}, true
	case "saved_vote":
		p.vote = ballot{p.node, e.Term, e.Peer}
		if slices.Contains(p.earlyVotes, p.vote) {
			p.reportUnsavedVote(p.vote)
		}
	case "truncate":
		p.acked.index = min(p.acked.index, max(e.Index, 1)-1)
	case "snapshot":
		if e.Detail == "installed" { // it replaced the whole log
			p.acked.index = min(p.acked.index, e.Index)
		}
	case "send vote", "send vote_resp":
		if e.Detail == "" {
			p.checkVote(e)
		}
	case "send append_resp":
		if e.Detail == "" {
			p.checkAck(e)
		}
	}
}

// checkTerm adds a finding if the node is in a term that is earlier than a term in which it
// participated before its restart.
func (p *durabilityState) checkTerm(e *event) {
	switch e.Ev {
	case "start":
		p.termAtStart = p.term
		return
	case "send vote_resp", "send append_resp":
		if e.Detail != "" {
			return
		}
		p.term = max(p.term, e.Term)
	case "become_follower", "become_precandidate", "become_candidate":
	default:
		return
	}
	if e.Term >= p.termAtStart {
		return
	}
	p.found.addAt(e, p.node, class.TermForgotten,
		"%s was back in term %d after a restart, although it had voted or acknowledged entries in "+
			"term %d. The current term must be persisted.", p.node, e.Term, p.termAtStart)
	p.termAtStart = 0
}

// restart records that a new process started with a log that ends at lastEntry.
func (p *durabilityState) restart(lastEntry entryID) {
	if p.acked.index > p.lost.index {
		p.lost = p.acked
	}
	p.acked = entryID{}
	switch {
	case lastEntry.index >= p.lost.index:
		p.acked, p.lost = p.lost, entryID{}
	// A later leader overwrote the entry, and the kill kept the truncation out of the trace.
	case lastEntry.term > p.lost.term:
		p.lost = entryID{}
	}
	p.saved, p.savedKnown = lastEntry, true
	p.vote, p.earlyVotes = ballot{}, nil
}

// checkAck checks that the entries which e acknowledges are on disk.
func (p *durabilityState) checkAck(e *event) {
	p.checked++
	if e.Term < p.saved.term {
		return // a late response: its entries were saved before those of the newer term
	}
	if p.savedKnown && e.Index > p.saved.index {
		p.found.addAt(e, p.node, class.AcknowledgedBeforeItWasSaved,
			"%s acknowledged entries up to index %d, although its log was on disk only up to index %d.",
			p.node, e.Index, p.saved.index)
		return
	}
	if e.Index >= p.acked.index {
		p.acked = entryID{e.Index, e.Term}
	}
	p.checkLost()
}

// checkLost adds a finding if the node participates although it lost entries that it had
// acknowledged.
func (p *durabilityState) checkLost() {
	if p.lost.index == 0 {
		return
	}
	p.found.add(p.node, class.AcknowledgedEntriesLost,
		"%s acknowledged entries up to index %d, but restarted with a shorter log and rejoined the "+
			"cluster. Acknowledged entries must survive a restart.", p.node, p.lost.index)
	p.lost = entryID{}
}

// checkVote checks that the vote which e announces is on disk.
func (p *durabilityState) checkVote(e *event) {
	p.checked++
	v := ballot{p.node, e.Term, e.Peer}
	if e.Ev == "send vote" {
		v.candidate = p.node // a candidate has voted for itself
	}
	switch {
	case p.vote == ballot{}:
		p.earlyVotes = append(p.earlyVotes, v)
	case p.vote != v && p.vote.term <= v.term:
		p.reportUnsavedVote(v)
	}
	p.checkLost()
}

func (p *durabilityState) reportUnsavedVote(v ballot) {
	p.found.add(p.node, class.VotedBeforeItWasSaved,
		"%s announced its vote for %s in term %d before the vote was on disk. After a crash, it could "+
			"vote again in that term.", p.node, v.candidate, v.term)
}
