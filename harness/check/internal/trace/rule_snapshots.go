package trace

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// judgeSnapshots checks that a snapshot contains only committed entries, and never replaces a newer
// snapshot (paper, §7).
func judgeSnapshots(all *Set) (string, []Finding) {
	var found findings
	decided := all.committed()
	snapshots := 0
	all.each(func(node string) visitor {
		var committed uint64 // as far as this node knows
		var last uint64      // its latest snapshot since its start
		blind := false       // a commit may be among missing events
		return func(before, _ *nodeState, e *event) {
			switch e.Ev {
			case "start", evGap:
				last, blind = 0, blind || e.Ev == evGap
			case "commit":
				committed = max(committed, e.Index)
			}
			if e.Ev != "snapshot" {
				return
			}
			snapshots++
			if e.Detail == "" && e.Index > committed && !blind {
				found.addAt(e, node, class.SnapshotOfUncommittedEntries,
					"%s took a snapshot up to index %d, although it had committed only up to index %d.",
					node, e.Index, committed)
			}
			log := &before.log
			if term, known := all.lineage.term(log.entryID, e.Index); e.Detail == "installed" && log.known &&
				known && term == e.Term && log.index > e.Index {
				found.addAt(e, node, class.EntriesBehindSnapshotLost,
					"%s installed a snapshot up to index %d and discarded its log up to index %d. The "+
						"snapshot matched its log, so it should have kept the later entries.",
					node, e.Index, log.index)
			}
			if e.Index < last {
				found.addAt(e, node, class.SnapshotWentBack,
					"%s replaced its snapshot up to index %d with an older snapshot up to index %d.",
					node, last, e.Index)
			}
			last, committed = max(last, e.Index), max(committed, e.Index)
			i, _ := slices.BinarySearchFunc(decided, entryID{index: e.Index}, byIndex)
			if i == len(decided) {
				return
			}
			if term, known := all.lineage.term(decided[i], e.Index); known && term != e.Term {
				found.addAt(e, node, class.SnapshotOfAnotherLog,
					"A snapshot on %s ended at index %d with an entry from term %d, although the entry "+
						"committed at that index was from term %d.", node, e.Index, e.Term, term)
			}
		}
	})
	return phrase.Count(snapshots, "snapshot"), found
}

// committed returns all commits in the traces, by index.
func (all *Set) committed() []entryID {
	var ends []entryID
	for _, t := range all.traces {
		for i := range t.events {
			if e := &t.events[i]; e.Ev == "commit" {
				ends = append(ends, entryID{e.Index, e.Term})
			}
		}
	}
	slices.SortFunc(ends, byIndex)
	return slices.Compact(ends)
}

func byIndex(a, b entryID) int { return cmp.Compare(a.index, b.index) }

// judgeSessions checks that a request of a session changes the state once, even if it is in the log
// several times; repetitions get the first response (thesis, §6.3).
func judgeSessions(all *Set) (string, []Finding) {
	type request struct{ session, number uint64 }
	var found findings
	first := map[request]*appliedEntry{}
	again := 0
	for _, index := range all.applied.indices() {
		a := all.applied.entries[index]
		if a.Session == 0 || a.Request == 0 {
			continue
		}
		r := request{a.Session, a.Request}
		f := first[r]
		if f == nil {
			first[r] = a
			continue
		}
		again++
		if f.changed() && a.changed() {
			found.add(a.Node, class.RequestCarriedOutTwice,
				"Request %d of client session %d changed the state twice, at log indices %d and %d. A "+
					"retry should only return the first response.", a.Request, a.Session, f.Index, a.Index)
		}
	}
	return fmt.Sprintf("%s in client sessions, %d of them retried",
			phrase.Count(len(first), "request"), again),
		found
}

// changed reports whether an entry is known to have changed the state: then the resulting version
// is its index.
func (a *appliedEntry) changed() bool { return a.Version == a.Index }
