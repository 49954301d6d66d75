package trace

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/class"
)

// checkLogMatching checks that two logs with the same entry are equal up to that entry, and logs
// have no holes (paper, §5.3).
func checkLogMatching(set *Set) (string, []Finding) {
	var found findings
	appends := 0
	set.visitByNode(func(node string) visitor {
		return func(before, _ *nodeState, e *event) {
			if e.Ev == "append" && e.First > 0 {
				appends++
				set.checkAppend(&found, before, e)
			}
		}
	})
	return fmt.Sprintf("%d appends of %d terms", appends, len(set.lineage)),
		append(found, checkProgress(set)...)
}

// checkAppend checks an append to the log of a node.
func (set *Set) checkAppend(found *findings, n *nodeState, e *event) {
	l := set.lineage
	old, known := n.log.entryID, n.log.known
	if !known {
		old, known = n.log.beforeTruncate, n.log.beforeTruncate.index > 0
	}
	start, hasLeader := l[e.Term]
	ownTerm, leaderTerm, termsKnown := l.termsAt(old, entryID{e.Index, e.Term}, e.First-1)
	switch {
	case hasLeader && e.Index < start.firstIndex:
		found.addAt(e, n.node, class.EntryThatNoLeaderMade,
			"%s appended an entry from term %d at index %d, although the leader of that term created "+
				"entries only from index %d on.", n.node, e.Term, e.Index, start.firstIndex)
	// If the traces do not show snapshots, an unseen snapshot might have filled the hole.
	case known && e.First > n.log.index+1 && set.hasEvent["snapshot"]:
		found.addAt(e, n.node, class.HoleInLog,
			"%s appended entries starting at index %d, although its log ended at index %d.",
			n.node, e.First, n.log.index)
	case known && termsKnown && ownTerm != leaderTerm:
		found.addAt(e, n.node, class.LogsDifferBeforeSameEntry,
			"%s accepted AppendEntries although the preceding entry did not match: index %d had term %d "+
				"in its log, but term %d in the leader's.\n"+
				"The accepted entries ended at index %d (term %d).",
			n.node, e.First-1, ownTerm, leaderTerm, e.Index, e.Term)
	}
}

// checkProgress checks that after each refusal a leader tries an earlier entry, until it finds an
// entry that both logs have (paper, §5.3).
func checkProgress(set *Set) []Finding {
	type refusal struct {
		index uint64 // the follower's hint: the last index at which the logs may match
		times int
	}
	var found findings
	set.visitByNode(func(node string) visitor {
		refusals := map[string]refusal{}
		return func(before, n *nodeState, e *event) {
			if before.leaderTerm != n.leaderTerm {
				clear(refusals)
			}
			if e.Ev != "recv append_resp" || e.Term != n.leaderTerm {
				return
			}
			r := refusals[e.Peer]
			if e.Detail == "" || r.index != e.Index {
				r = refusal{index: e.Index}
			}
			if e.Detail != "" {
				r.times++
			}
			refusals[e.Peer] = r
			if r.times == maxRefusals {
				found.addAt(e, node, class.NoProgress,
					"%s, the leader of term %d, kept sending AppendEntries that %s rejected at index %d "+
						"(%d times in a row). The leader should have retried with earlier entries.",
					node, n.leaderTerm, e.Peer, e.Index, r.times)
			}
		}
	})
	return found
}

// maxRefusals is the number of identical refusals in a row that prove that a leader makes no
// progress. It exceeds the number of messages that can be in flight at once.
const maxRefusals = 1000

// committedEntry is an entry that some node considers committed.
type committedEntry struct {
	entryID
	node string
	line int // the line of the node's log that reports the commit, or 0
}

// checkCommits checks that once a node considers an entry committed, no node commits another entry
// at its index, and no node discards the entry (log matching and state machine safety, paper §5.3
// and §5.4.3).
func checkCommits(set *Set) (string, []Finding) {
	var found findings
	firstCommits := map[uint64]committedEntry{}
	set.visitByNode(func(node string) visitor {
		// maxCommitted is the highest entry that the node committed, across restarts. After a kill, its
		// commit index may be lower, since the index need not have reached the disk.
		var maxCommitted entryID
		return func(before, _ *nodeState, e *event) {
			switch e.Ev {
			case "truncate":
				ownTerm, committedTerm, termsKnown := set.lineage.termsAt(
					before.log.entryID, maxCommitted, e.Index)
				sameTerm := before.log.known && termsKnown && ownTerm == committedTerm
				committedBeforeRestart := e.Index <= maxCommitted.index && sameTerm
				if e.Index <= before.committed || committedBeforeRestart {
					found.addAt(e, node, class.CommittedEntryDiscarded,
						"%s deleted its log entries from index %d on, although it had committed up to index "+
							"%d.", node, e.Index, maxCommitted.index)
				}
			case "commit":
				if e.Index > maxCommitted.index {
					maxCommitted = entryID{e.Index, e.Term}
				}
				commit := committedEntry{entryID{e.Index, e.Term}, node, e.Line}
				if entry, known := firstCommits[e.Index]; known && entry.term != e.Term {
					found.addCommitConflict(entry, commit, e.Term)
				} else if !known {
					firstCommits[e.Index] = commit
				}
			}
		}
	})
	// All committed entries must belong to one log: each must have the previous one as an ancestor.
	var last committedEntry
	for _, index := range slices.Sorted(maps.Keys(firstCommits)) {
		entry := firstCommits[index]
		if term, known := set.lineage.termAt(entry.entryID, last.index); known && term != last.term {
			found.addCommitConflict(last, entry, term)
		}
		last = entry
	}
	return fmt.Sprintf("%d commits", len(firstCommits)), found
}

