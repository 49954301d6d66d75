package runreport

import (
	"cmp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

// addLeaders adds the leaders of the cluster, whose timeline is t, or of each of its Raft groups.
// It counts their terms and elections.
func (r *Report) addLeaders(h *history.History, t *timeline.Timeline) {
	timelines := []*timeline.Timeline{t}
	for _, view := range timeline.ByGroup(h) {
		timelines = append(timelines, timeline.New(view))
	}
	for _, t := range timelines {
		terms := map[uint64]bool{}
		for _, l := range t.Reigns {
			r.Leaders, terms[l.Term] = append(r.Leaders, l), true
		}
		r.Figures.Terms += len(terms)
		r.Figures.LeaderChanges += max(len(terms)-1, 0)
		if r.Tested != nil && len(t.Reigns) > 0 {
			r.Tested.Counts[Elections] += len(t.Elections(timeline.Interval{To: history.Never}))
		}
	}
	slices.SortStableFunc(r.Leaders, func(a, b timeline.Reign) int {
		return cmp.Compare(a.From, b.From)
	})
}

// groupLanes returns a lane for each member of each Raft group that shows when it led that group.
func groupLanes(r *Report, h *history.History) (lanes []nodeLane) {
	for _, g := range h.Header.Groups {
		for i, node := range g.Among(h.Header.Kinds.Voting(h.Header.Nodes)) {
			lane := nodeLane{Node: node, Leaderships: r.leaderBars(node, g.Name)}
			if i == 0 {
				lane.Kind, lane.Duties = "group "+g.Name, "leaders"
			}
			lanes = append(lanes, lane)
		}
	}
	return lanes
}

// leaderBars returns the periods in which a node led a group.
func (r *Report) leaderBars(node, group string) (bars []bar) {
	for _, l := range r.Leaders {
		if l.Node == node && l.Group == group {
			bars = append(bars, leaderBar(l, termLabel(l.Term)))
		}
	}
	return bars
}

// inGroupAndTerm returns " in group a in term 3", without the parts that do not apply.
func inGroupAndTerm(l timeline.Reign) string { return topology.InGroup(l.Group) + InTerm(l.Term) }

// aim returns the target of a fault with its group, such as "leader in group a".
func (f Fault) aim() string {
	if f.Target == "all" {
		return f.Target
	}
	return f.Target + topology.InGroup(f.Group)
}
