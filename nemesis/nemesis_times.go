package nemesis

import "time"

// The methods in this file each set one of the limits that apply when a run falls behind its plan.
// [Nemesis.Follow] sets them all at once.

// EndAt prevents faults from starting after t, except for faults with when=last. Faults in effect
// at t are healed as planned.
func (n *Nemesis) EndAt(t time.Duration) { n.agenda.times.LastStart = t }

// HoldUntil delays the healing of a fault until works returns true, but for no longer than limit,
// if no other fault is in effect and a majority can work. That exposes a cluster that needs all of
// its nodes. A fault with when=last begins only when recovered returns true, or after the same
// limit.
func (n *Nemesis) HoldUntil(works, recovered func() bool, limit time.Duration) {
	n.agenda.times.Hold = limit
	if recovered != nil {
		n.agenda.hasRecovered = func() bool { return recovered() || n.env.lostMajorityToCrashes() }
	}
	n.agenda.isServing = func() bool {
		return !n.env.majorityWorks() || works() || n.env.lostMajorityToCrashes()
	}
}

// FollowPace delays the plan for a cluster that is slower than planned. After a heal, the next
// fault waits until the cluster works as [Nemesis.HoldUntil] defines it, and a fault that begins
// late lasts as long as planned.
func (n *Nemesis) FollowPace() { n.agenda.times.FollowStore = true }

// HurryAfter shortens a run that is behind its plan. After t, a step starts only if its fault has
// never taken effect, or if it would be the first to depose a leader. Such a step does not wait for
// its event, and neither does a retry at any time. Scenarios and upgrades are not affected.
func (n *Nemesis) HurryAfter(t time.Duration) { n.agenda.times.HurryAfter = t }

// EndWhenStalled ends the plan early if faults no longer take effect. After the time of
// [Nemesis.HurryAfter], no further fault starts once limit passes without an effective fault being
// injected or healed. Faults with when=last start nevertheless.
func (n *Nemesis) EndWhenStalled(limit time.Duration) { n.agenda.times.Stall = limit }
