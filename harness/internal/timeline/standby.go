package timeline

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/system/topology"
)

// WithoutStandby returns the times in which the store may have had neither its leader nor a standby
// to promote; see [topology.Standby]. There are none if any majority can elect a leader.
func (t *Timeline) WithoutStandby() (all []Interval) {
	if t.standbyTime == 0 || t.attached.IsPassive() {
		return nil
	}
	standby, reigns := topology.Standby[string]{CatchUp: t.standbyTime}, t.servingReigns()
	for _, m := range t.moments(func(time.Duration, map[string][]Span) bool { return true }) {
		leader, out := lastReign(reigns, m.From), without(m.members, m.spared)
		if leader.Node != "" && leader != reigns[0] { // the first was elected during the boot
			standby.Restart(leader.From)
		}
		hit := t.leaderHit(m.members, m.spared, m.From)
		if len(t.primaries) > 0 {
			hit = slices.Contains(out, leader.Node)
		}
		standby.Update(m.From, out, leader.To <= m.From || hit)
		if standby.MayBeMissing() && m.From >= t.boot {
			all = append(all, m.Interval)
		}
		// A node that takes too long to boot counts for a majority, but is no standby yet.
		isBooting := func(node string) bool { return t.At(node, m.From).State == Booting }
		if m.To != history.Never && slices.ContainsFunc(m.members, isBooting) {
			standby.Restart(m.To)
		}
	}
	return all
}
