package trace

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/class"
)

// parseMembers parses a membership in a trace, and sorts the voters. The forms are "n1 n2 n3", "n4
// n5 (old n1 n2 n3)" during joint consensus, and "n1 n2 (learning n3)" with learners.
func parseMembers(text string) members {
	var m members
	into := &m.voters
	for word := range strings.FieldsSeq(text) {
		switch word {
		case "(old":
			into = &m.oldVoters
			continue
		case "(learning":
			into = &m.learners
			continue
		}
		*into = append(*into, strings.TrimRight(word, ")"))
	}
	m.known = len(m.voters) > 0
	slices.Sort(m.voters)
	slices.Sort(m.oldVoters)
	return m
}

// checkMemberships checks the rules for membership changes (Raft thesis, §4.1 and §4.3). A leader
// begins a change only when the previous change is committed. Majorities of successive memberships
// overlap. A node stops using a membership whose entry it has truncated. A learner has acknowledged
// entries before it becomes a voter, or commits would wait for it (§4.2.1). See
// [checkRestoredMembers] for restarts and snapshots, and [checkJointConsensusEnds] for a change
// that stops halfway.
func checkMemberships(set *Set) (string, []Finding) {
	found := findings(append(checkRestoredMembers(set), checkJointConsensusEnds(set)...))
	changes := 0
	set.visitByNode(func(node string) visitor {
		var staleIndex uint64         // the index of a membership that was discarded and is still used
		hasAcked := map[string]bool{} // nodes that have acknowledged something to this leader
		return func(before, n *nodeState, e *event) {
			prev, next := &before.members, &n.members
			switch e.Ev {
			case "start", evGap:
				staleIndex = 0
			case "become_leader":
				clear(hasAcked)
			case "recv append_resp", "recv snapshot_resp":
				hasAcked[e.Peer] = hasAcked[e.Peer] || e.Detail == ""
			case "truncate":
				if next.known && next.index >= e.Index {
					staleIndex = next.index
				}
			case "append":
				if staleIndex > 0 {
					found.addAt(e, node, class.DiscardedMembershipInForce,
						"%s deleted the configuration entry at index %d from its log, but kept using it. It "+
							"should revert to the previous configuration.", node, staleIndex)
				}
				staleIndex = 0
			case "config":
				staleIndex = 0
				if n.leaderTerm == 0 || !prev.known || !next.known || prev.sameVoters(next) {
					return
				}
				changes++
				for _, id := range prev.learners {
					if set.hasEvent["recv append_resp"] && next.isVoter(id) && !hasAcked[id] {
						found.addAt(e, node, class.VoterThatHasNothing,
							"%s promoted the learner %s to voter before %[2]s had acknowledged any entry to it. "+
								"A learner should catch up first.\n"+
								"The promotion is at index %d (term %d).", node, id, e.Index, n.leaderTerm)
					}
				}
				if prev.index > n.committed {
					found.addAt(e, node, class.ChangeBeforeLastWasCommitted,
						"%s, the leader of term %d, appended a configuration at index %d before the previous "+
							"configuration, at index %d, was committed.", node, n.leaderTerm, e.Index, prev.index)
				}
				if !majoritiesOverlap(prev, next) {
					found.addAt(e, node, class.MajoritiesWithoutCommonNode,
						"%s changed the voters from %s to %s in one step. Their majorities need not overlap, "+
							"so each could elect a leader.\n"+
							"The change is at index %d (term %d).", node, prev, next, e.Index, n.leaderTerm)
				}
			}
		}
	})
	if changes == 0 {
		return "", found
	}
	return fmt.Sprintf("%d membership changes", changes), found
}

// A leader counts as stuck in joint consensus once it has stayed there for jointTime and has
// advanced its commit index jointCommits times. Leaving takes only one message to each node.
const (
	jointTime    = 2 * time.Second
	jointCommits = 20
)

// checkJointConsensusEnds checks that once the joint membership is committed, the leader proceeds
// to the new membership (thesis, §4.3).
func checkJointConsensusEnds(set *Set) []Finding {
	var found findings
	set.visitByNode(func(node string) visitor {
		var since time.Duration // when it first committed an entry after the current membership
		commits := 0            // since then
		return func(before, n *nodeState, e *event) {
			switch {
			case n.leaderTerm != before.leaderTerm, e.Ev == evGap, e.Ev == "config", e.Ev == "transfer":
				commits = 0
			case e.Ev != "commit", n.leaderTerm == 0, len(n.members.oldVoters) == 0,
				e.Index < n.members.index:
			case commits == 0:
				since, commits = e.Time, 1
			default:
				commits++
			}
			if commits >= jointCommits && e.Time-since >= jointTime {
				found.addAt(e, node, class.ChangeOfMembersNeverEnds,
					"%s, the leader of term %d, stayed in joint consensus for %v after the joint "+
						"configuration was committed. It should have appended the new configuration.\n"+
						"It kept committing entries with the voters %s.",
					node, n.leaderTerm, rounded(e.Time-since), &n.members)
				n.members.oldVoters = nil // report it once
				commits = 0
			}
		}
	})
	return found
}

// majoritiesOverlap reports whether every majority of a has a node in common with every majority of
// b. It tries to divide the nodes between two such majorities. Nodes that are in the same sets of
// voters are interchangeable, so only their number on each side matters.
func majoritiesOverlap(a, b *members) bool {
	sets := [...][]string{a.voters, a.oldVoters, b.voters, b.oldVoters}
	all := slices.Concat(sets[:]...)
	slices.Sort(all)
	bySets := map[[len(sets)]bool][]string{}
	for _, id := range slices.Compact(all) {
		var in [len(sets)]bool
		for i, set := range sets {
			in[i] = slices.Contains(set, id)
		}
		bySets[in] = append(bySets[in], id)
	}
	// canSplit reports whether the nodes in groups can be divided so that one side, together with
	// forA, is a majority of a, and all other nodes are a majority of b.
	var canSplit func(groups [][]string, forA []string) bool
	canSplit = func(groups [][]string, forA []string) bool {
		if len(groups) == 0 {
			in := func(id string) bool { return slices.Contains(forA, id) }
			return a.lackingMajority(in) == nil &&
				b.lackingMajority(func(id string) bool { return !in(id) }) == nil
		}
		for n := range len(groups[0]) + 1 {
			if canSplit(groups[1:], slices.Concat(forA, groups[0][:n])) {
				return true
			}
		}
		return false
	}
	return !canSplit(slices.Collect(maps.Values(bySets)), nil)
}

func (m *members) String() string {
	s := "{" + strings.Join(m.voters, ", ") + "}"
	if len(m.oldVoters) > 0 {
		s = "{" + strings.Join(m.oldVoters, ", ") + "} (old) and " + s + " (new)"
	}
	return s
}

// describeIndex returns a line of evidence with the index of m, or "" if that is not known.
func (m *members) describeIndex() string {
	if m.index == 0 {
		return ""
	}
	return fmt.Sprintf("\nThat configuration was appended at index %d.", m.index)
}
