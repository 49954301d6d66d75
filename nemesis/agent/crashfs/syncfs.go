//go:build linux

package crashfs

import (
	"os"
	"time"

	"github.com/raftcheck/raftcheck/nemesis/agent/internal/synccalls"
)

// syncfsPollInterval is the minimum time between checks until the first sync or syncfs call is
// seen. Few stores make such calls, and the others should not pay for a check before each write.
const syncfsPollInterval = 10 * time.Millisecond

// syncfsTracker follows the calls that sync the whole file system.
type syncfsTracker struct {
	count     func() uint64 // nil if the calls cannot be seen
	lastCount uint64        // the result of count at the latest check
	lastCall  time.Time     // when the latest call was noticed
	lastCheck time.Time
}

// FollowSyncfs makes sync(2) and syncfs(2) take effect on the disk. Linux does not pass these calls
// to a FUSE server, so the disk polls count, which must increase whenever such a call begins. The
// first poll precedes the next change of the disk. The calls are never delayed and never fail.
// count replaces any function that was set before.
func (d *Disk) FollowSyncfs(count func() uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.applySyncfs(true)
	d.syncfs = syncfsTracker{count: count}
}

// applySyncfs makes all changes durable if the node has called sync or syncfs since the last check.
// Changes made between that call and this check become durable too, which is safe: a real disk may
// write them at any time. Unless force is set, the check may be skipped. The caller holds mu.
func (d *Disk) applySyncfs(force bool) {
	t := &d.syncfs
	if t.count == nil ||
		!force && t.lastCall.IsZero() && time.Since(t.lastCheck) < syncfsPollInterval {
		return
	}
	calls := t.count()
	t.lastCheck = time.Now()
	if calls == t.lastCount {
		return
	}
	d.syncs.Add(1)
	t.lastCount, t.lastCall = calls, t.lastCheck
	if d.honoursSyncs() {
		d.undo.markAllSynced()
	}
}

// honoursSyncs reports whether a sync currently makes changes durable. The caller holds mu.
func (d *Disk) honoursSyncs() bool { return !d.undo.keepAll && !d.Ills().IgnoresSync }

// writeForSyncfs handles the kernel's writeback of a mapped file. If a recent sync or syncfs call
// may have caused it, writeForSyncfs writes data durably and returns true. Such a call may return
// before the writeback, so the node may already have acknowledged the data. It is therefore written
// even if the power is off.
func (d *Disk) writeForSyncfs(ino uint64, f *os.File, data []byte, offset int64) (bool, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.applySyncfs(true)
	if t := d.syncfs; t.lastCall.IsZero() || t.lastCheck.Sub(t.lastCall) > synccalls.WritebackTime ||
		!d.honoursSyncs() {
		return false, nil
	}
	if _, err := d.beforeWrite(ino, f, offset, len(data)); err != nil {
		return true, err
	}
	n, err := f.WriteAt(data, offset)
	d.bytes.Add(uint64(n))
	if err != nil {
		return true, err
	}
	return true, d.undo.markSynced(ino, false)
}

// markAllSynced makes all contents and names durable, except the blocks that a failed sync has
// lost.
func (u *undoLog) markAllSynced() {
	for ino := range u.files {
		// After an error the file stays dirty, and its next change reports the error.
		_ = u.markSynced(ino, false)
	}
	for _, j := range u.journals {
		j.commitAll()
	}
	u.release()
}
