package beside

import (
	"context"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/internal/faultinfo/failpoint"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// diskExcuse records when a node may exit because of its disk: while the disk returns errors or
// has a trap that the node can notice, and while its files are damaged. The faults can end
// at different times.
type diskExcuse struct {
	mu              sync.Mutex // guards the fields below
	broken, damaged bool
	traps           map[string]bool // by ID
	healed          time.Time       // when one of them last ended
}

// diskGrace is how long after its disk was healed a node may still exit because of it.
const diskGrace = 2 * time.Second

// set sets broken or damaged.
func (b *diskExcuse) set(what *bool, is bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if *what && !is {
		b.healed = time.Now()
	}
	*what = is
}

// setTrap records that a trap is set or removed. A trap that caught nothing leaves no excuse.
func (b *diskExcuse) setTrap(id string, isSet, caught bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.traps == nil {
		b.traps = map[string]bool{}
	}
	if isSet {
		b.traps[id] = true
		return
	}
	if b.traps[id] && caught {
		b.healed = time.Now()
	}
	delete(b.traps, id)
}

func (b *diskExcuse) excuses(at time.Time) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.broken || b.damaged || len(b.traps) > 0 || at.Before(b.healed.Add(diskGrace))
}

// DiskExcuses reports whether a node that exited at the given time may have done so because of its
// disk.
func (h *Host) DiskExcuses(at time.Time) bool { return h.disk.excuses(at) }

// HasDamagedDisk reports whether the node's files are damaged.
func (h *Host) HasDamagedDisk() bool {
	h.disk.mu.Lock()
	defer h.disk.mu.Unlock()
	return h.disk.damaged
}

// KilledCode is the exit code of a process that was killed by SIGKILL.
const KilledCode = 128 + 9

// BreakDisk is for [cluster.DiskBreaker].
func (h *Host) BreakDisk(
	ctx context.Context, faults cluster.DiskFaults,
) (cluster.DiskCounts, error) {
	hard := faults
	hard.IgnoresSync = false // the node cannot notice that

	if hard.SyncDelay < wire.Stall { // a slow disk is no reason to exit, but a disk that hangs is
		hard.SyncDelay = 0
	}
	isHard := hard != (cluster.DiskFaults{})
	if isHard {
		h.disk.set(&h.disk.broken, true)
	}
	res, err := h.Agent.DiskSet(ctx, faults)
	if err == nil && !isHard {
		h.disk.set(&h.disk.broken, false)
	}
	return countsOf(res), h.failed("break the disk of", err)
}

// TrapDisk sets or removes a trap, and returns what it has caught. It serves raftcheck's own
// faults.
func (h *Host) TrapDisk(ctx context.Context, t failpoint.Trap) (hit failpoint.Hit, err error) {
	if t.Action == failpoint.Fail || t.Action == failpoint.Hang {
		h.disk.setTrap(t.ID, true, false)
	}
	err = h.Agent.Call(ctx, failpoint.Op, t, &hit)
	if err == nil && t.Action == "" {
		h.disk.setTrap(t.ID, false, hit.Point != "")
	}
	return hit, h.failed("set a failpoint on the disk of", err)
}

func countsOf(r wire.DiskResult) cluster.DiskCounts {
	return cluster.DiskCounts{Writes: r.Writes, Syncs: r.Syncs, Errors: r.Errors, Delayed: r.Delayed}
}

// DiskCounts is for [cluster.DiskBreaker].
func (h *Host) DiskCounts(ctx context.Context) (cluster.DiskCounts, error) {
	res, err := h.Agent.Disk(ctx)
	return countsOf(res), h.failed("read the disk counters of", err)
}

// FailPower is for [cluster.DiskBreaker]. The caller must make sure that the node is not
// frozen, and is not started at the same time.
func (h *Host) FailPower(ctx context.Context, how cluster.PowerFailure) (cluster.PowerLost, error) {
	res, err := h.Agent.DiskCrash(ctx, how)
	return res, h.failed("cut the power of", err)
}

// DamageDisk is for [cluster.DiskBreaker]. The caller must make sure that the node is not started
// meanwhile.
func (h *Host) DamageDisk(ctx context.Context, kind string, seed uint64) (cluster.Damage, error) {
	return h.damage(ctx, wire.DamageArgs{Kind: kind, Seed: seed})
}

// CopyDisk implements [cluster.DiskCopier].
func (h *Host) CopyDisk(ctx context.Context) (cluster.DiskCopy, error) {
	files, err := h.Agent.DiskCopy(ctx)
	return files, h.failed("copy the disk of", err)
}

// ReplaceDisk is for [cluster.DiskCopier]. The caller must make sure that the node is not started
// meanwhile.
func (h *Host) ReplaceDisk(ctx context.Context, files cluster.DiskCopy) (cluster.Damage, error) {
	return h.damage(ctx, wire.DamageArgs{Kind: "replace", Copy: &files})
}

func (h *Host) damage(ctx context.Context, args wire.DamageArgs) (cluster.Damage, error) {
	h.disk.set(&h.disk.damaged, true)
	res, err := h.Agent.DiskDamage(ctx, args)
	if err != nil {
		h.disk.set(&h.disk.damaged, false)
	}
	return res, h.failed("damage the disk of", err)
}

// RestoreDisk is for [cluster.DiskBreaker]. The caller must make sure that the node is not started
// meanwhile.
func (h *Host) RestoreDisk(ctx context.Context) error {
	_, err := h.Agent.DiskRestore(ctx)
	if err == nil {
		h.disk.set(&h.disk.damaged, false)
	}
	return h.failed("restore the disk of", err)
}
