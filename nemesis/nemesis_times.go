package nemesis

import "time"

// Each of these methods sets a part of what [Nemesis.Follow] sets.

// EndAt prevents faults from starting after t, except for faults with when=last. Faults in effect
// at t are healed as planned.
func (n *Nemesis) EndAt(t time.Duration) { n.agenda.times.LastStart = t }

// HoldUntil delays the healing of a fault until works returns true, but for no longer than limit,
// if no other fault is in effect and a majority can work. That exposes a cluster that needs all of
// its nodes. A fault with when=last begins only when recovered returns true, or after the same
// limit.
func (n *Nemesis) HoldUntil(works, recovered func() bool, limit time.Duration) {
	n.agenda.times.Hold, n.agenda.recovered = limit, recovered
	n.agenda.works = func() bool { return !n.env.majorityWorks() || works() }
}

// FollowPace delays the plan for a cluster that is slower than planned. After a heal, the next
// fault waits until the cluster works as [Nemesis.HoldUntil] defines it, and a fault that begins
// late lasts as long as planned.
func (n *Nemesis) FollowPace() { n.agenda.times.FollowStore = true }

// HurryAfter limits the faults that start after t to the faults that the run still needs: kinds of
// fault that were never in effect, and the first fault that deposes a leader. These faults do not
// wait for events, and neither do faults that are retried before t. Scenarios and upgrades are not
// hurried.
func (n *Nemesis) HurryAfter(t time.Duration) { n.agenda.times.HurryAfter = t }

// EndWhenStalled ends the plan early on a cluster on which faults no longer take effect. No further
// fault starts once limit has passed since the time of [Nemesis.HurryAfter], and since a fault that
// took effect was last injected or healed. Faults with when=last start nevertheless.
func (n *Nemesis) EndWhenStalled(limit time.Duration) { n.agenda.times.Stall = limit }
