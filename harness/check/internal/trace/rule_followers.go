package trace

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/raftcheck/raftcheck/internal/finding/class"
)

// judgeFollowers checks that a follower commits only entries that its leader has, and only after a
// leader committed them (paper, figure 2: up to the lower of the leader's commit index and the last
// entry that matches the leader's).
func judgeFollowers(all *Set) (string, []Finding) {
	var found findings
	limits := all.commitLimits()
	commits := 0
	all.each(func(node string) visitor {
		return func(_, n *nodeState, e *event) {
			if e.Ev != "commit" || n.follows == 0 {
				return
			}
			commits++
			leaders := entryID{math.MaxUint64, n.follows} // however long its log is
			if theirs, known := all.lineage.term(leaders, e.Index); known && theirs != e.Term {
				found.addAt(e, node, class.CommittedWhatItsLeaderDoesNotHave,
					"%s committed an entry from term %d at index %d, although its leader's entry at that "+
						"index was from term %d.\n"+
						"It was following the leader of term %d.", node, e.Term, e.Index, theirs, n.follows)
			} else if limit, known := limits[n.follows]; known && e.Index > limit {
				found.addAt(e, node, class.CommittedBeforeItsLeader,
					"%s, a follower in term %d, committed index %d, although no leader had committed beyond "+
						"index %d.", node, n.follows, e.Index, limit)
			}
		}
	})
	return fmt.Sprintf("%d commits by followers", commits), found
}

// reportTerms reports whether followers print each new term: none appends entries of a later term
// before that.
func (all *Set) reportTerms() bool {
	for _, t := range all.traces {
		var term uint64
		for i := range t.events {
			switch e := &t.events[i]; e.Ev {
			case "become_follower", "become_leader":
				term = e.Term
			case "start", evGap:
				term = 0
			case "append":
				if term > 0 && e.Term > term {
					return false
				}
			}
		}
	}
	return true
}

// commitLimits returns for each term the highest index that the leaders of that term and of earlier
// terms committed. If no trace shows how a leadership ended, there is no limit from its term on.
func (all *Set) commitLimits() map[uint64]uint64 {
	limits := map[uint64]uint64{}
	last := uint64(0) // entries from before the trace may have been committed
	all.each(func(string) visitor {
		return func(before, n *nodeState, e *event) {
			if _, known := limits[e.Term]; !known && (e.Ev == "append" || e.Ev == "commit") {
				limits[e.Term] = math.MaxUint64 // until its leader's trace shows it
			}
			switch {
			case e.Ev == "start" && n.process == 1:
				last = max(last, e.Index)
			case e.Ev == "become_follower" && before.leads > 0:
				limits[before.leads] = before.committed
			}
		}
	})
	for _, term := range slices.Sorted(maps.Keys(limits)) {
		last = max(last, limits[term])
		limits[term] = last
	}
	return limits
}
