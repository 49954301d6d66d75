package timeline

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

// WithoutStandby returns the times in which the store may have had neither its leader nor a standby
// to promote; see [topology.Standby]. There are none if any majority can elect a leader.
func (t *Timeline) WithoutStandby() (all []Interval) {
	if t.standbyTime == 0 || t.attached.IsPassive() {
		return nil
	}
	standby, reigns := topology.Standby[string]{CatchUp: t.standbyTime}, t.servingReigns()
	standby.Restart(t.firstBoot + t.standbySetup)
	for _, seg := range t.segments(func(time.Duration, map[string][]Span) bool { return true }) {
		leader, unavailable := lastReign(reigns, seg.From), without(seg.members, seg.unaffected)
		// After an election, a standby needs time to catch up. The election during the boot does not
		// count.
		if leader.Node != "" && leader != reigns[0] {
			standby.Restart(leader.From)
		}
		leaderDown := t.leaderWentDown(seg.members, seg.unaffected, seg.From)
		if len(t.primaries) > 0 {
			leaderDown = slices.Contains(unavailable, leader.Node)
		}
		standby.Update(seg.From, unavailable, leader.To <= seg.From || leaderDown)
		if standby.MayBeMissing() && seg.From >= t.firstBoot {
			all = append(all, seg.Interval)
		}
		// A node that takes too long to boot counts for a majority, but is no standby yet.
		isBooting := func(node string) bool { return t.At(node, seg.From).State == Booting }
		if seg.To != history.Never && slices.ContainsFunc(seg.members, isBooting) {
			standby.Restart(seg.To)
		}
	}
	return all
}
