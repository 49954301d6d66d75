package trace

import (
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// judgeQuorums checks that a leader commits an entry only after a majority, of both memberships
// during a change, has reported that the entry is on disk (paper, §5.3; thesis, §4.3 and §10.2.1).
func judgeQuorums(all *Set) (string, []Finding) {
	var found findings
	commits := 0
	all.each(func(node string) visitor {
		var saved uint64
		has := map[string]uint64{} // the last index that each node acknowledged
		return func(_, n *nodeState, e *event) {
			switch e.Ev {
			case "become_leader":
				clear(has)
			case "start", "saved":
				saved = e.Index
			case "recv append_resp", "recv snapshot_resp":
				if e.Detail == "" && e.Term == n.leads {
					has[e.Peer] = max(has[e.Peer], e.Index)
				}
			case "commit":
				if n.leads == 0 {
					return
				}
				commits++
				has[node] = saved
				half := n.members.lackingMajority(func(id string) bool { return has[id] >= e.Index })
				if half != nil {
					found.addAt(e, node, class.CommittedWithoutMajority,
						"%s, the leader of term %d, committed index %d before a majority of %s had "+
							"acknowledged it.\n"+
							"Last index known to be on disk: %s.",
						node, n.leads, e.Index, phrase.List(half), describeAcks(half, has))
				}
			}
		}
	})
	return fmt.Sprintf("%d commits by leaders", commits), found
}

// describeAcks describes which index each node had reached.
func describeAcks(nodes []string, has map[string]uint64) string {
	var far []string
	for _, id := range nodes {
		far = append(far, fmt.Sprintf("%d on %s", has[id], id))
	}
	return phrase.List(far)
}

// judgeDurability checks that a node acknowledges entries and votes only once they are on disk, and
// does not participate without them after a restart (paper, figure 2; thesis, §3.8).
func judgeDurability(all *Set) (string, []Finding) {
	var found findings
	said := 0
	for _, t := range all.traces {
		p := durabilityState{node: t.node, found: &found}
		for i := range t.events {
			p.update(&t.events[i])
		}
		if t.lostAtRestart != nil {
			found = append(found, *t.lostAtRestart)
		}
		said += p.checked
	}
	return fmt.Sprintf("%d acknowledgements and votes", said), found
}

// durabilityState tracks what a node acknowledged to other nodes, and what was on its disk at that
// time.
type durabilityState struct {
	node    string
	found   *findings
	checked int

	saved entryID // the last entry on the disk
	known bool    // saved is known
	acked entryID // the last entry that it acknowledged, and in which term
	lost  entryID // the last acknowledged entry that a restart lost; zero if none was lost

	term        uint64   // the latest term in which it acknowledged entries or voted
	termAtStart uint64   // the value of term at the last start, which must have been on disk
	vote        ballot   // the vote on disk; zero if this process has not reported one
	earlyVotes  []ballot // votes sent before anything was known of the disk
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
		p.saved, p.known = entryID{e.Index, e.Term}, true
	case "saved_vote":
		p.vote = ballot{p.node, e.Term, e.Peer}
		if slices.Contains(p.earlyVotes, p.vote) {
			p.unsavedVote(p.vote)
		}
	case "truncate":
		p.acked.index = min(p.acked.index, max(e.Index, 1)-1)
	case "snapshot":
		if e.Detail == "installed" { // it replaced the whole log
			p.acked.index = min(p.acked.index, e.Index)
		}
	case "send vote", "send vote_resp":
		if e.Detail == "" {
			p.votes(e)
		}
	case "send append_resp":
		if e.Detail == "" {
			p.acks(e)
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

// restart notes that a new process started with the given log.
func (p *durabilityState) restart(log entryID) {
	if p.acked.index > p.lost.index {
		p.lost = p.acked
	}
	p.acked = entryID{}
	switch {
	case log.index >= p.lost.index:
		p.acked, p.lost = p.lost, entryID{}
	case log.term > p.lost.term: // a later leader replaced it; the kill removed that from the trace
		p.lost = entryID{}
	}
	p.saved, p.known = log, true
	p.vote, p.earlyVotes = ballot{}, nil
}

func (p *durabilityState) acks(e *event) {
	p.checked++
	if e.Term < p.saved.term {
		return // it was on disk before the next term began
	}
	if p.known && e.Index > p.saved.index {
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

func (p *durabilityState) votes(e *event) {
	p.checked++
	v := ballot{p.node, e.Term, e.Peer}
	if e.Ev == "send vote" {
		v.to = p.node // a candidate has voted for itself
	}
	switch {
	case p.vote == ballot{}:
		p.earlyVotes = append(p.earlyVotes, v)
	case p.vote != v && p.vote.term <= v.term:
		p.unsavedVote(v)
	}
	p.checkLost()
}

func (p *durabilityState) unsavedVote(v ballot) {
	p.found.add(p.node, class.VotedBeforeItWasSaved,
		"%s announced its vote for %s in term %d before the vote was on disk. After a crash, it could "+
			"vote again in that term.", p.node, v.to, v.term)
}
