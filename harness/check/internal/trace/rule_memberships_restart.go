package trace

import (
	"maps"
	"slices"
	"sort"

	"github.com/raftcheck/raftcheck/internal/finding/class"
)

// judgeRestoredMembers checks that after a restart a node uses the last membership in its log, and
// after installing a snapshot the membership of the snapshot (thesis, §4.1 and §5.1).
func judgeRestoredMembers(all *Set) []Finding {
	var found findings
	changes := map[uint64]members{} // committed memberships, by index
	complete := true                // no change can be missing
	for _, t := range all.traces {
		k := memberLog{}
		for i := range t.events {
			e := &t.events[i]
			if e.Ev == "start" && i > 0 {
				if want, differs := k.restarted(e); differs && k.complete(e) {
					found.add(t.node, class.MembershipForgottenByRestart,
						"%s restarted with the voters %s, although its latest configuration was %s.%s",
						t.node, new(parseMembers(e.Detail)), &want, want.describeIndex())
				} else if differs {
					complete = false
				}
			}
			k.update(e)
			if e.Ev == "commit" {
				k.commit(changes)
			}
		}
		complete = complete && t.gaps == 0
	}
	if complete {
		found = append(found, judgeInstalled(all, changes)...)
	}
	return found
}

// judgeInstalled compares memberships from snapshots with the changes that the snapshots cover.
func judgeInstalled(all *Set, changes map[uint64]members) []Finding {
	var found findings
	places := slices.Sorted(maps.Keys(changes))
	all.each(func(node string) visitor {
		installed := false // the last event was a snapshot from a leader
		return func(_, n *nodeState, e *event) {
			taken := installed && e.Ev == "config" && n.members.known
			installed = e.Ev == "snapshot" && e.Detail == "installed"
			if !taken {
				return
			}
			covered := sort.Search(len(places), func(i int) bool { return places[i] > e.Index })
			if covered == 0 {
				return // they are the first members, which are not in the log
			}
			if want := changes[places[covered-1]]; !want.same(&n.members) {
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
	settled   bool // the trace shows all appended members; a leader prints them after the entry
}

func (k *memberLog) update(e *event) {
	k.tail.update(e)
	switch e.Ev {
	case "start":
		m, log := parseMembers(e.Detail), k.log
		*k = memberLog{tail: k.tail, settled: true}
		if n := len(log); n > 0 && log[n-1].same(&m) {
			k.log = log // its indices are known
		} else if m.known {
			k.log = append(k.log, m)
		}
	case evGap:
		*k = memberLog{}
	case "append":
		k.settled = false
	case "truncate":
		k.cut(e.Index)
	case "config":
		k.cut(e.Index)
		m := parseMembers(e.Detail)
		if len(k.log) > 0 {
			m.index = e.Index
		}
		k.log = append(k.log, m)
	case "snapshot":
		if e.Detail == "installed" {
			k.log, k.tail = nil, logTail{} // it may not be on disk yet
		}
	case "commit":
		k.committed, k.settled = max(k.committed, e.Index), true
	default:
		k.settled = true
	}
}

// cut discards the memberships from index on.
func (k *memberLog) cut(index uint64) {
	k.log = slices.DeleteFunc(k.log, func(m members) bool { return m.index > 0 && m.index >= index })
}

// commit adds the changes that are committed.
func (k *memberLog) commit(changes map[uint64]members) {
	for _, m := range k.log {
		if m.index > 0 && m.index <= k.committed {
			changes[m.index] = m
		}
	}
}

// restarted reports whether a process starts with another membership than the last membership in
// its log.
func (k *memberLog) restarted(e *event) (want members, differs bool) {
	k.cut(e.Index + 1) // the entries did not reach the disk
	now := parseMembers(e.Detail)
	if len(k.log) == 0 || !now.known {
		return want, false
	}
	want = k.log[len(k.log)-1]
	return want, want.known && !want.same(&now)
}

// complete reports whether a process starts with the log that the trace showed: logs with the same
// last entry are equal.
func (k *memberLog) complete(e *event) bool {
	return k.settled && k.tail.known && k.tail.entryID == entryID{index: e.Index, term: e.Term}
}
