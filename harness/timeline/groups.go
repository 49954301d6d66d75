package timeline

import "github.com/raftcheck/raftcheck/harness/history"

// ByGroup returns a view of h for each of its Raft groups, which looks like the history of a store
// with only that group. The calls of a view are the calls on the group's keys, and [Observed] omits
// the other groups. All faults remain, since they hit whole nodes.
func ByGroup(h *history.History) (views []*history.History) {
	for _, g := range h.Header.Groups {
		view, err := h.Part(func(begin *history.Op) bool { return begin.Group == g.Name })
		if err != nil {
			return nil // checkers report invalid calls
		}
		view.Header.Sharded, view.Header.Groups = false, history.Groups{g}
		views = append(views, view)
	}
	return views
}

// GroupOf returns the name of the group if h is a view from [ByGroup], and otherwise "".
func GroupOf(h *history.History) string {
	if h.Header.Sharded {
		return ""
	}
	return h.Header.Groups.Names()[0]
}
