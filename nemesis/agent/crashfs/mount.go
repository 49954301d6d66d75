//go:build linux

package crashfs

import (
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/internal/host/thread"
)

// Device is the device file of FUSE.
const Device = "/dev/fuse"

// Detached is a mount that is not attached to any path yet. It is served until it is closed and
// unmounted in every namespace.
type Detached struct {
	fd   int
	once sync.Once
}

// Mount creates a mount of the disk. It becomes visible with [Detached.Attach], so there is nothing
// to clean up if that is never called. The kernel caches what it sees through a mount: after any
// other change of the backing directory, such as [Disk.Recover], use a new mount.
func (d *Disk) Mount() (*Detached, error) {
	if r := d.recorder; r != nil {
		r.firstMount.Do(r.captureInitial)
	}
	top, err := d.newRoot()
	if err != nil {
		return nil, err
	}
	dev, err := unix.Open(Device, unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", Device, err)
	}
	fd, err := newDetachedMount(dev)
	if err != nil {
		_ = unix.Close(dev)
		return nil, err
	}
	// A FUSE request costs far more than the same system call on a plain disk, so the kernel may cache
	// entries and attributes. Only a failed sync changes files without the kernel's knowledge; see
	// [fuseNode.Fsync].
	cacheTime := time.Hour
	raw := fs.NewNodeFS(top, &fs.Options{NullPermissions: true, EntryTimeout: &cacheTime,
		AttrTimeout: &cacheTime, NegativeTimeout: &cacheTime})
	server, err := fuse.NewServer(raw, "/dev/fd/"+strconv.Itoa(dev),
		&fuse.MountOptions{MaxWrite: 1 << 20, DisableXAttrs: true, ExplicitDataCacheControl: true})
	if err != nil {
		_, _ = unix.Close(fd), unix.Close(dev)
		return nil, err
	}
	go server.Serve() // ends when the last namespace has unmounted it
	return &Detached{fd: fd}, nil
}

// newDetachedMount creates a mount that is not attached to any path.
func newDetachedMount(dev int) (int, error) {
	ctx, err := unix.Fsopen("fuse", unix.FSOPEN_CLOEXEC)
	if err != nil {
		return -1, fmt.Errorf("fsopen: %w", err)
	}
	defer func() { _ = unix.Close(ctx) }()
	for _, o := range [][2]string{{"source", "raftcheck"}, {"fd", strconv.Itoa(dev)},
		{"rootmode", "40000"}, {"user_id", "0"}, {"group_id", "0"}} {
		if err := unix.FsconfigSetString(ctx, o[0], o[1]); err != nil {
			return -1, fmt.Errorf("fsconfig %s: %w", o[0], err)
		}
	}
	for _, o := range []string{"allow_other", "default_permissions"} {
		if err := unix.FsconfigSetFlag(ctx, o); err != nil {
			return -1, fmt.Errorf("fsconfig %s: %w", o, err)
		}
	}
	if err := unix.FsconfigCreate(ctx); err != nil {
		return -1, fmt.Errorf("fsconfig: %w", err)
	}
	fd, err := unix.Fsmount(ctx, unix.FSMOUNT_CLOEXEC, unix.MOUNT_ATTR_NOSUID|unix.MOUNT_ATTR_NODEV)
	if err != nil {
		return -1, fmt.Errorf("fsmount: %w", err)
	}
	return fd, nil
}

// Attach attaches the mount to path in the mount namespace of process pid.
func (m *Detached) Attach(pid int, path string) error {
	return thread.Discard(func() error { return m.attach(pid, path) })
}

func (m *Detached) attach(pid int, path string) error {
	if err := thread.Enter(pid, "mnt"); err != nil {
		return err
	}
	if err := unix.MoveMount(m.fd, "", unix.AT_FDCWD, path, unix.MOVE_MOUNT_F_EMPTY_PATH); err != nil {
		return fmt.Errorf("move the mount to %s: %w", path, err)
	}
	var st unix.Statfs_t
	if err := unix.Statfs(path, &st); err != nil {
		return fmt.Errorf("look at %s: %w", path, err)
	}
	if st.Type != unix.FUSE_SUPER_MAGIC {
		return fmt.Errorf("%s is not a FUSE mount but has file system type %#x", path, st.Type)
	}
	return nil
}

// Close releases the mount's descriptor. An attached mount lives on until it is unmounted or its
// mount namespace ends.
func (m *Detached) Close() error {
	var err error
	m.once.Do(func() { err = unix.Close(m.fd) })
	return err
}
