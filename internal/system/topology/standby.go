package topology

import (
	"slices"
	"time"
)

// Standby follows a cluster in which only a standby that the leader has chosen can replace the
// leader, so that a majority is not always enough to serve. Nobody outside the store knows which
// node that is. So a failover is owed only if the leader is the only node that was lost, and the
// cluster had been whole for CatchUp.
type Standby[ID ~string] struct {
	// CatchUp is how long a whole cluster may take to get a standby that is up to date. Zero means
	// that the store needs no standby.
	CatchUp time.Duration

	since time.Duration // when CatchUp last began
	// These fields describe the time since the cluster was last whole.
	lost       []ID
	leaderLost bool
	tooSoon    bool // the first node was lost before the standby was ready
}

// Update records the nodes that are out of service from a time on, and whether the leader may be
// among them.
func (s *Standby[ID]) Update(at time.Duration, out []ID, leader bool) {
	if len(out) == 0 {
		if len(s.lost) > 0 {
			s.Restart(at)
		}
		s.lost, s.leaderLost = nil, false
		return
	}
	if len(s.lost) == 0 {
		s.tooSoon = !s.IsReady(at)
	}
	s.lost = slices.Compact(slices.Sorted(slices.Values(append(s.lost, out...))))
	s.leaderLost = s.leaderLost || leader
}

// Restart records that the standby may begin to catch up as late as at, as after an election.
func (s *Standby[ID]) Restart(at time.Duration) { s.since = max(s.since, at) }

// IsReady reports whether a cluster that is whole must have a standby at a time.
func (s *Standby[ID]) IsReady(at time.Duration) bool {
	return s.CatchUp == 0 || at-s.since >= s.CatchUp
}

// MayBeMissing reports whether the cluster may have lost its leader while it had no standby. It
// then owes no service until it is whole again.
func (s *Standby[ID]) MayBeMissing() bool {
	return s.CatchUp > 0 && s.leaderLost && (s.tooSoon || len(s.lost) > 1)
}
