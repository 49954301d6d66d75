//go:build linux

package crashfs

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// TestMain runs the tests in a new mount namespace, so that the kernel removes their mounts even if
// the tests crash.
func TestMain(m *testing.M) {
	if os.Getenv("CRASHFS_INSIDE") != "" {
		if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
			fmt.Println("make mounts private:", err)
			os.Exit(1)
		}
		os.Exit(m.Run())
	}
	cmd := exec.Command("/proc/self/exe", os.Args[1:]...)
	cmd.Env = append(os.Environ(), "CRASHFS_INSIDE=1")
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWNS}
	if os.Getuid() != 0 {
		cmd.SysProcAttr.Cloneflags |= unix.CLONE_NEWUSER
		id := []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}}
		cmd.SysProcAttr.UidMappings = id
		id = []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}}
		cmd.SysProcAttr.GidMappings = id
	}
	err := cmd.Run()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		os.Exit(exit.ExitCode())
	}
	if err != nil {
		fmt.Println("skipped: no mount namespace of one's own here:", err)
	}
}

// opened returns a disk whose time passes only with [letTimePass].
func opened(t testing.TB) *Disk {
	t.Helper()
	d, err := Open(t.TempDir())
	do(t, err)
	now := time.Now()
	d.undo.clock = func() time.Time { return now }
	return d
}

func letTimePass(d *Disk, by time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := d.undo.clock().Add(by)
	d.undo.clock = func() time.Time { return now }
}

// mounted returns a disk and the path where it is mounted.
func mounted(t *testing.T) (*Disk, string) {
	t.Helper()
	d := opened(t)
	at := t.TempDir()
	remount(t, d, at)
	return d, at
}

// remount mounts the disk again, as after a crash, which empties the kernel's caches.
func remount(t testing.TB, d *Disk, at string) {
	t.Helper()
	_ = unix.Unmount(at, unix.MNT_DETACH)
	m, err := d.Mount()
	if errors.Is(err, os.ErrNotExist) || errors.Is(err, os.ErrPermission) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := m.Attach(os.Getpid(), at); err != nil {
		t.Fatal(err)
	}
	if err := m.Close(); err != nil {
		t.Error(err)
	}
	quietPoll(t, at)
	t.Cleanup(func() { _ = unix.Unmount(at, unix.MNT_DETACH) })
}

// quietPoll lets the kernel learn that this mount does not support poll. Otherwise the Go runtime,
// which both serves and uses the mount, could deadlock when it adds a file to its poller.
func quietPoll(t testing.TB, at string) {
	t.Helper()
	fd, err := unix.Open(at+"/.go-fuse-epoll-hack", unix.O_RDONLY|unix.O_CLOEXEC, 0)
	do(t, err)
	_, err = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
	do(t, errors.Join(err, unix.Close(fd)))
}

func do(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// put writes data at offset, and syncs the file if sync is set.
func put(t testing.TB, path string, offset int64, data string, sync bool) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o644)
	do(t, err)
	_, err = f.WriteAt([]byte(data), offset)
	do(t, err)
	if sync {
		do(t, f.Sync())
	}
	do(t, f.Close())
}

// dataSync writes data at offset and calls fdatasync.
func dataSync(t *testing.T, path string, offset int64, data string) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	do(t, err)
	_, err = f.WriteAt([]byte(data), offset)
	do(t, err)
	do(t, errors.Join(unix.Fdatasync(int(f.Fd())), f.Close()))
}

func syncDir(t *testing.T, path string) {
	t.Helper()
	do(t, syncPath(path))
}

