// Package timing decides how long a run works and waits. [New] computes all durations once, after
// the cluster has booted, from the startup time of the store and the user's settings. [Stopwatch]
// measures how long the phases of the run really took.
package timing

import (
	"cmp"
	"time"
)

// Settings is what the user and the command ask for.
type Settings struct {
	// Work is the time limit, and Nodes the size of the cluster.
	Work  time.Duration
	Nodes int
	// Planned says that the run has a plan with faults. Faults that another program drives have no
	// plan.
	Planned bool
	// Adjustable is true if the user has set none of the plan's times, so they may be adapted to the
	// speed of the store.
	Adjustable bool
	// Fitted is true if the plan's times are already adapted to the store, and must not be scaled
	// again.
	Fitted bool
	// Search says that the run is one of many, and should not wait for faults that make no progress.
	Search                 bool
	Recovery, Availability Limit
	// Passive is true if raftcheck only observes a running cluster, while another tool injects faults
	// of unknown duration.
	Passive bool
	// Boot is [Faults.Boot]. Each of the plan's Steps may have to wait that long.
	Boot  time.Duration
	Steps int
}

// Limit is a setting that bounds outages. A Value of zero means no limit.
type Limit struct {
	Value time.Duration
	// Auto says that the user has not set the limit, so Value is only its cap.
	Auto bool
}

// Store is how fast the store is on this machine.
type Store struct {
	// Start is the time from the request for the cluster until it served. Boot is the part of Start
	// in which the nodes were running.
	Start, Boot time.Duration
	// Election is the store's election timeout; 0 if that is not known.
	Election time.Duration
	// Commands is how long the commands of a running cluster may take to inject or heal a fault.
	Commands time.Duration
}

// Timing has the times of a run.
type Timing struct {
	// Pace is the startup time, [Store.Start]. It includes the overhead of the runtime, since a
	// restart of a node has that overhead too.
	Pace Pace `json:"pace_ns"`
	// Stretch is the factor by which the time limit and the times of the plan are multiplied.
	Stretch float64 `json:"stretch"`
	// Work is how long clients work, and Overtime how much longer they may go on for late faults.
	Work     time.Duration `json:"work_ns"`
	Overtime time.Duration `json:"overtime_ns"`
	// RecoveryLimit and AvailabilityLimit are the limits that checkers apply; 0 for no limit.
	RecoveryLimit     time.Duration `json:"recovery_limit_ns"`
	AvailabilityLimit time.Duration `json:"availability_limit_ns"`
	Faults            Faults        `json:"faults"`
	// Commands is [Store.Commands].
	Commands time.Duration `json:"commands_ns,omitempty"`
	// Deadline is the time after the start of the work at which the run is cut; 0 for never.
	Deadline time.Duration `json:"deadline_ns"`
}

// Faults says what the nemesis does when it is behind its plan. Zero durations mean no limit.
type Faults struct {
	// After HurryAfter, a step starts only if its fault has never taken effect, or if it would be the
	// first to depose a leader; scenarios and upgrades are not affected. After LastStart, only steps
	// with when=last start. Both count from the start of the work.
	HurryAfter time.Duration `json:"hurry_after_ns"`
	LastStart  time.Duration `json:"last_start_ns"`
	// Hold is how long a step may wait until the cluster serves: long enough to prove an outage.
	Hold time.Duration `json:"hold_ns"`
	// Boot is how long the plan waits for a restarted node of a cluster that was already running. It
	// is 0 if the run has seen the cluster boot.
	Boot time.Duration `json:"boot_ns,omitempty"`
	// Stall is a timeout that applies after HurryAfter: the plan ends if no effective fault has been
	// injected or healed for this long.
	Stall time.Duration `json:"stall_ns"`
	// FollowStore says that each fault waits until the cluster serves again, and lasts as long as
	// planned even if it began late.
	FollowStore bool `json:"follow_store"`
}

const (
	// minElections is the number of elections that an automatic limit allows even above its cap: the
	// first elections may fail, as in ZooKeeper when nodes still follow a suspended leader.
	minElections = 4
	// autoElections is the number of elections that an automatic limit allows below its cap, and
	// reconnectTime is what it adds for clients to find the new leader.
	autoElections = 8
	reconnectTime = time.Second

	// maxFaultDelay is how long after the time limit a fault may still begin. On a busy machine
	// faults come late, and clients continue until each kind was active.
	maxFaultDelay = 5 * time.Minute
	// lastFaultTime suffices to inject, verify and heal a fault that began at the last moment.
	lastFaultTime = time.Minute
	// retryTime suffices to retry a fault that did not take effect, and to heal it.
	retryTime = 10 * time.Second
	// minFinalReadTime is the least time that the deadline leaves for the final reads.
	minFinalReadTime = 5 * time.Minute

	// outsideFaultTime is the least automatic recovery limit of a passive run. It only sets how long
	// the final reads wait for a fault of another tool to end.
	outsideFaultTime = 20 * time.Second

	// StatusTimeout bounds a status request, since a paused node does not respond. A busy node, or a
	// client program that has just started, may need a second.
	StatusTimeout = 2 * time.Second
	// Cleanup bounds each step of the clean-up, which also runs after an interrupt.
	Cleanup = 30 * time.Second
	// ShortWait is how long the end of a run waits for a cluster that has shown that it is down.
	ShortWait = 10 * time.Second
)

