//go:build linux

package crashfs

import (
	"errors"
	"io"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// crash cuts the power, and mounts the disk again.
func crash(t *testing.T, d *Disk, at string) {
	t.Helper()
	do(t, d.Fail(t.Context(), 0, nil))
	d.Release()
	_, err := d.Recover()
	do(t, err)
	remount(t, d, at)
}

// After a failed sync its data is never written: the next sync succeeds without writing it. The
// loss shows only after a power failure.
func TestFailedSyncLosesData(t *testing.T) {
	page := func(c string) string { return strings.Repeat(c, blockSize) }
	for _, c := range []struct {
		name    string
		reverts bool
		seen    string // after the failed sync
		again   func(f *os.File) error
		want    string // after a sync that succeeds, and a power failure
	}{
		{"the data is in the cache until the crash", false, page("b") + page("c"), nil,
			page("a") + page("\x00")},
		{"rewriting a byte saves its whole page", false, page("b") + page("c"),
			func(f *os.File) error { _, err := f.WriteAt([]byte("d"), blockSize); return err },
			page("a") + "d" + page("c")[1:]},
		{"on Btrfs the data is lost at once", true, page("a"), nil, page("a")},
		{"on Btrfs a later write leaves a hole", true, page("a"),
			func(f *os.File) error { _, err := f.WriteAt([]byte("d"), 2*blockSize); return err },
			page("a") + page("\x00") + "d"},
	} {
		t.Run(c.name, func(t *testing.T) {
			d, at := mounted(t)
			put(t, at+"/log", 0, page("a"), true)
			f, err := os.OpenFile(at+"/log", os.O_RDWR, 0)
			do(t, err)
			defer f.Close()
			_, err = f.WriteAt([]byte(page("b")+page("c")), 0)
			do(t, err)
			d.Set(wire.DiskFaults{Sync: true, Reverts: c.reverts})
			if err := f.Sync(); !errors.Is(err, syscall.EIO) {
				t.Fatalf("the first sync: got %v, want EIO", err)
			}
			do(t, f.Sync()) // succeeds, although nothing is written
			d.Set(wire.DiskFaults{})
			seen := make([]byte, 3*blockSize)
			n, err := f.ReadAt(seen, 0)
			if !errors.Is(err, io.EOF) || string(seen[:n]) != c.seen {
				t.Errorf("after the failed sync: got %d bytes, %.9q, %v", n, seen, err)
			}
			if c.again != nil {
				do(t, c.again(f))
			}
			do(t, f.Sync())
			crash(t, d, at)
			wants(t, at+"/log", c.want)
		})
	}
}

// A failed sync does not lose the name of a new file: the next successful sync writes it.
func TestFailedSyncKeepsNewName(t *testing.T) {
	d, at := mounted(t)
	d.Set(wire.DiskFaults{Sync: true})
	f, err := os.Create(at + "/new")
	do(t, err)
	defer f.Close()
	for range 2 {
		if err := f.Sync(); !errors.Is(err, syscall.EIO) {
			t.Fatalf("got %v, want EIO", err)
		}
	}
	d.Set(wire.DiskFaults{})
	do(t, f.Sync())
	crash(t, d, at)
	_, err = os.Stat(at + "/new")
	do(t, err)
}

// TestOldChangesAreKept lets half a minute pass between two writes that nobody syncs.
func TestOldChangesAreKept(t *testing.T) {
	d, at := mounted(t)
	put(t, at+"/a", 0, "kept", false)
	letTimePass(d, dirtyInterval)
	put(t, at+"/a", 4, "lost", false)
	crash(t, d, at)
	wants(t, at+"/a", "kept")
}

// Each file system commits old names by itself, and a commit does not include later names.
func TestOldNamesAreKept(t *testing.T) {
	for _, c := range []struct {
		fileSystem string
		age        time.Duration
		want       string
	}{
		{wire.Ext4, 4 * time.Second, ""}, {wire.Ext4, 6 * time.Second, "old/"},
		{wire.XFS, 29 * time.Second, ""}, {wire.XFS, 31 * time.Second, "old/"},
		{wire.Btrfs, 29 * time.Second, ""}, {wire.Btrfs, 31 * time.Second, "old/"},
	} {
		d, at := mounted(t)
		do(t, os.Mkdir(at+"/old", 0o755))
		letTimePass(d, c.age)
		do(t, os.Mkdir(at+"/young", 0o755))
		do(t, d.FailAt(t.Context(), 0, Moment{FileSystem: c.fileSystem}))
		_, err := d.Recover()
		do(t, err)
		remount(t, d, at)
		if got := contents(t, at); got != c.want {
			t.Errorf("%s after %v: got %q, want %q", c.fileSystem, c.age, got, c.want)
		}
	}
}

// A file that nobody syncs does not keep a descriptor in use forever.
func TestOldFilesAreForgotten(t *testing.T) {
	d, at := mounted(t)
	put(t, at+"/a", 0, "kept", false)
	letTimePass(d, dirtyInterval)
	put(t, at+"/b", 0, "lost", false)
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.undo.files) != 1 {
		t.Errorf("%d files are open, want 1", len(d.undo.files))
	}
}