func syncPath(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

func wants(t *testing.T, path, want string) {
	t.Helper()
	got, err := os.ReadFile(path)
	if want == "" && errors.Is(err, os.ErrNotExist) {
		return
	}
	if err != nil || string(got) != want {
		t.Errorf("%s: got %.60q and %v, want %.60q", filepath.Base(path), got, err, want)
	}
}

// After a crash, synced contents exist under synced names.
func TestCrash(t *testing.T) {
	for _, c := range []struct {
		name string
		work func(t *testing.T, dir string)
		want map[string]string // "" for no such file
	}{
		{"a synced file and its name are kept", func(t *testing.T, dir string) {
			put(t, dir+"/a", 0, "kept", true)
		}, map[string]string{"a": "kept"}},
		{"an unsynced file is lost", func(t *testing.T, dir string) {
			put(t, dir+"/a", 0, "lost", false)
		}, map[string]string{"a": ""}},
		{"an unsynced append is undone", func(t *testing.T, dir string) {
			put(t, dir+"/a", 0, "kept", true)
			put(t, dir+"/a", 4, "lost", false)
		}, map[string]string{"a": "kept"}},
		{"an unsynced overwrite is undone", func(t *testing.T, dir string) {
			put(t, dir+"/a", 0, string(bytes.Repeat([]byte("k"), 9000)), true)
			put(t, dir+"/a", 4000, "lost", false)
			put(t, dir+"/a", 4002, "more", false)
		}, map[string]string{"a": string(bytes.Repeat([]byte("k"), 9000))}},
		{"an unsynced truncation is undone", func(t *testing.T, dir string) {
			put(t, dir+"/a", 0, string(bytes.Repeat([]byte("k"), 9000)), true)
			do(t, os.Truncate(dir+"/a", 100))
			put(t, dir+"/a", 100, "lost", false)
		}, map[string]string{"a": string(bytes.Repeat([]byte("k"), 9000))}},
		{"a rename is undone, and the replaced file is restored", func(t *testing.T, dir string) {
			put(t, dir+"/a", 0, "old", true)
			put(t, dir+"/b", 0, "new", true)
			do(t, os.Rename(dir+"/b", dir+"/a"))
		}, map[string]string{"a": "old", "b": "new"}},
		{"a rename is kept if its directory is synced", func(t *testing.T, dir string) {
			put(t, dir+"/a", 0, "old", true)
			put(t, dir+"/b", 0, "new", true)
			do(t, os.Rename(dir+"/b", dir+"/a"))
			syncDir(t, dir)
		}, map[string]string{"a": "new", "b": ""}},
		{"a rename is kept if any file is synced after it", func(t *testing.T, dir string) {
			do(t, os.Mkdir(dir+"/d", 0o755))
			put(t, dir+"/log", 0, "kept", true)
			put(t, dir+"/d/a", 0, "old", true)
			put(t, dir+"/d/b", 0, "new", true)
			do(t, os.Rename(dir+"/d/b", dir+"/d/a"))
			put(t, dir+"/log", 4, " too", true)
		}, map[string]string{"d/a": "new", "d/b": "", "log": "kept too"}},
		{"a rename is undone if only contents are synced after it", func(t *testing.T, dir string) {
			put(t, dir+"/log", 0, "....", true)
			put(t, dir+"/b", 0, "new", true)
			do(t, os.Rename(dir+"/b", dir+"/a"))
			dataSync(t, dir+"/log", 0, "kept")
		}, map[string]string{"a": "", "b": "new", "log": "kept"}},
		{"a rename is kept if a longer file is synced after it", func(t *testing.T, dir string) {
			put(t, dir+"/log", 0, "kept", true)
			put(t, dir+"/b", 0, "new", true)
			do(t, os.Rename(dir+"/b", dir+"/a"))
			dataSync(t, dir+"/log", 4, " too")
		}, map[string]string{"a": "new", "b": "", "log": "kept too"}},
		{"a rename is kept if preallocated space is synced after it", func(t *testing.T, dir string) {
			put(t, dir+"/log", 0, "", true)
			f, err := os.OpenFile(dir+"/log", os.O_RDWR, 0)
			do(t, err)
			do(t, unix.Fallocate(int(f.Fd()), 0, 0, 4))
			do(t, errors.Join(f.Sync(), f.Close()))
			put(t, dir+"/b", 0, "new", true)
			do(t, os.Rename(dir+"/b", dir+"/a"))
			dataSync(t, dir+"/log", 0, "kept")
		}, map[string]string{"a": "new", "b": "", "log": "kept"}},
		{"a name can be durable before its contents", func(t *testing.T, dir string) {
			put(t, dir+"/b", 0, "lost", false)
			do(t, os.Rename(dir+"/b", dir+"/a"))
			syncDir(t, dir)
		}, map[string]string{"a": "", "b": ""}},
		{"a removal is undone", func(t *testing.T, dir string) {
			put(t, dir+"/a", 0, "back", true)
			do(t, os.Remove(dir+"/a"))
		}, map[string]string{"a": "back"}},
		{"a removal is kept if its directory is synced", func(t *testing.T, dir string) {
			put(t, dir+"/a", 0, "gone", true)
			do(t, os.Remove(dir+"/a"))
			syncDir(t, dir)
		}, map[string]string{"a": ""}},
		{"syncing a file keeps its new directory", func(t *testing.T, dir string) {
			do(t, os.Mkdir(dir+"/d", 0o755))
			put(t, dir+"/d/a", 0, "kept", true)
			put(t, dir+"/d/b", 0, "lost", false)
		}, map[string]string{"d/a": "kept", "d/b": ""}},
		{"a synced file is kept when its directory is renamed", func(t *testing.T, dir string) {
			do(t, os.Mkdir(dir+"/new", 0o755))
			put(t, dir+"/new/a", 0, "kept", true)
			put(t, dir+"/new/b", 0, "lost", false)
			do(t, os.Rename(dir+"/new", dir+"/d"))
			syncDir(t, dir)
		}, map[string]string{"d/a": "kept", "d/b": "", "new/a": ""}},
		{"the rename of a directory is undone, with its files", func(t *testing.T, dir string) {
			do(t, os.Mkdir(dir+"/d", 0o755))
			put(t, dir+"/d/a", 0, "kept", true)
			do(t, os.Rename(dir+"/d", dir+"/e"))
			put(t, dir+"/e/b", 0, "lost", false)
			do(t, os.Remove(dir+"/e/a"))
		}, map[string]string{"d/a": "kept", "d/b": "", "e/a": ""}},
		{"the removal of a directory is undone, with its files", func(t *testing.T, dir string) {
			do(t, os.Mkdir(dir+"/d", 0o755))
			put(t, dir+"/d/a", 0, "kept", true)
			do(t, os.RemoveAll(dir+"/d"))
			put(t, dir+"/d", 0, "lost", false)
		}, map[string]string{"d/a": "kept"}},
		{"the rename of a directory over another is undone", func(t *testing.T, dir string) {
			do(t, os.Mkdir(dir+"/d", 0o755))
			do(t, os.Mkdir(dir+"/e", 0o755))
			put(t, dir+"/e/a", 0, "kept", true)
			syncDir(t, dir)
			do(t, unix.Rename(dir+"/e", dir+"/d")) // package os does not allow this
		}, map[string]string{"e/a": "kept", "d/a": ""}},
		{"a synced file keeps its earlier rename", func(t *testing.T, dir string) {
			put(t, dir+"/a", 0, "old", true)
			put(t, dir+"/b", 0, "new", false)
			do(t, os.Rename(dir+"/b", dir+"/a"))
			put(t, dir+"/a", 0, "new", true)
		}, map[string]string{"a": "new", "b": ""}},
		{"two renames are undone", func(t *testing.T, dir string) {
			put(t, dir+"/a", 0, "first", true)
			do(t, os.Rename(dir+"/a", dir+"/b"))
			do(t, os.Rename(dir+"/b", dir+"/c"))
			put(t, dir+"/a", 0, "second", false)
		}, map[string]string{"a": "first", "b": "", "c": ""}},
	} {
		t.Run(c.name, func(t *testing.T) {
			d, at := mounted(t)
			c.work(t, at)
			do(t, d.Fail(t.Context(), 0, nil))
			_, err := d.Recover()
			do(t, err)
			remount(t, d, at)
			for name, want := range c.want {
				if name == "a" && c.name == "a name can be durable before its contents" {
					st, err := os.Stat(at + "/a")
					if err != nil || st.Size() != 0 {
						t.Errorf("a: got %v, want an empty file", err)
					}
					continue
				}
				wants(t, filepath.Join(at, name), want)
			}
		})
	}
}

// A torn write leaves a part of its data, and does not return before the power is back.
func TestTornWrite(t *testing.T) {
	d, at := mounted(t)
	put(t, at+"/a", 0, "kept", true)
	failed := make(chan error, 1)
	go func() {
		failed <- d.Fail(t.Context(), time.Minute, func(_ int64, size int) int { return size / 2 })
	}()
	for armed := false; !armed; {
		d.mu.Lock()
		armed = d.pendingCut != nil
		d.mu.Unlock()
	}
	wrote := make(chan error, 1)
	go func() {
		f, err := os.OpenFile(at+"/a", os.O_RDWR, 0)
		if err == nil {
			_, err = f.WriteAt([]byte("12345678"), 4)
		}
		wrote <- err
	}()
	do(t, <-failed)
	d.Release()
	if err := <-wrote; !errors.Is(err, syscall.EIO) {
		t.Errorf("the torn write: got %v, want %v", err, syscall.EIO)
	}
	lost, err := d.Recover()
	do(t, err)
	if lost.Torn != 4 {
		t.Errorf("torn: got %d bytes, want 4", lost.Torn)
	}
	remount(t, d, at)
	wants(t, at+"/a", "kept1234")
}

// Each fault makes calls fail, is counted, and ends when it is removed.
func TestFaults(t *testing.T) {
	d, at := mounted(t)
	put(t, at+"/a", 0, "kept", true)
	f, err := os.OpenFile(at+"/a", os.O_RDWR, 0)
	do(t, err)
	defer f.Close()
	for _, c := range []struct {
		name   string
		faults wire.DiskFaults
		do     func() error
		want   error
	}{
		{"write", wire.DiskFaults{Write: true},
			func() error { _, err := f.WriteAt([]byte("x"), 9); return err },
			syscall.EIO},
		{"sync", wire.DiskFaults{Sync: true}, func() error {
			_, err := f.WriteAt([]byte("x"), 9)
			return errors.Join(err, f.Sync())
		}, syscall.EIO},
		{"full", wire.DiskFaults{Full: true}, func() error {
			_, there := f.WriteAt([]byte("x"), 9) // overwriting needs no space
			_, err := f.WriteAt([]byte("x"), 1<<20)
			return errors.Join(there, err, f.Truncate(10))
		}, syscall.ENOSPC},
		{"full, in a file with a hole", wire.DiskFaults{Full: true}, func() error {
			grown := f.Truncate(1 << 21)
			_, there := f.WriteAt([]byte("x"), 9)
			_, err := f.WriteAt([]byte("x"), 1<<20)
			return errors.Join(grown, there, err, f.Truncate(10))
		}, syscall.ENOSPC},
		{"full, copy-on-write", wire.DiskFaults{Full: true, Copies: true}, func() error {
			_, err := f.WriteAt([]byte("x"), 9)
			return err
		}, syscall.ENOSPC},
		{"full for new files", wire.DiskFaults{Full: true},
			func() error { return os.Mkdir(at+"/d", 0o755) },
			syscall.ENOSPC},
	} {
		before := d.Counts().Errors
		d.Set(c.faults)
		if err := c.do(); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, err, c.want)
		}
		d.Set(wire.DiskFaults{})
		if err := c.do(); err != nil {
			t.Errorf("%s, healed: got %v", c.name, err)
		}
		if d.Counts().Errors != before+1 {
			t.Errorf("%s: got %d errors counted, want 1", c.name, d.Counts().Errors-before)
		}
	}
	d.Set(wire.DiskFaults{SyncDelay: 50 * time.Millisecond})
	begin := time.Now()
	do(t, f.Sync())
	if took := time.Since(begin); took < 50*time.Millisecond {
		t.Errorf("a slow sync took %v", took)
	}
}

