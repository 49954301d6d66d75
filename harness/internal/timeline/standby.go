package timeline

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/topology"
)

// WithoutStandby returns the times in which the store may have had neither its leader nor a standby
// to promote; see [topology.Standby]. There are none if any majority can elect a leader.
func (t *Timeline) WithoutStandby() (all []Stretch) {
	if t.standbyTime == 0 {
		return nil
	}
	standby := topology.Standby[string]{CatchUp: t.standbyTime}
	for _, m := range t.moments(func(time.Duration, map[string][]Span) bool { return true }) {
		leader, out := t.reign(m.From), without(m.members, m.spared)
		if leader.Node != "" && leader != t.Reigns[0] { // the first was elected during the boot
			standby.Restart(leader.From)
		}
		standby.Update(m.From, out, leader.To <= m.From || t.leaderHit(m.members, m.spared, m.From))
		if standby.MayBeMissing() && m.From >= t.boot {
			all = append(all, m.Stretch)
		}
		// A node that takes too long to boot counts for a majority, but is no standby yet.
		isBooting := func(node string) bool { return t.At(node, m.From).State == Booting }
		if m.To != history.Never && slices.ContainsFunc(m.members, isBooting) {
			standby.Restart(m.To)
		}
	}
	return all
}
