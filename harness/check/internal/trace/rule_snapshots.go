package trace

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// checkSnapshots checks that a snapshot contains only committed entries, and never replaces a newer
// snapshot (paper, §7).
func checkSnapshots(set *Set) (string, []Finding) {
	var found findings
	commits := set.committedEntries()
	snapshots := 0
	set.visitByNode(func(node string) visitor {
		var committed uint64    // the highest index that this node knows to be committed
		var lastSnapshot uint64 // the index of its latest snapshot since its start
		hadGap := false         // a commit may be among missing events
		return func(before, _ *nodeState, e *event) {
			switch e.Ev {
			case "start", evGap:
				lastSnapshot, hadGap = 0, hadGap || e.Ev == evGap
			case "commit":
				committed = max(committed, e.Index)
			}
			if e.Ev != "snapshot" {
				return
			}
			snapshots++
			if e.Detail == "" && e.Index > committed && !hadGap {
				found.addAt(e, node, class.SnapshotOfUncommittedEntries,
					"%s took a snapshot up to index %d, although it had committed only up to index %d.",
					node, e.Index, committed)
			}
			log := &before.log
			logTerm, known := set.lineage.termAt(log.entryID, e.Index)
			matchesLog := log.known && known && logTerm == e.Term
			if e.Detail == "installed" && matchesLog && log.index > e.Index {
				found.addAt(e, node, class.EntriesBehindSnapshotLost,
					"%s installed a snapshot up to index %d and discarded its log up to index %d. The "+
						"snapshot matched its log, so it should have kept the later entries.",
					node, e.Index, log.index)
			}
			if e.Index < lastSnapshot {
				found.addAt(e, node, class.SnapshotWentBack,
					"%s replaced its snapshot up to index %d with an older snapshot up to index %d.",
					node, lastSnapshot, e.Index)
			}
			lastSnapshot, committed = max(lastSnapshot, e.Index), max(committed, e.Index)
			// The first commit at or after the snapshot's index determines which term belongs there.
			i, _ := slices.BinarySearchFunc(commits, entryID{index: e.Index}, byIndex)
			if i == len(commits) {
				return
			}
			if term, known := set.lineage.termAt(commits[i], e.Index); known && term != e.Term {
				found.addAt(e, node, class.SnapshotOfAnotherLog,
					"A snapshot on %s ended at index %d with an entry from term %d, although the entry "+
						"committed at that index was from term %d.", node, e.Index, e.Term, term)
			}
		}
	})
	return phrase.Count(snapshots, "snapshot"), found
}

// committedEntries returns the entries that commit events name, sorted by index.
func (set *Set) committedEntries() []entryID {
	var entries []entryID
	for _, t := range set.traces {
		for i := range t.events {
			if e := &t.events[i]; e.Ev == "commit" {
				entries = append(entries, entryID{e.Index, e.Term})
			}
		}
	}
	slices.SortFunc(entries, byIndex)
	return slices.Compact(entries)
}

func byIndex(entry, b entryID) int { return cmp.Compare(entry.index, b.index) }

// checkSessions checks that a request of a session changes the state once, even if it is in the log
// several times; repetitions get the first response (thesis, §6.3).
func checkSessions(set *Set) (string, []Finding) {
	type request struct{ session, number uint64 }
	var found findings
	first := map[request]*appliedEntry{}
	retries := 0
	for _, index := range set.applied.indices() {
		entry := set.applied.entries[index]
		if entry.Session == 0 || entry.Request == 0 {
			continue
		}
		r := request{entry.Session, entry.Request}
		original := first[r]
		if original == nil {
			first[r] = entry
			continue
		}
		retries++
		if original.changedState() && entry.changedState() {
			found.add(entry.Node, class.RequestCarriedOutTwice,
				"Request %d of client session %d changed the state twice, at log indices %d and %d. A "+
					"retry should only return the first response.",
				entry.Request, entry.Session, original.Index, entry.Index).Line = entry.line
		}
	}
	return fmt.Sprintf("%s in client sessions, %d of them retried",
			phrase.Count(len(first), "request"), retries),
		found
}

// changedState reports whether the entry is known to have changed the state. A version is the index
// of the last change, so such an entry reports its own index as the version.
func (entry *appliedEntry) changedState() bool { return entry.Version == entry.Index }