// The node does not see our own directory. Damage can be undone, with all that a node does after
// it, synced or not. Preallocated space is not damaged.
func TestDamage(t *testing.T) {
	d, at := mounted(t)
	padding := string(make([]byte, 4096))
	const written = "a file of the node"
	put(t, at+"/a", 0, written+padding, true)
	put(t, at+"/b", 0, padding, true)
	for seed := range uint64(6) {
		what, err := d.Damage([]string{Flip, Truncate}[seed%2], seed)
		do(t, err)
		remount(t, d, at)
		got, err := os.ReadFile(at + "/a")
		do(t, err)
		if what.File != "a" || what.Size != int64(len(written+padding)) ||
			strings.HasPrefix(string(got), written) {
			t.Errorf("seed %d: got %.20q in %+v, want it damaged", seed, got, what)
		}
		put(t, at+"/c", 0, "a new file", true)
		letTimePass(d, dirtyInterval)
		put(t, at+"/b", 0, "longer than before"+padding, true)
		do(t, os.Rename(at+"/b", at+"/a"))
		syncDir(t, at)
		do(t, d.Restore())
		remount(t, d, at)
		wants(t, at+"/a", written+padding)
		wants(t, at+"/b", padding)
		if _, err := os.Stat(at + "/c"); !os.IsNotExist(err) {
			t.Errorf("seed %d: a file that was created after the damage: got %v, want none", seed, err)
		}
	}
	entries, err := os.ReadDir(at)
	do(t, err)
	if slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.Name() == Hidden }) {
		t.Errorf("the node sees %s", Hidden)
	}
}

