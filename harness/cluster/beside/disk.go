package beside

import (
	"context"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/faultinfo/failpoint"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// diskFaultState tracks the disk faults that can make a correct node exit, so that such an exit is
// not reported as a bug. The faults begin and end independently.
type diskFaultState struct {
	mu         sync.Mutex      // guards the fields below
	broken     bool            // the disk returns errors or hangs
	damaged    bool            // the node's files are corrupted or replaced
	failpoints map[string]bool // IDs of active failpoints that fail or block an operation
	healedAt   time.Time       // when a fault last ended
}

// diskGrace is how long after the heal a process that a disk fault has hit may take to exit.
const diskGrace = 2 * time.Second

// recordFault records that a fault begins or ends. flag points to s.broken or s.damaged.
func (s *diskFaultState) recordFault(flag *bool, active bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if *flag && !active {
		s.healedAt = time.Now()
	}
	*flag = active
}

// recordFailpoint records that a failpoint is set or removed. The removal starts the grace period
// only if the failpoint was hit, since otherwise the node noticed nothing.
func (s *diskFaultState) recordFailpoint(id string, isSet, wasHit bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failpoints == nil {
		s.failpoints = map[string]bool{}
	}
	if isSet {
		s.failpoints[id] = true
		return
	}
	if s.failpoints[id] && wasHit {
		s.healedAt = time.Now()
	}
	delete(s.failpoints, id)
}

// explainsExit reports whether a fault is active, or ended less than [diskGrace] before an exit at
// the given time.
func (s *diskFaultState) explainsExit(at time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.broken || s.damaged || len(s.failpoints) > 0 || at.Before(s.healedAt.Add(diskGrace))
}

// DiskExcuses reports whether a disk fault was active at or shortly before an exit at the given
// time. It does not say whether the fault reached the process.
func (h *Host) DiskExcuses(at time.Time) bool { return h.disk.explainsExit(at) }

// HasDamagedDisk reports whether the node's files are damaged.
func (h *Host) HasDamagedDisk() bool {
	h.disk.mu.Lock()
	defer h.disk.mu.Unlock()
	return h.disk.damaged
}

// KilledCode is the exit code of a process that was killed by SIGKILL.
const KilledCode = 128 + 9

// BreakDisk implements a method of [cluster.Pod].
func (h *Host) BreakDisk(
	ctx context.Context, faults wire.DiskFaults,
) (cluster.DiskCounts, error) {
	// All faults are injected, but only the severe faults are recorded: they can make a correct node
	// exit.
	severe := faults
	severe.IgnoresSync = false // the node cannot notice an ignored sync

	if severe.SyncDelay < wire.Stall { // the disk is only slow, and does not hang
		severe.SyncDelay = 0
	}
	isSevere := severe != (wire.DiskFaults{})
	if isSevere {
		h.disk.recordFault(&h.disk.broken, true)
	}
	res, err := h.Agent.DiskSet(ctx, faults)
	if err == nil && !isSevere {
		h.disk.recordFault(&h.disk.broken, false)
	}
	return countsOf(res), h.wrapError("break the disk of", err)
}

// TrapDisk implements [cluster.Pod].
func (h *Host) TrapDisk(ctx context.Context, t failpoint.Trap) (hit failpoint.Hit, err error) {
	if t.Action == failpoint.Fail || t.Action == failpoint.Hang {
		h.disk.recordFailpoint(t.ID, true, false)
	}
	err = h.Agent.Call(ctx, failpoint.Op, t, &hit)
	if err == nil && t.Action == "" {
		h.disk.recordFailpoint(t.ID, false, hit.Point != "")
	}
	return hit, h.wrapError("set a failpoint on the disk of", err)
}

func countsOf(r wire.DiskResult) cluster.DiskCounts {
	return cluster.DiskCounts{Writes: r.Writes, Syncs: r.Syncs, Errors: r.Errors, Delayed: r.Delayed}
}

// DiskCounts implements a method of [cluster.Pod].
func (h *Host) DiskCounts(ctx context.Context) (cluster.DiskCounts, error) {
	res, err := h.Agent.Disk(ctx)
	return countsOf(res), h.wrapError("read the disk counters of", err)
}

// FailPower implements a method of [cluster.Pod]. The caller must make sure that the node
// is not frozen, and is not started at the same time.
func (h *Host) FailPower(
	ctx context.Context, failure wire.CrashArgs,
) (wire.CrashResult, error) {
	res, err := h.Agent.DiskCrash(ctx, failure)
	return res, h.wrapError("cut the power of", err)
}

// DamageDisk implements a method of [cluster.Pod]. The caller must make sure that the node
// is not started meanwhile.
func (h *Host) DamageDisk(
	ctx context.Context, kind string, seed uint64,
) (wire.DamageResult, error) {
	return h.damage(ctx, wire.DamageArgs{Kind: kind, Seed: seed})
}

// CopyDisk implements [cluster.Pod].
func (h *Host) CopyDisk(ctx context.Context) (wire.DiskCopy, error) {
	files, err := h.Agent.DiskCopy(ctx)
	return files, h.wrapError("copy the disk of", err)
}

// ReplaceDisk implements a method of [cluster.Pod]. The caller must make sure that the node
// is not started meanwhile.
func (h *Host) ReplaceDisk(ctx context.Context, files wire.DiskCopy) (wire.DamageResult, error) {
	return h.damage(ctx, wire.DamageArgs{Kind: "replace", Copy: &files})
}

func (h *Host) damage(ctx context.Context, args wire.DamageArgs) (wire.DamageResult, error) {
	h.disk.recordFault(&h.disk.damaged, true)
	res, err := h.Agent.DiskDamage(ctx, args)
	if err != nil {
		h.disk.recordFault(&h.disk.damaged, false)
	}
	return res, h.wrapError("damage the disk of", err)
}

// RestoreDisk implements a method of [cluster.Pod]. The caller must make sure that the node
// is not started meanwhile.
func (h *Host) RestoreDisk(ctx context.Context) error {
	_, err := h.Agent.DiskRestore(ctx)
	if err == nil {
		h.disk.recordFault(&h.disk.damaged, false)
	}
	return h.wrapError("restore the disk of", err)
}
