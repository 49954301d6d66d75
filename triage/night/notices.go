package night

import (
	"cmp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/notice"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// Notice is a persistent error or an exempt crash that tonight's runs of a system have shown.
type Notice struct {
	notice.Notice
	System string
	Runs   int
	// New says that the system ran on earlier nights, and showed it on none of them.
	New bool
	// Dir and Link are those of a run that was kept, if any.
	Dir, Link string
}

// Notices returns tonight's notices: the new first, then errors before crashes, and then the rare
// before the frequent.
func (s *Results) Notices() (all []Notice) {
	for _, r := range s.runs() {
		for _, seen := range r.Notices {
			n := collect.FindOrAdd(&all, Notice{Notice: seen, System: r.System},
				func(n Notice) bool { return n.System == r.System && n.Key() == seen.Key() })
			n.Runs++
			if n.Runs == 1 {
				n.New = s.isNew(n)
			}
			if n.Dir == "" {
				n.Notice, n.Dir, n.Link = seen, r.Dir, r.Link
			}
		}
	}
	slices.SortStableFunc(all, func(a, b Notice) int {
		return cmp.Or(collect.FalseFirst(!a.New, !b.New), cmp.Compare(a.Exemption, b.Exemption),
			a.Runs-b.Runs)
	})
	return all
}

func (s *Results) isNew(n *Notice) (ranBefore bool) {
	for _, night := range s.Nights {
		for _, g := range night.Groups {
			if g.System == n.System && slices.Contains(g.Notices, n.Key()) {
				return false
			}
			ranBefore = ranBefore || g.System == n.System
		}
	}
	return ranBefore
}