// A node whose disk is empty may fill it with new files. It gets back exactly what it had.
func TestEmptyDisk(t *testing.T) {
	d, at := mounted(t)
	do(t, os.MkdirAll(at+"/log/old", 0o700))
	put(t, at+"/id", 0, "n1", true)
	put(t, at+"/log/1", 0, "entries", true)
	put(t, at+"/log/old/0", 0, "not synced", false)
	what, err := d.Damage(Empty, 1)
	do(t, err)
	if want := (Damaged{File: ".", Size: 19}); what != want {
		t.Errorf("got %+v, want %+v", what, want)
	}
	remount(t, d, at)
	if left, err := os.ReadDir(at); err != nil || len(left) > 0 {
		t.Errorf("got %v, %v, want no files", left, err)
	}
	do(t, os.Mkdir(at+"/log", 0o700))
	put(t, at+"/log/1", 0, "entries of another cluster", true)
	put(t, at+"/new", 0, "x", true)
	do(t, d.Restore())
	remount(t, d, at)
	wants(t, at+"/id", "n1")
	wants(t, at+"/log/1", "entries")
	wants(t, at+"/log/old/0", "not synced")
	if _, err := os.Stat(at + "/new"); !os.IsNotExist(err) {
		t.Errorf("a file that was created on the empty disk: got %v, want none", err)
	}
}

