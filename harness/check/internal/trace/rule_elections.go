package trace

import (
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/system/topology"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// ballot is a vote of a node in a term.
type ballot struct {
	by   string
	term uint64
	to   string
}

// judgeElections checks that a term has at most one leader, and each node votes at most once in it,
// even across restarts (paper, §5.2 and figure 2).
func judgeElections(all *Set) (string, []Finding) {
	var found findings
	leaders := map[uint64]string{}
	heard := all.heardVotes()
	votes := 0
	all.each(func(node string) visitor {
		voted := map[uint64]vote{}
		return func(_, n *nodeState, e *event) {
			switch e.Ev {
			case "become_leader":
				if other, ok := leaders[e.Term]; ok && other != node {
					found.addAt(e, node, class.TwoLeadersInTerm,
						"Both %s and %s became leader of term %d. Raft allows at most one leader per term.",
						other, node, e.Term)
				}
				leaders[e.Term] = node
			case "vote_granted":
				votes++
				v, ok := voted[e.Term]
				// A vote in the trace may not have reached the disk before a crash. Then it does not count,
				// unless another node heard of it.
				if ok && v.to != e.Peer && (v.process == n.process || heard[ballot{node, e.Term, v.to}]) {
					found.addAt(e, node, class.TwoVotesInTerm,
						"%s voted for both %s and %s in term %d. A node may vote for only one candidate per "+
							"term.", node, v.to, e.Peer, e.Term)
				}
				voted[e.Term] = vote{e.Peer, n.process}
			}
		}
	})
	return fmt.Sprintf("%d terms with a leader, %d votes", len(leaders), votes), found
}

type vote struct {
	to      string
	process int // which process of the node cast the vote
}

// heardVotes returns the votes that another node knows of. The nodes that a candidate asks know of
// its vote for itself.
func (all *Set) heardVotes() map[ballot]bool {
	heard := map[ballot]bool{}
	for _, t := range all.traces {
		for i := range t.events {
			switch e := &t.events[i]; {
			case e.Ev == "recv vote_resp" && e.Detail == "":
				heard[ballot{e.Peer, e.Term, t.node}] = true
			case e.Ev == "recv vote":
				heard[ballot{e.Peer, e.Term, e.Peer}] = true
			case e.Ev == "become_leader":
				heard[ballot{t.node, e.Term, t.node}] = true
			}
		}
	}
	return heard
}

// judgeVotes checks that a leader has the votes of a majority, of both memberships during a change,
// and a node votes only for candidates whose log is at least as up to date as its own (paper,
// §5.4.1).
func judgeVotes(all *Set) (string, []Finding) {
	var found findings
	logs := all.candidates()
	elected := 0
	all.each(func(node string) visitor {
		given := map[ballot]bool{}
		campaigning := false // it became a candidate, and no event is missing since
		incomplete := false  // a gap or a kill may have removed a vote from the trace
		first := true
		return func(_, n *nodeState, e *event) {
			switch e.Ev {
			case "vote_granted":
				given[ballot{node, e.Term, e.Peer}] = true
				if c, ok := logs[ballot{by: e.Peer, term: e.Term}]; ok && n.log.known && n.log.newer(c) {
					found.addAt(e, node, class.VoteForShorterLog,
						"%s voted for %s in term %d, although the candidate's log was less up to date than "+
							"its own.\n"+
							"%s", node, e.Peer, e.Term, describeLastEntries(n, e.Peer, c))
				}
			case "send vote_resp":
				if !incomplete && e.Detail == "" && !given[ballot{node, e.Term, e.Peer}] {
					found.addAt(e, node, class.VoteThatWasNotCast,
						"%s sent %s a vote for term %d, but never recorded that vote in its trace.\n"+
							"A vote_granted event should precede the response that grants a vote.",
						node, e.Peer, e.Term)
				}
			case "recv vote_resp":
				if e.Detail == "" {
					given[ballot{e.Peer, e.Term, node}] = true
				}
			case "become_candidate":
				campaigning = true
			case "start", evGap:
				campaigning, incomplete = false, !first || e.Ev == evGap
			case "become_leader":
				elected++
				half := n.members.lackingMajority(func(id string) bool {
					return given[ballot{id, e.Term, node}]
				})
				if campaigning && half != nil {
					found.addAt(e, node, class.ElectedWithoutMajority,
						"%s became leader of term %d, although it had not received votes from a majority of "+
							"%s.", node, e.Term, phrase.List(half))
				}
			}
			first = false
		}
	})
	return fmt.Sprintf("%d elections", elected), append(found, judgeRefusals(all, logs)...)
}

// describeLastEntries returns a sentence about the logs of a voter and a candidate.
func describeLastEntries(n *nodeState, candidate string, last entryID) string {
	return fmt.Sprintf("The log of %s ended at index %d (term %d), and the log of %s at index %d "+
		"(term %d).", n.node, n.log.index, n.log.entryID.term, candidate, last.index, last.term)
}

// candidates returns the log that each candidate of a term had. A node that was killed before the
// term was on disk may be a candidate in it again, with another log: such a candidate is left out.
func (all *Set) candidates() map[ballot]entryID {
	logs := map[ballot]entryID{}
	all.each(func(node string) visitor {
		campaigned := map[uint64]bool{}
		return func(_, n *nodeState, e *event) {
			if e.Ev != "become_candidate" {
				return
			}
			if b := (ballot{by: node, term: e.Term}); n.log.known && !campaigned[e.Term] {
				logs[b] = n.log.entryID
			} else {
				delete(logs, b)
			}
			campaigned[e.Term] = true
		}
	})
	return logs
}

// newer reports whether a log that ends with a is more up to date than a log that ends with b.
func (a entryID) newer(b entryID) bool {
	return a.term > b.term || a.term == b.term && a.index > b.index
}

// members is the membership that a node uses.
type members struct {
	voters, old, learners []string
	index                 uint64 // its index in the log; 0 if that is not known
	known                 bool
}

// update updates m with an event.
func (m *members) update(e *event) {
	switch e.Ev {
	case "config":
		*m = parseMembers(e.Detail)
		m.index = e.Index
	case "start":
		*m = parseMembers(e.Detail)
	case evGap:
		m.known = false
	}
}

// lackingMajority returns the voters of the membership if no majority of them satisfies has, and
// nil otherwise. During a change it checks both the old and the new membership.
func (m *members) lackingMajority(has func(string) bool) []string {
	if !m.known {
		return nil
	}
	voters, _ := m.topology().LacksMajority(has)
	return voters
}

func (m *members) topology() *topology.Topology[string] {
	t := &topology.Topology[string]{Voters: m.voters, Learners: m.learners}
	if len(m.old) > 0 {
		t.Joint = [][]string{m.old}
	}
	return t
}

// votes reports whether a node is a voter, of the old membership or the new one.
func (m *members) votes(id string) bool { return m.topology().Votes(id) }

// has reports whether a node is a member.
func (m *members) has(id string) bool { return m.topology().IsMember(id) }

// same reports whether o has the same voters.
func (m *members) same(o *members) bool {
	return slices.Equal(m.voters, o.voters) && slices.Equal(m.old, o.old)
}
