package trace

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/internal/finding/class"
)

// parseMembers reads a membership as traces have it: "n1 n2 n3", during a change "n4 n5 (old n1 n2
// n3)", with learners "n1 n2 (learning n3)". It sorts the voters.
func parseMembers(text string) members {
	var m members
	into := &m.voters
	for word := range strings.FieldsSeq(text) {
		switch word {
		case "(old":
			into = &m.old
			continue
		case "(learning":
			into = &m.learners
			continue
		}
		*into = append(*into, strings.TrimRight(word, ")"))
	}
	m.known = len(m.voters) > 0
	slices.Sort(m.voters)
	slices.Sort(m.old)
	return m
}

// judgeMemberships checks that a leader begins a change only when the previous change is committed,
// majorities of successive memberships overlap, and a membership that is discarded with the log is
// no longer used (thesis, §4.1 and §4.3). A learner must have a part of the log before it becomes a
// voter, or commits would wait for it (§4.2.1). See [judgeRestoredMembers] for restarts and
// snapshots, and [judgeJointEnds] for a change that stops halfway.
func judgeMemberships(all *Set) (string, []Finding) {
	found := findings(append(judgeRestoredMembers(all), judgeJointEnds(all)...))
	changes := 0
	all.each(func(node string) visitor {
		var stale uint64         // the index of a membership that was discarded and is still used
		has := map[string]bool{} // nodes that have acknowledged something to this leader
		return func(before, n *nodeState, e *event) {
			was, now := &before.members, &n.members
			switch e.Ev {
			case "start", evGap:
				stale = 0
			case "become_leader":
				clear(has)
			case "recv append_resp", "recv snapshot_resp":
				has[e.Peer] = has[e.Peer] || e.Detail == ""
			case "truncate":
				if now.known && now.index >= e.Index {
					stale = now.index
				}
			case "append":
				if stale > 0 {
					found.addAt(e, node, class.DiscardedMembershipInForce,
						"%s deleted the configuration entry at index %d from its log, but kept using it. It "+
							"should revert to the previous configuration.", node, stale)
				}
				stale = 0
			case "config":
				stale = 0
				if n.leads == 0 || !was.known || !now.known || was.same(now) {
					return
				}
				changes++
				for _, id := range was.learners {
					if all.kinds["recv append_resp"] && now.votes(id) && !has[id] {
						found.addAt(e, node, class.VoterThatHasNothing,
							"%s promoted the learner %s to voter before %[2]s had acknowledged any entry to it. "+
								"A learner should catch up first.\n"+
								"The promotion is at index %d (term %d).", node, id, e.Index, n.leads)
					}
				}
				if was.index > n.committed {
					found.addAt(e, node, class.ChangeBeforeLastWasCommitted,
						"%s, the leader of term %d, appended a configuration at index %d before the previous "+
							"configuration, at index %d, was committed.", node, n.leads, e.Index, was.index)
				}
				if !overlap(was, now) {
					found.addAt(e, node, class.MajoritiesWithoutCommonNode,
						"%s changed the voters from %s to %s in one step. Their majorities need not overlap, "+
							"so each could elect a leader.\n"+
							"The change is at index %d (term %d).", node, was, now, e.Index, n.leads)
				}
			}
		}
	})
	if changes == 0 {
		return "", found
	}
	return fmt.Sprintf("%d membership changes", changes), found
}

// A leader that commits jointCommits times or more, for at least jointTime, will never complete the
// change: completing it takes only one message to each node.
const (
	jointTime    = 2 * time.Second
	jointCommits = 20
)

// judgeJointEnds checks that once the joint membership is committed, the leader proceeds to the new
// membership (thesis, §4.3).
func judgeJointEnds(all *Set) []Finding {
	var found findings
	all.each(func(node string) visitor {
		var since time.Duration // when it first committed an entry after the current membership
		commits := 0            // since then
		return func(before, n *nodeState, e *event) {
			switch {
			case n.leads != before.leads, e.Ev == evGap, e.Ev == "config", e.Ev == "transfer":
				commits = 0
			case e.Ev != "commit", n.leads == 0, len(n.members.old) == 0, e.Index < n.members.index:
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
					node, n.leads, rounded(e.Time-since), &n.members)
				n.members.old = nil // report it once
				commits = 0
			}
		}
	})
	return found
}

// overlap reports whether every majority of a has a node in common with every majority of b. It
// tries to divide the nodes between two such majorities. Nodes that are in the same sets of voters
// are interchangeable, so only their number on each side matters.
func overlap(a, b *members) bool {
	sets := [...][]string{a.voters, a.old, b.voters, b.old}
	all := slices.Concat(sets[:]...)
	slices.Sort(all)
	alike := map[[len(sets)]bool][]string{}
	for _, id := range slices.Compact(all) {
		var in [len(sets)]bool
		for i, set := range sets {
			in[i] = slices.Contains(set, id)
		}
		alike[in] = append(alike[in], id)
	}
	var divisible func(groups [][]string, forA []string) bool
	divisible = func(groups [][]string, forA []string) bool {
		if len(groups) == 0 {
			in := func(id string) bool { return slices.Contains(forA, id) }
			return a.lackingMajority(in) == nil &&
				b.lackingMajority(func(id string) bool { return !in(id) }) == nil
		}
		for n := range len(groups[0]) + 1 {
			if divisible(groups[1:], slices.Concat(forA, groups[0][:n])) {
				return true
			}
		}
		return false
	}
	return !divisible(slices.Collect(maps.Values(alike)), nil)
}

func (m *members) String() string {
	s := "{" + strings.Join(m.voters, ", ") + "}"
	if len(m.old) > 0 {
		s = "{" + strings.Join(m.old, ", ") + "} (old) and " + s + " (new)"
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