// TestAFileWrittenAnewIsNeverEmpty replaces a young file in two ways, and lets its name become old
// enough to be on the disk.
func TestAFileWrittenAnewIsNeverEmpty(t *testing.T) {
	for _, fileSystem := range []string{wire.Ext4, wire.XFS, wire.Btrfs} {
		d, at := mounted(t)
		put(t, at+"/a", 0, "one", false)
		letTimePass(d, dirtyInterval)
		do(t, os.WriteFile(at+"/a", []byte("two"), 0o644))
		put(t, at+"/b", 0, "one", false)
		do(t, os.WriteFile(at+"/b", []byte("two"), 0o644))
		letNamesPass(d)
		do(t, d.FailAt(t.Context(), 0, Moment{FileSystem: fileSystem}))
		_, err := d.Recover()
		do(t, err)
		remount(t, d, at)
		for _, name := range []string{"/a", "/b"} {
			if text, err := os.ReadFile(at + name); err != nil || len(text) == 0 {
				t.Errorf("%s: %s holds %q, %v", fileSystem, name, text, err)
			}
		}
	}
}

// TestAFileThatIsBeingWrittenAnewKeepsItsContents cuts the power between the two steps of it.
func TestAFileThatIsBeingWrittenAnewKeepsItsContents(t *testing.T) {
	d, at := mounted(t)
	put(t, at+"/a", 0, "old", true)
	f, err := os.Create(at + "/a")
	do(t, err)
	do(t, d.FailAt(t.Context(), 0, Moment{}))
	do(t, f.Close()) // as when the program is killed
	_, err = d.Recover()
	do(t, err)
	remount(t, d, at)
	wants(t, at+"/a", "old")
}

// letNamesPass makes all changes of names so old that Linux would write them by itself.
func letNamesPass(d *Disk) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, j := range d.undo.journals {
		j.dirtySince = j.dirtySince.Add(-j.commitInterval)
	}
}

func TestIgnoredSyncMakesNothingDurable(t *testing.T) {
	d, at := mounted(t)
	path := at + "/log"
	put(t, path, 0, "kept", false)
	d.Set(wire.DiskFaults{IgnoresSync: true})
	put(t, path, 4, " and lost", true)
	wants(t, path, "kept and lost")
	crash(t, d, at)
	wants(t, path, "kept")
}

func TestSyncfsSavesWhatWasChangedBeforeIt(t *testing.T) {
	d, at := mounted(t)
	var calls atomic.Uint64
	d.FollowSyncfs(calls.Load)
	put(t, at+"/new", 0, "saved", false)
	calls.Add(1)
	crash(t, d, at) // no change has followed the call
	wants(t, at+"/new", "saved")
	put(t, at+"/new", 5, " too", false)
	calls.Add(1)
	put(t, at+"/new", 0, "lost!", false)
	crash(t, d, at)
	wants(t, at+"/new", "saved too")
}

func TestSyncfsSavesMappedPagesThatArriveLater(t *testing.T) {
	d, at := mounted(t)
	put(t, at+"/log", 0, "old old", true)
	f, err := os.OpenFile(d.dir+"/log", os.O_RDWR, 0)
	do(t, err)
	defer f.Close()
	var st syscall.Stat_t
	do(t, syscall.Fstat(int(f.Fd()), &st))
	writeBack := func(offset int64) { // a write without a caller comes from the kernel
		if _, e := (&file{disk: d, ino: st.Ino, f: f}).Write(t.Context(), []byte("new"), offset); e != 0 {
			t.Fatal(e)
		}
	}
	d.FollowSyncfs(func() uint64 { return 1 })
	writeBack(0)
	d.mu.Lock()
	d.syncfs.lastCall = d.syncfs.lastCall.Add(-time.Minute)
	d.mu.Unlock()
	writeBack(4)
	crash(t, d, at)
	wants(t, at+"/log", "new old")
}
