package server

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
)

// The test runs as three processes: the one that go test starts; one that runs the node in its own
// mount namespace, so that no mount is left behind; and one that serves the disk. A process that
// waits for a file system that it serves itself could not even be killed.
const (
	ownMounts = "RAFTNODE_TEST_OWN_MOUNTS"
	diskAt    = "RAFTNODE_TEST_DISK_AT"
)

// TestUnsavedPagesAreRewritten makes ext4 fail the sync of a write. ext4 then marks the pages
// clean: they can be read, the next sync does not write them, and a power failure loses them.
// Whatever the node returns after its restart must survive that power failure anyway.
func TestUnsavedPagesAreRewritten(t *testing.T) {
	t.Parallel()
	switch {
	case os.Getenv(diskAt) != "":
		serveDisk(t, os.Getenv(diskAt))
		return
	case os.Getenv(ownMounts) == "":
		withOwnMounts(t)
		return
	}
	disk := newBadDisk(t)
	run(t, "mkfs.ext4", "-q", "-F", disk.file)
	mounted := mountImage(t, disk.file)
	c := newCluster(t, 1, func(cfg *Config) { cfg.Data = filepath.Join(mounted, "n1") })
	c.start(1)
	c.do("put", `{"key":"a","value":"before"}`)

	unsaved := strings.Repeat("unsaved!", 2000) // some pages
	disk.do("refuse unsaved!unsaved!")
	put := `{"key":"b","timeout_ms":500,"value":"` + unsaved + `"}`
	if r, err := c.call(1, "put", put); err == nil && r.Status == 200 {
		t.Fatal("a write was acknowledged that is not on the disk")
	}
	select {
	case <-c.nodes[1].Failed():
	case <-time.After(patience):
		t.Fatal("the node lives on")
	}
	if _, ok := errors.AsType[*DiskError](c.nodes[1].Err()); !ok {
		t.Fatalf("failed with %v", c.nodes[1].Err())
	}
	c.kill(1)

	disk.do("refuse")
	c.start(1)
	if r := c.do("get", `{"key":"b"}`); r.Value != unsaved {
		t.Fatalf("the pages are gone already, so that this tests nothing: %.20q", r.Value)
	}
	c.do("put", `{"key":"c","value":"after"}`)

	after := filepath.Join(t.TempDir(), "disk")
	disk.do("copy " + after) // the power fails
	c.kill(1)
	mounted = mountImage(t, after)
	c.start(1)
	for key, want := range map[string]string{"a": "before", "b": unsaved, "c": "after"} {
		if r := c.do("get", `{"key":"`+key+`"}`); r.Value != want {
			t.Errorf("after the power failure %s is %.20q", key, r.Value)
		}
	}
	c.kill(1)
}

// withOwnMounts runs the test again, in a process with its own mount namespace.
func withOwnMounts(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("mounting needs root")
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v")
	cmd.Env = append(os.Environ(), ownMounts+"=1")
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Unshareflags: syscall.CLONE_NEWNS, Pdeathsig: syscall.SIGKILL,
	}
	cmd.WaitDelay = time.Second
	out, err := cmd.CombinedOutput()
	switch {
	case bytes.Contains(out, []byte("--- SKIP")):
		t.Skipf("%s", out)
	case err != nil:
		t.Fatalf("%v\n%s", err, out)
	}
}

// badDisk is a file that acts as a disk, served by another process. That process takes commands
// line by line.
type badDisk struct {
	t       *testing.T
	file    string
	orders  io.Writer
	answers *bufio.Scanner
}

const diskSize = 48 << 20

// newBadDisk starts the process.
func newBadDisk(t *testing.T) *badDisk {
	t.Helper()
	dir := t.TempDir()
	cmd := exec.CommandContext(context.WithoutCancel(t.Context()), os.Args[0],
		"-test.run=^"+t.Name()+"$", "-test.v")
	cmd.Env = append(os.Environ(), diskAt+"="+dir)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	orders, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	answers, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { // runs after everything on it is unmounted
		_ = orders.Close()
		_ = cmd.Wait()
	})
	d := &badDisk{t, filepath.Join(dir, "disk"), orders, bufio.NewScanner(answers)}
	d.do("")
	return d
}

