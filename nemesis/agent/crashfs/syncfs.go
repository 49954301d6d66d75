//go:build linux

package crashfs

import (
	"os"
	"time"

	"github.com/raftcheck/raftcheck/nemesis/agent/internal/synccalls"
)

// syncfsPoll is the least time between two checks for the first call of sync or syncfs. Few stores
// make such calls, and other stores should not pay for a check before each write.
const syncfsPoll = 10 * time.Millisecond

// wholeSyncs follows the calls that sync the whole file system.
type wholeSyncs struct {
	count  func() uint64 // nil if the calls cannot be seen
	last   uint64
	seen   time.Time // when the latest call was noticed
	looked time.Time
}

// FollowSyncfs makes the calls of sync(2) and syncfs(2) effective, which Linux does not pass to a
// FUSE server. They take no time and never fail. count returns how many such calls have begun since
// it was first called, which is before the next change of the disk. It replaces an earlier
// function.
func (d *Disk) FollowSyncfs(count func() uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.applySyncfs(true)
	d.whole = wholeSyncs{count: count}
}

// applySyncfs makes all changes durable if the file system was synced since the last check. A late
// check also saves the changes in between, which a real disk may do at any time. Unless now is set,
// the check may be postponed. The caller holds mu.
func (d *Disk) applySyncfs(now bool) {
	w := &d.whole
	if w.count == nil || !now && w.seen.IsZero() && time.Since(w.looked) < syncfsPoll {
		return
	}
	calls := w.count()
	if w.looked = time.Now(); calls == w.last {
		return
	}
	d.syncs.Add(1)
	if w.last, w.seen = calls, w.looked; d.honoursSyncs() {
		d.undo.syncedAll()
	}
}

func (d *Disk) honoursSyncs() bool { return !d.undo.all && !d.Ills().IgnoresSync }

// writeForSyncfs writes pages of a mapped file durably if a recent call of sync or syncfs may have
// sent them, and reports whether it did. The call need not wait for them, so the node may have
// acknowledged their data already. They are therefore saved even if the power is off.
func (d *Disk) writeForSyncfs(ino uint64, f *os.File, data []byte, offset int64) (bool, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.applySyncfs(true)
	if w := d.whole; w.seen.IsZero() || w.looked.Sub(w.seen) > synccalls.WritebackTime ||
		!d.honoursSyncs() {
		return false, nil
	}
	if _, err := d.beforeWrite(ino, f, offset, len(data)); err != nil {
		return true, err
	}
	n, err := f.WriteAt(data, offset)
	if d.bytes.Add(uint64(n)); err != nil {
		return true, err
	}
	return true, d.undo.synced(ino, false)
}

// syncedAll records that all contents and names are on the disk. What an earlier sync has lost
// stays lost.
func (u *undo) syncedAll() {
	for ino := range u.files {
		_ = u.synced(ino, false) // the record stays, and the next change of the file reports the error
	}
	for _, j := range u.journals {
		j.saveAll()
	}
	u.release()
}
