package trace

import (
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// ballot is a vote of a node in a term.
type ballot struct {
	voter     string
	term      uint64
	candidate string
}

// checkElections checks that a term has at most one leader, and each node votes at most once in it,
// even across restarts (paper, §5.2 and figure 2).
func checkElections(set *Set) (string, []Finding) {
	var found findings
	leaders := map[uint64]string{}
	received := set.receivedVotes()
	votes := 0
	set.visitByNode(func(node string) visitor {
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
				if ok && v.candidate != e.Peer &&
					(v.incarnation == n.incarnation || received[ballot{node, e.Term, v.candidate}]) {
					found.addAt(e, node, class.TwoVotesInTerm,
						"%s voted for both %s and %s in term %d. A node may vote for only one candidate per "+
							"term.", node, v.candidate, e.Peer, e.Term)
				}
				voted[e.Term] = vote{e.Peer, n.incarnation}
			}
		}
	})
	return fmt.Sprintf("%d terms with a leader, %d votes", len(leaders), votes), found
}

// vote is the vote that a node last cast in a term.
type vote struct {
	candidate   string
	incarnation int // which process of the node cast the vote
}

// receivedVotes returns the votes that reached another node. A vote request counts as delivering
// the candidate's vote for itself.
func (set *Set) receivedVotes() map[ballot]bool {
	received := map[ballot]bool{}
	for _, t := range set.traces {
		for i := range t.events {
			switch e := &t.events[i]; {
			case e.Ev == "recv vote_resp" && e.Detail == "":
				received[ballot{e.Peer, e.Term, t.node}] = true
			case e.Ev == "recv vote":
				received[ballot{e.Peer, e.Term, e.Peer}] = true
			case e.Ev == "become_leader":
				received[ballot{t.node, e.Term, t.node}] = true
			}
		}
	}
	return received
}

// checkVotes checks that a leader has the votes of a majority, of both memberships during a change,
// and a node votes only for candidates whose log is at least as up to date as its own (paper,
// §5.4.1).
func checkVotes(set *Set) (string, []Finding) {
	var found findings
	logs := set.candidateLogs()
	elections := 0
	set.visitByNode(func(node string) visitor {
		granted := map[ballot]bool{}
		campaigning := false // it became a candidate, and no event is missing since
		incomplete := false  // a gap or a kill may have removed a vote from the trace
		isFirstEvent := true
		return func(_, n *nodeState, e *event) {
			switch e.Ev {
			case "vote_granted":
				granted[ballot{node, e.Term, e.Peer}] = true
				if c, ok := logs[ballot{voter: e.Peer, term: e.Term}]; ok && n.log.known && n.log.newerThan(c) {
					found.addAt(e, node, class.VoteForShorterLog,
						"%s voted for %s in term %d, although the candidate's log was less up to date than "+
							"its own.\n"+
							"%s", node, e.Peer, e.Term, describeLastEntries(n, e.Peer, c))
				}
			case "send vote_resp":
				if !incomplete && e.Detail == "" && !granted[ballot{node, e.Term, e.Peer}] {
					found.addAt(e, node, class.VoteThatWasNotCast,
						"%s sent %s a vote for term %d, but never recorded that vote in its trace.\n"+
							"A vote_granted event should precede the response that grants a vote.",
						node, e.Peer, e.Term)
				}
			case "recv vote_resp":
				if e.Detail == "" {
					granted[ballot{e.Peer, e.Term, node}] = true
				}
			case "become_candidate":
				campaigning = true
			case "start", evGap:
				campaigning, incomplete = false, !isFirstEvent || e.Ev == evGap
			case "become_leader":
				elections++
				voters := n.members.lackingMajority(func(id string) bool {
					return granted[ballot{id, e.Term, node}]
				})
				if campaigning && voters != nil {
					found.addAt(e, node, class.ElectedWithoutMajority,
						"%s became leader of term %d, although it had not received votes from a majority of "+
							"%s.", node, e.Term, phrase.List(voters))
				}
			}
			isFirstEvent = false
		}
	})
	return fmt.Sprintf("%d elections", elections), append(found, checkVoteRefusals(set, logs)...)
}

// describeLastEntries returns a sentence about the logs of a voter and a candidate.
func describeLastEntries(n *nodeState, candidate string, last entryID) string {
	return fmt.Sprintf("The log of %s ended at index %d (term %d), and the log of %s at index %d "+
		"(term %d).", n.node, n.log.index, n.log.entryID.term, candidate, last.index, last.term)
}

// candidateLogs returns the last log entry of each candidate, keyed by a ballot with only the node
// and the term. A node that was killed before it saved the term may campaign in that term again
// with a different log, so nodes that campaigned twice in a term are left out.
func (set *Set) candidateLogs() map[ballot]entryID {
	logs := map[ballot]entryID{}
	set.visitByNode(func(node string) visitor {
		campaigned := map[uint64]bool{}
		return func(_, n *nodeState, e *event) {
			if e.Ev != "become_candidate" {
				return
			}
			key := ballot{voter: node, term: e.Term}
			if n.log.known && !campaigned[e.Term] {
				logs[key] = n.log.entryID
			} else {
				delete(logs, key)
			}
			campaigned[e.Term] = true
		}
	})
	return logs
}

// newerThan reports whether a log that ends with a is more up to date than a log that ends with b.
func (a entryID) newerThan(key entryID) bool {
	return a.term > key.term || a.term == key.term && a.index > key.index
}

// members is the membership that a node uses.
type members struct {
	// oldVoters is set only during joint consensus; voters is then the new configuration.
	voters, oldVoters, learners []string
	index                       uint64 // its index in the log; 0 if that is not known
	known                       bool   // false if the trace does not show the membership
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
	if len(m.oldVoters) > 0 {
		t.Joint = [][]string{m.oldVoters}
	}
	return t
}

// isVoter reports whether a node is a voter, of the old membership or the new one.
func (m *members) isVoter(id string) bool { return m.topology().Votes(id) }

// isMember reports whether a node is a member.
func (m *members) isMember(id string) bool { return m.topology().IsMember(id) }

// sameVoters reports whether o has the same voters.
func (m *members) sameVoters(o *members) bool {
	return slices.Equal(m.voters, o.voters) && slices.Equal(m.oldVoters, o.oldVoters)
}