// do sends a command and waits until it is done. It skips the test if the process cannot serve a
// disk.
func (d *badDisk) do(order string) {
	d.t.Helper()
	if order != "" {
		if _, err := fmt.Fprintln(d.orders, order); err != nil {
			d.t.Fatal(err)
		}
	}
	var said []string
	for d.answers.Scan() {
		if d.answers.Text() == "done" {
			return
		}
		said = append(said, d.answers.Text())
	}
	d.t.Skipf("no file system in user space: %s", said)
}

// serveDisk is the process of a [badDisk].
func serveDisk(t *testing.T, dir string) {
	disk := &image{data: make([]byte, diskSize)}
	root := &fs.Inode{}
	opts := &fs.Options{OnAdd: func(ctx context.Context) {
		root.AddChild("disk", root.NewPersistentInode(ctx, disk, fs.StableAttr{}), false)
	}}
	opts.DirectMountStrict = true
	server, err := fs.Mount(dir, root, opts)
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := server.Unmount(); err != nil {
			t.Error(err)
		}
	}()
	fmt.Println("done")
	for orders := bufio.NewScanner(os.Stdin); orders.Scan(); fmt.Println("done") {
		switch what, arg, _ := strings.Cut(orders.Text(), " "); what {
		case "refuse": // fail all writes that contain this text; none if it is empty
			disk.mu.Lock()
			disk.refused = []byte(arg)
			disk.mu.Unlock()
		case "copy": // what is on the disk at this moment
			disk.mu.Lock()
			err := os.WriteFile(arg, disk.data, 0o600)
			disk.mu.Unlock()
			if err != nil {
				t.Fatal(err)
			}
		}
	}
}

// run runs a command, and skips the test on a machine that does not allow it.
func run(t *testing.T, name string, args ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), name, args...).CombinedOutput(); err != nil {
		t.Skipf("%s: %v: %s", name, err, out)
	}
}

// mountImage mounts the ext4 file system in a file.
func mountImage(t *testing.T, file string) string {
	t.Helper()
	dir := t.TempDir()
	run(t, "mount", "-t", "ext4", "-o", "loop", file, dir)
	t.Cleanup(func() {
		if err := syscall.Unmount(dir, 0); err != nil {
			t.Error(err)
		}
	})
	return dir
}

// image is a file in memory, of a fixed size, that can refuse writes.
type image struct {
	fs.Inode

	mu      sync.Mutex // guards the fields below
	data    []byte
	refused []byte
}

// Getattr implements [fs.NodeGetattrer].
func (i *image) Getattr(_ context.Context, _ fs.FileHandle, out *fuse.AttrOut) syscall.Errno {
	out.Mode, out.Size = 0o600, diskSize
	return 0
}

// Setattr implements [fs.NodeSetattrer]. The size stays.
func (i *image) Setattr(ctx context.Context, f fs.FileHandle, _ *fuse.SetAttrIn, out *fuse.AttrOut,
) syscall.Errno {
	return i.Getattr(ctx, f, out)
}

// Open implements [fs.NodeOpener].
func (i *image) Open(context.Context, uint32) (fs.FileHandle, uint32, syscall.Errno) {
	return nil, 0, 0
}

// Read implements [fs.NodeReader].
func (i *image) Read(_ context.Context, _ fs.FileHandle, to []byte, off int64,
) (fuse.ReadResult, syscall.Errno) {
	i.mu.Lock()
	defer i.mu.Unlock()
	off = min(off, diskSize)
	return fuse.ReadResultData(to[:copy(to, i.data[off:])]), 0
}

// Write implements [fs.NodeWriter].
func (i *image) Write(_ context.Context, _ fs.FileHandle, data []byte, off int64,
) (uint32, syscall.Errno) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if len(i.refused) > 0 && bytes.Contains(data, i.refused) {
		return 0, syscall.EIO
	}
	if off >= diskSize {
		return 0, syscall.ENOSPC
	}
	return uint32(copy(i.data[off:], data)), 0
}

// Fsync implements [fs.NodeFsyncer].
func (i *image) Fsync(context.Context, fs.FileHandle, uint32) syscall.Errno { return 0 }
