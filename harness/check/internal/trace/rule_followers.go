package trace

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/class"
)

// checkFollowers checks that a follower commits only entries that its leader has, and only after a
// leader committed them (paper, figure 2: up to the lower of the leader's commit index and the last
// entry that matches the leader's).
func checkFollowers(set *Set) (string, []Finding) {
	var found findings
	limits := set.commitLimits()
	commits := 0
	set.visitByNode(func(node string) visitor {
		return func(_, n *nodeState, e *event) {
			if e.Ev != "commit" || n.followerTerm == 0 {
				return
			}
			commits++
			// This stands for the leader's log, whose length is not known.
			leaderLog := entryID{math.MaxUint64, n.followerTerm}
			if wantTerm, known := set.lineage.termAt(leaderLog, e.Index); known && wantTerm != e.Term {
				found.addAt(e, node, class.CommittedWhatItsLeaderDoesNotHave,
					"%s committed an entry from term %d at index %d, although its leader's entry at that "+
						"index was from term %d.\n"+
						"It was following the leader of term %d.", node, e.Term, e.Index, wantTerm, n.followerTerm)
			} else if limit, known := limits[n.followerTerm]; known && e.Index > limit {
				found.addAt(e, node, class.CommittedBeforeItsLeader,
					"%s, a follower in term %d, committed index %d, although no leader had committed beyond "+
						"index %d.", node, n.followerTerm, e.Index, limit)
			}
		}
	})
	return fmt.Sprintf("%d commits by followers", commits), found
}

// followersReportEachTerm reports whether nodes print become_follower for every new term. A node
// that appends entries of a later term than it last announced shows that they do not.
func (set *Set) followersReportEachTerm() bool {
	for _, t := range set.traces {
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
func (set *Set) commitLimits() map[uint64]uint64 {
	limits := map[uint64]uint64{}
	// maxIndex is the running maximum. It starts at the end of the longest initial log, since entries
	// from before the trace may be committed.
	maxIndex := uint64(0)
	set.visitByNode(func(string) visitor {
		return func(before, n *nodeState, e *event) {
			if _, known := limits[e.Term]; !known && (e.Ev == "append" || e.Ev == "commit") {
				limits[e.Term] = math.MaxUint64 // no limit, unless the term's leader is seen to step down
			}
			switch {
			case e.Ev == "start" && n.incarnation == 1:
				maxIndex = max(maxIndex, e.Index)
			case e.Ev == "become_follower" && before.leaderTerm > 0:
				limits[before.leaderTerm] = before.committed
			}
		}
	})
	for _, term := range slices.Sorted(maps.Keys(limits)) {
		maxIndex = max(maxIndex, limits[term])
		limits[term] = maxIndex
	}
	return limits
}
