package timeline

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/topology"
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
}

// reigns reads which nodes led when, in order of first observation. Several Raft groups have no
// common leader.
func reigns(h *history.History) (all []Reign) {
	if h.Header.Sharded {
		return nil
	}
	leads := map[string]int{} // by node, the position of its reign
	for _, o := range Observed(h, "status", "final_status", "exit") {
		node := o.Op.Node
		at, leading := leads[node]
		if leading && topology.Leads(o.Role) && o.Term == all[at].Term {
			continue
		}
		if leading {
			all[at].To = o.Op.Time
			delete(leads, node)
		}
		if topology.Leads(o.Role) && node != "" {
			leads[node] = len(all)
			all = append(all, Reign{node, o.Term, o.Op.Time, h.Ops.End()})
		}
	}
	return all
}

// Leader returns the node that led at a time, as far as it was seen; empty if none was.
func (t *Timeline) Leader(at time.Duration) string { return t.reign(at).Node }

// reign returns the last reign that had begun by a time. It may be over.
func (t *Timeline) reign(at time.Duration) (last Reign) {
	var seen topology.Topology[string]
	for _, r := range slices.Backward(t.Reigns) { // within a term, the later reign counts
		if r.From <= at && seen.Observe(r.Node, topology.Leader, r.Term) {
			last = r
		}
	}
	return last
}

// Follows reports whether a node votes, and another node was seen to be the leader at a time.
func (t *Timeline) Follows(node string, at time.Duration) bool {
	r := t.reign(at)
	return r.Node != "" && r.Node != node && at <= r.To && t.kinds.Of(node).Votes
}

// Elections returns the reigns that began with an election during s. The first leader does not
// count. If the system reports no terms, only another node is a new leader.
func (t *Timeline) Elections(s Stretch) (all []Reign) {
	var last Reign
	for i, r := range t.Reigns {
		if r.Term > last.Term || r.Term == last.Term && r.Node != last.Node {
			if last = r; i > 0 && s.From <= r.From && r.From < s.To {
				all = append(all, r)
			}
		}
	}
	return all
}
