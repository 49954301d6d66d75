package timeline

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// place is the membership status of a node.
type place struct {
	member   bool
	answered bool          // as a member
	since    time.Duration // when it last stopped being a member that has answered
}

func (p place) inside() bool { return p.member && p.answered }

// addOutsiders notes when nodes were not members: from the request to remove them on, or from the
// beginning for a spare, until they first answered as members.
func (t *Timeline) addOutsiders(h *history.History) {
	seen := Observed(h, "membership", "status")
	for _, node := range t.kinds.Voting(t.Nodes) {
		first := len(h.Header.Nodes) == 0 || slices.Contains(h.Header.Nodes, node)
		now := place{member: first, answered: first}
		before := now // the status before the last request
		for _, o := range seen {
			was, member := now, slices.Contains(o.Members, node)
			switch {
			case o.Op.F == "status":
				now.answered = now.answered || now.member && o.Op.Node == node
			case o.Change != "set-members":
			case o.Type == "invoke":
				if before = now; member != now.member {
					now = place{member: member, since: o.Op.Time}
					if !was.inside() {
						now.since = was.since
					}
				}
			case o.Type == "fail" && before.member != now.member:
				now = before
			}
			if now.inside() && !was.inside() {
				t.addOutside(node, was.since, o.Op.Time)
			}
		}
		if !now.inside() {
			t.addOutside(node, now.since, history.Never)
		}
	}
}

func (t *Timeline) addOutside(node string, from, to time.Duration) {
	s := Span{State: Outside, From: from, To: to, Cause: Raftcheck}
	for cause, f := range t.During(Stretch{from, from}) {
		if f.Harms.Any(history.ChangesMembers) {
			s.Cause = cause
		}
	}
	t.add(node, s)
}