// A node may get the files of another one, and gets back exactly what it had.
func TestReplacedDisk(t *testing.T) {
	other, at := mounted(t)
	do(t, os.MkdirAll(at+"/log/old", 0o750))
	do(t, os.WriteFile(at+"/log/1", []byte("entries\x00\x00"), 0o600))
	do(t, os.Symlink("log/1", at+"/last"))
	packed, err := other.Copy()
	do(t, err)
	put(t, at+"/log/1", 0, "later", true)

	d, at := mounted(t)
	do(t, os.Mkdir(at+"/log", 0o700))
	put(t, at+"/log/1", 0, "own", true)
	what, err := d.Replace(packed)
	do(t, err)
	if want := (Damaged{File: ".", Offset: 9, Size: 3}); what != want {
		t.Errorf("got %+v, want %+v", what, want)
	}
	remount(t, d, at)
	wants(t, at+"/last", "entries\x00\x00")
	for name, want := range map[string]os.FileMode{"/log/old": os.ModeDir | 0o750, "/log/1": 0o600} {
		if st, err := os.Stat(at + name); err != nil || st.Mode() != want {
			t.Errorf("%s: got %v, %v, want %v", name, st, err, want)
		}
	}
	put(t, at+"/log/old/0", 0, "new", true)
	do(t, d.Restore())
	remount(t, d, at)
	wants(t, at+"/log/1", "own")
	if left, err := os.ReadDir(at); err != nil || len(left) != 1 {
		t.Errorf("got %v, %v, want only its log", left, err)
	}
	if _, err := d.Replace([]byte("no copy")); err == nil {
		t.Error("got no error for what is no copy")
	}
}

// TestPowerFailureDuringSync checks that a file is not durable although its sync has begun, and
// that the node can go on until the power fails.
func TestPowerFailureDuringSync(t *testing.T) {
	d, at := mounted(t)
	put(t, at+"/a", 0, "old", true)
	failed := make(chan error, 1)
	go func() {
		failed <- d.FailAt(t.Context(), 10*time.Second, Moment{Sync: 50 * time.Millisecond})
	}()
	awaitCut(d)
	synced := make(chan error, 1)
	put(t, at+"/a", 0, "new", false)
	go func() { synced <- syncPath(at + "/a") }()
	wants(t, at+"/a", "new") // before the power fails
	do(t, <-failed)
	d.Release()
	if err := <-synced; err == nil {
		t.Error("the sync succeeded")
	}
	_, err := d.Recover()
	do(t, err)
	remount(t, d, at)
	wants(t, at+"/a", "old")
}

// awaitCut waits until a power failure is pending.
func awaitCut(d *Disk) {
	for armed := false; !armed; {
		d.mu.Lock()
		armed = d.pendingCut != nil
		d.mu.Unlock()
	}
}

// The power can fail between the steps that replace a file. After each of them the file must have
// either its old or its new contents.
func TestPowerFailureWhileReplacingFile(t *testing.T) {
	const steps = 5 // create, write, sync, rename, sync the directory
	for after := range steps {
		d, at := mounted(t)
		put(t, at+"/a", 0, "old", true)
		failed := make(chan error, 1)
		go func() {
			failed <- d.FailAt(t.Context(), 10*time.Second, Moment{Names: true, After: after})
		}()
		awaitCut(d)
		done := make(chan struct{})
		go func() { // every call fails after the power failure
			defer close(done)
			_ = os.WriteFile(at+"/b", []byte("new"), 0o644)
			_ = syncPath(at + "/b")
			_ = os.Rename(at+"/b", at+"/a")
			_ = syncPath(at)
		}()
		do(t, <-failed)
		d.Release()
		<-done
		_, err := d.Recover()
		do(t, err)
		remount(t, d, at)
		want := "old"
		if after == steps-1 {
			want = "new"
		}
		wants(t, at+"/a", want)
		if _, err := os.Stat(at + "/b"); (err == nil) != (after == 2 || after == 3) {
			t.Errorf("after %d steps: the new file: %v", after, err)
		}
	}
}
