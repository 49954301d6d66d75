package trace

import (
	"maps"
	"slices"
	"sort"

	"github.com/raftcheck/raftcheck/harness/finding/class"
)

// checkRestoredMembers checks that after a restart a node uses the last membership in its log, and
// after installing a snapshot the membership of the snapshot (thesis, §4.1 and §5.1).
func checkRestoredMembers(set *Set) []Finding {
	var found findings
	changes := map[uint64]members{} // committed memberships, by index
	complete := true                // the traces show every membership change
	for _, t := range set.traces {
		l := memberLog{}
		for i := range t.events {
			e := &t.events[i]
			if e.Ev == "start" && i > 0 {
				if want, differs := l.restart(e); differs && l.matchesStart(e) {
					found.addAt(e, t.node, class.MembershipForgottenByRestart,
						"%s restarted with the voters %s, although its latest configuration was %s.%s",
						t.node, new(parseMembers(e.Detail)), &want, want.describeIndex())
				} else if differs {
					complete = false
				}
			}
			l.update(e)
			if e.Ev == "commit" {
				l.collectCommitted(changes)
			}
		}
		complete = complete && t.gaps == 0
	}
	if complete {
		found = append(found, checkSnapshotMembers(set, changes)...)
	}
	return found
}

// checkSnapshotMembers checks that a node that installs a snapshot adopts the last membership that
// the snapshot covers. changes holds the committed memberships, by index.
func checkSnapshotMembers(set *Set, changes map[uint64]members) []Finding {
	var found findings
	indices := slices.Sorted(maps.Keys(changes))
	set.visitByNode(func(node string) visitor {
		installed := false // the last event was a snapshot from a leader
		return func(_, n *nodeState, e *event) {
			fromSnapshot := installed && e.Ev == "config" && n.members.known
			installed = e.Ev == "snapshot" && e.Detail == "installed"
			if !fromSnapshot {
				return
			}
			covered := sort.Search(len(indices), func(i int) bool { return indices[i] > e.Index })
			if covered == 0 {
				return // the snapshot has the initial membership, which is not in the log
			}
			if want := changes[indices[covered-1]]; !want.sameVoters(&n.members) {
				found.addAt(e, node, class.MembershipNotTakenFromSnapshot,
					"%s used the voters %s after installing a snapshot up to index %d, although the "+
						"configuration at that index was %s.%s",
					node, &n.members, e.Index, &want, want.describeIndex())
			}
		}
	})
	return found
}

// memberLog tracks the memberships in a node's log, as far as its trace shows them.
type memberLog struct {
	log       []members // oldest first; index 0 if from a start or a snapshot
	tail      logTail
	committed uint64
	// upToDate is false right after an append event. A leader prints a config event only after the
	// append of its entry, so log may still lack that membership.
	upToDate bool
}

func (l *memberLog) update(e *event) {
	l.tail.update(e)
	switch e.Ev {
	case "start":
		m, log := parseMembers(e.Detail), l.log
		*l = memberLog{tail: l.tail, upToDate: true}
		if n := len(log); n > 0 && log[n-1].sameVoters(&m) {
			l.log = log // keep the earlier records, which have log indices
		} else if m.known {
			l.log = append(l.log, m)
		}
	case evGap:
		*l = memberLog{}
	case "append":
		l.upToDate = false
	case "truncate":
		l.truncate(e.Index)
	case "config":
		l.truncate(e.Index)
		m := parseMembers(e.Detail)
		if len(l.log) > 0 {
			m.index = e.Index
		}
		l.log = append(l.log, m)
	case "snapshot":
		if e.Detail == "installed" {
			l.log, l.tail = nil, logTail{} // the snapshot may not be on disk yet
		}
	case "commit":
		l.committed, l.upToDate = max(l.committed, e.Index), true
	default:
		l.upToDate = true
	}
}

// truncate discards the memberships from index on.
func (l *memberLog) truncate(index uint64) {
	l.log = slices.DeleteFunc(l.log, func(m members) bool { return m.index > 0 && m.index >= index })
}

// collectCommitted adds the committed memberships to changes, by index.
func (l *memberLog) collectCommitted(changes map[uint64]members) {
	for _, m := range l.log {
		if m.index > 0 && m.index <= l.committed {
			changes[m.index] = m
		}
	}
}

// restart processes the start event e. It returns the last membership in the node's log, and
// whether the node started with a different membership.
func (l *memberLog) restart(e *event) (want members, differs bool) {
	l.truncate(e.Index + 1) // later entries did not reach the disk
	restored := parseMembers(e.Detail)
	if len(l.log) == 0 || !restored.known {
		return want, false
	}
	want = l.log[len(l.log)-1]
	return want, want.known && !want.sameVoters(&restored)
}

// matchesStart reports whether l describes exactly the log with which the node starts in e. It
// compares only the last entries, since logs with the same last entry are equal.
func (l *memberLog) matchesStart(e *event) bool {
	return l.upToDate && l.tail.known && l.tail.entryID == entryID{index: e.Index, term: e.Term}
}
