//go:build linux

package crashfs

import "time"

// syncfsPoll is the least time between two checks for the first call of sync or syncfs. Few stores
// make such calls, and other stores should not pay for a check before each write.
const syncfsPoll = 10 * time.Millisecond

// wholeSyncs follows the calls that sync the whole file system.
type wholeSyncs struct {
	count  func() uint64 // nil if the calls cannot be seen
	last   uint64
	seen   bool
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
	if w.count == nil || !now && !w.seen && time.Since(w.looked) < syncfsPoll {
		return
	}
	calls := w.count()
	if w.looked = time.Now(); calls == w.last {
		return
	}
	d.syncs.Add(1)
	if w.last, w.seen = calls, true; !d.undo.all && !d.Ills().IgnoresSync {
		d.undo.syncedAll()
	}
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
