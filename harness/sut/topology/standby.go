package topology

import (
	"slices"
	"time"
)

// Standby tracks whether a failover can be expected in a cluster where only a designated standby
// can replace the leader, so that a majority is not always enough to serve. The leader chooses the
// standby, and raftcheck cannot see which node it is. So a failover is required only if the leader
// is the only node that was lost, and all nodes had been in service for CatchUp before that.
type Standby[ID ~string] struct {
	// CatchUp is how long a healthy cluster may take to get a standby that is up to date. Zero means
	// that the store needs no standby.
	CatchUp time.Duration

	catchUpStart time.Duration // when CatchUp last began
	// These fields describe the current outage. They start afresh once all nodes are back in service.
	lostNodes  []ID
	leaderLost bool
	tooSoon    bool // the first node was lost before the standby was ready
}

// Update records which nodes are out of service from the given time on. includesLeader says whether
// the leader may be among them.
func (s *Standby[ID]) Update(at time.Duration, downNodes []ID, includesLeader bool) {
	if len(downNodes) == 0 {
		if len(s.lostNodes) > 0 {
			s.Restart(at)
		}
		s.lostNodes, s.leaderLost = nil, false
		return
	}
	if len(s.lostNodes) == 0 {
		s.tooSoon = !s.IsReady(at)
	}
	s.lostNodes = slices.Compact(slices.Sorted(slices.Values(append(s.lostNodes, downNodes...))))
	s.leaderLost = s.leaderLost || includesLeader
}

// Restart restarts the CatchUp period at the given time, for example after an election.
func (s *Standby[ID]) Restart(at time.Duration) { s.catchUpStart = max(s.catchUpStart, at) }

// ReadyAt returns the end of the CatchUp period.
func (s *Standby[ID]) ReadyAt() time.Duration { return s.catchUpStart + s.CatchUp }

// IsReady reports whether a healthy cluster must have an up-to-date standby at the given time.
func (s *Standby[ID]) IsReady(at time.Duration) bool {
	return s.CatchUp == 0 || at >= s.ReadyAt()
}

// MayBeMissing reports whether the cluster may have lost its leader while it had no standby. It
// need not be available then until all nodes are back in service.
func (s *Standby[ID]) MayBeMissing() bool {
	return s.CatchUp > 0 && s.leaderLost && (s.tooSoon || len(s.lostNodes) > 1)
}