func (f *findings) addCommitConflict(entry, other committedEntry, term uint64) {
	f.add(other.node, class.TwoEntriesCommitted,
		"At index %d, %s committed an entry from term %d, but %s committed an entry from term %d. All "+
			"nodes must commit the same entry.",
		entry.index, entry.node, entry.term, other.node, term).Line = other.line
}

// checkLeaderCompleteness checks that a new leader has every entry that leaders of earlier terms
// committed (paper, §5.4.3).
func checkLeaderCompleteness(set *Set) (string, []Finding) {
	var found findings
	commits := set.lastCommits()
	leaders := 0
	set.visitByNode(func(node string) visitor {
		return func(_, n *nodeState, e *event) {
			if e.Ev != "become_leader" {
				return
			}
			leaders++
			for _, commit := range commits {
				if commit.term >= e.Term {
					break
				}
				term, known := set.lineage.termAt(n.log.entryID, commit.index)
				termDiffers := n.log.known && known && term != commit.term
				if e.Index >= commit.index && !termDiffers {
					continue
				}
				found.addAt(e, node, class.CommittedEntryMissing,
					"%s became leader of term %d without the entry at index %d that %s had committed in "+
						"term %d. A leader must have every committed entry.\n"+
						"The new leader's log ended at index %d.",
					node, e.Term, commit.index, commit.node, commit.term, e.Index)
			}
		}
	})
	return fmt.Sprintf("%d elections", leaders), found
}

// lastCommits returns the last entry that each leader committed, in order of terms. A leader only
// counts acknowledgements of entries of its own term, so that entry has the leader's term (paper,
// §5.4.2).
func (set *Set) lastCommits() []committedEntry {
	lastIndex := map[committedEntry]uint64{} // by leader and term; the index in the key is 0
	set.visitByNode(func(node string) visitor {
		return func(_, n *nodeState, e *event) {
			if e.Ev == "commit" && n.leaderTerm > 0 && e.Term == n.leaderTerm {
				entry := committedEntry{entryID: entryID{term: n.leaderTerm}, node: node}
				lastIndex[entry] = max(lastIndex[entry], e.Index)
			}
		}
	})
	var commits []committedEntry
	for entry, index := range lastIndex {
		entry.index = index
		commits = append(commits, entry)
	}
	slices.SortFunc(commits, func(a, start committedEntry) int {
		return cmp.Or(cmp.Compare(a.term, start.term), cmp.Compare(a.node, start.node))
	})
	return commits
}

// checkLeaderAppends checks that a leader never discards entries of its own log, and advances its
// commit index only to an entry of its own term (paper, §5.3 and §5.4.2).
func checkLeaderAppends(set *Set) (string, []Finding) {
	var found findings
	leaders := 0
	set.visitByNode(func(node string) visitor {
		var maxLeaderTerm uint64 // the highest term in which the node led
		return func(_, n *nodeState, e *event) {
			switch {
			case e.Ev == "become_leader":
				if e.Term < maxLeaderTerm {
					found.addAt(e, node, class.TermWentBack,
						"%s became leader of term %d after it had been leader of term %d. A node's term must "+
							"never decrease.", node, e.Term, maxLeaderTerm)
				}
				leaders++
				maxLeaderTerm = max(maxLeaderTerm, e.Term)
			case e.Ev == "truncate" && n.leaderTerm > 0:
				found.addAt(e, node, class.LeaderDiscardedEntries,
					"%s deleted its log entries from index %d on while it was leader of term %d. A leader "+
						"may only append to its log.", node, e.Index, n.leaderTerm)
			case e.Ev == "commit" && n.leaderTerm > 0 && e.Term != n.leaderTerm:
				found.addAt(e, node, class.OldTermCommitted,
					"%s, the leader of term %d, advanced its commit index to %d, an entry from term %d. A "+
						"leader may advance it only to an entry from its own term.\n"+
						"A later leader can still overwrite such an entry (Raft paper, figure 8).",
					node, n.leaderTerm, e.Index, e.Term)
			}
		}
	})
	return fmt.Sprintf("%d elections", leaders), found
}