// New returns the times of a run.
func New(s Settings, store Store) Timing {
	t := Timing{
		Pace: Pace(store.Start), Stretch: 1, Commands: store.Commands,
		RecoveryLimit:     s.Recovery.For(store.Election),
		AvailabilityLimit: s.Availability.For(store.Election),
	}
	if s.Passive && s.Recovery.Auto {
		t.RecoveryLimit = max(t.RecoveryLimit, outsideFaultTime)
	} else if s.Passive && s.Availability.Auto {
		t.AvailabilityLimit = 0 // so that probes follow the user's limit
	}
	if s.Planned {
		t.Overtime = maxFaultDelay + lastFaultTime + 2*WatchTime(t.RecoveryLimit)
		t.Overtime += 3 * t.Commands // the last fault begins later, is injected, and is healed
		t.Overtime += time.Duration(s.Steps) * s.Boot
		if s.Adjustable && !s.Fitted {
			t.Stretch = Pace(store.Boot).Stretch()
		}
	}
	t.Work = time.Duration(float64(s.Work) * t.Stretch)
	t.Faults = Faults{
		HurryAfter: t.Work * 3 / 2, LastStart: t.Work + maxFaultDelay + t.Commands,
		Boot:        s.Boot,
		Hold:        t.afterBoot(max(t.RecoveryLimit, t.AvailabilityLimit) * 3 / 2),
		FollowStore: s.Planned && s.Adjustable && !s.Search,
	}
	if s.Search {
		t.Faults.Stall = t.Faults.Hold + retryTime
	}
	// Operations that the checkers still require after the time limit may take as long as the work.
	// In the final reads, each node may then get as many reads as the run had operations.
	ending := t.Work + t.Pace.Allow(minFinalReadTime) + time.Duration(s.Nodes)*t.Work
	waits := t.HealWait() + t.RecoveryLimit + 2*t.ServiceWait() + t.CatchUpWait() +
		t.QuiescenceWait() + 2*WatchTime(t.RecoveryLimit)
	t.Deadline = t.Work + t.Overtime + ending + waits
	return t
}

// For returns how long a store with this election timeout, 0 if unknown, may take to serve again.
// It depends on nothing that is measured, so a build cannot get a looser limit by being slower.
func (l Limit) For(election time.Duration) time.Duration {
	if !l.Auto || election == 0 {
		return l.Value
	}
	return max(minElections*election, min(autoElections*election+reconnectTime, l.Value))
}

// Explicit returns the limit if the user has set it, or 0.
func (l Limit) Explicit() time.Duration {
	if l.Auto {
		return 0
	}
	return l.Value
}

// afterBoot returns wait plus the startup time. The limits from which waits are derived do not
// include the time that a restarted node needs to boot. A wait of zero stays zero.
func (t Timing) afterBoot(wait time.Duration) time.Duration {
	if wait == 0 {
		return 0
	}
	return time.Duration(t.Pace) + wait
}

// ServiceWait returns how long a run waits for the cluster after the last heal. It exceeds the
// recovery limit, so that the history of a cluster that never serves proves an outage.
func (t Timing) ServiceWait() time.Duration { return t.afterBoot(t.RecoveryLimit * 3 / 2) }

// ReadOnlyWait returns how long only readers work after a heal, if a node does not respond to them.
func (t Timing) ReadOnlyWait() time.Duration { return t.afterBoot(t.RecoveryLimit * 5 / 4) }

// OutageLimit returns the length of the outages that clients must be able to prove.
func (t Timing) OutageLimit() time.Duration { return cmp.Or(t.AvailabilityLimit, t.RecoveryLimit) }

// HealWait returns how long the final heal may take.
func (t Timing) HealWait() time.Duration {
	return max(t.Pace.Extend(Cleanup), t.ServiceWait()) + t.Commands
}

// QuiescenceWait returns how long the nodes may take to apply the same entries at the end.
func (t Timing) QuiescenceWait() time.Duration { return max(ShortWait, t.ServiceWait()) }

// StallLimit returns how long a member that lacks acknowledged writes may apply nothing while all
// faults are healed. It is at least 20 s, since a leader may back off from a follower that was
// down: in hashicorp/raft for 10 s, and TCP adds its own delay.
func StallLimit(recoveryLimit time.Duration) time.Duration {
	return max(2*ShortWait, recoveryLimit*3/2)
}

// CatchUpWait returns how long the end of a run waits for a member that is behind but advances.
func (t Timing) CatchUpWait() time.Duration { return t.afterBoot(3 * StallLimit(t.RecoveryLimit)) }

// WatchTime returns how long the service must stay degraded, without a fault, to become a finding;
// 0 without a recovery limit. It equals [StallLimit], since a member may take that long to begin
// catching up.
func WatchTime(recoveryLimit time.Duration) time.Duration {
	if recoveryLimit == 0 {
		return 0
	}
	return StallLimit(recoveryLimit)
}

// WatchWindows is the number of windows in [WatchTime]. Service must be worse in each of them.
const WatchWindows = 4

// LandsBy returns the time until which a write may arrive that was held up from the time from. TCP
// doubles its pauses, so it resends a write at most as long after a fault as it was held up.
func LandsBy(from, heldUntil time.Duration) time.Duration {
	return heldUntil + min(heldUntil-from, ShortWait)
}
