package timeline

import (
	"cmp"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

// Reign is a period in which one node was the leader, as far as it was observed. Two may overlap: a
// leader that is cut off does not know yet that another leader was elected.
type Reign struct {
	Node string `json:"node"`
	Term uint64 `json:"term"`
	// From is when the node was first seen to lead in this term. To is when it was first seen not to
	// lead, or when its process or the history ended.
	From time.Duration `json:"from_ns"`
	To   time.Duration `json:"to_ns"`
	// Group is the Raft group that the node led, if the store has several.
	Group string `json:"group,omitempty"`
}

// reigns returns the reigns of the leaders, in order of first observation. It returns nil for a
// sharded store, whose Raft groups have no common leader; see [ByGroup].
func reigns(h *history.History) []Reign {
	if h.Header.Sharded {
		return nil
	}
	return reignsBy(h, func(o *Observation) string { return o.Role })
}

// primaries returns the reigns of the primaries. A primary is a node that does not vote and is the
// only one to serve clients. The result is nil for a system without primaries.
func primaries(h *history.History) []Reign {
	if h.Header.Serves != topology.Leader || h.Header.Kinds.VotersServe() {
		return nil
	}
	return reignsBy(h, func(o *Observation) string { return topology.RoleByAccess(o.Access) })
}

// reignsBy returns the periods in which the role of a node was that of the leader.
func reignsBy(h *history.History, role func(*Observation) string) (all []Reign) {
	openReigns := map[string]int{} // by node, the position of its reign
	for _, o := range Observed(h, "status", "final_status", "exit") {
		node := o.Op.Node
		i, leading := openReigns[node]
		if leading && topology.Leads(role(&o)) && o.Term == all[i].Term {
			continue
		}
		if leading {
			all[i].To = o.Op.Time
			delete(openReigns, node)
		}
		if topology.Leads(role(&o)) && node != "" {
			openReigns[node] = len(all)
			all = append(all, Reign{node, o.Term, o.Op.Time, h.Ops.End(), o.Op.Group})
		}
	}
	return all
}

// Leader returns the node that led at a time, as far as it was seen; empty if none was.
func (t *Timeline) Leader(at time.Duration) string { return t.reign(at).Node }

// reign returns the last reign that had begun by a time. It may be over.
func (t *Timeline) reign(at time.Duration) Reign { return lastReign(t.Reigns, at) }

// Primaries returns the periods in which a node that does not vote was the only node to serve.
func (t *Timeline) Primaries() []Reign { return t.primaries }

// servingReigns returns the reigns of the primaries if there are any, and otherwise of the leaders.
func (t *Timeline) servingReigns() []Reign {
	if len(t.primaries) > 0 {
		return t.primaries
	}
	return t.Reigns
}

// ServingLeader is like [Timeline.Leader], but returns the primary if the cluster has one.
func (t *Timeline) ServingLeader(at time.Duration) string {
	return lastReign(t.servingReigns(), at).Node
}

// lastReign returns the reign with the highest term among those that had begun by the given time.
func lastReign(reigns []Reign, at time.Duration) (last Reign) {
	var claims topology.Topology[string]
	for _, r := range slices.Backward(reigns) { // within a term, the later reign counts
		if r.From <= at && claims.Observe(r.Node, topology.Leader, r.Term) {
			last = r
		}
	}
	return last
}

// Follows reports whether another node was seen to be the leader at a time, or the primary if the
// node does not vote.
func (t *Timeline) Follows(node string, at time.Duration) bool {
	r := t.reign(at)
	if !t.kinds.Of(node).Votes {
		r = lastReign(t.primaries, at)
	}
	return r.Node != "" && r.Node != node && at <= r.To
}

// Elections returns the reigns that began with an election during s. The first leader does not
// count. If the system reports no terms, only another node is a new leader. A new primary counts
// like a new leader.
func (t *Timeline) Elections(s Interval) []Reign {
	all := append(elections(t.Reigns, s), elections(t.primaries, s)...)
	slices.SortStableFunc(all, func(a, b Reign) int { return cmp.Compare(a.From, b.From) })
	return all
}

func elections(reigns []Reign, s Interval) (all []Reign) {
	var last Reign
	for i, r := range reigns {
		if r.Term > last.Term || r.Term == last.Term && r.Node != last.Node {
			last = r
			if i > 0 && s.From <= r.From && r.From < s.To {
				all = append(all, r)
			}
		}
	}
	return all
}
