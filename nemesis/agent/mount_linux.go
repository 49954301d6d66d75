package agent

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/internal/host/thread"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/synccalls"
)

// mount handles [wire.OpDiskMount]: it mounts the disk for the next start of the node. The mount
// goes into the mount namespace of the resident launcher if the container is reused, of the agent
// if args.Here is set, and otherwise of the next launcher that connects.
func (d *disks) mount(ctx context.Context, args wire.DiskArgs) (any, error) {
	d.mu.Lock()
	disk, backingDir := d.disk, d.backingDir
	d.mu.Unlock()
	d.mountMu.Lock()
	defer d.mountMu.Unlock()
	// attach makes the data directory visible to a process. If there is no disk, a node in a container
	// needs nothing, because it already sees the backing directory.
	attach := func(int) error { return nil }
	if disk != nil {
		m, err := disk.Mount()
		if err != nil {
			return nil, wire.Errorf(wire.Unable, "mount the disk: %v", err)
		}
		defer m.Close()
		attach = func(pid int) error {
			d.outside.beforeStart(func(s *dataScan) error { return s.addNode(pid, backingDir) })
			return m.Attach(pid, args.Target)
		}
		calls := synccalls.New(d.livingPIDs, "fuse")
		disk.FollowSyncfs(calls.Count)
		d.replaceSyncfs(calls)
	} else if args.Here {
		attach = func(int) error { return unix.Mount(backingDir, args.Target, "", unix.MS_BIND, "") }
	}
	if launcherPID := d.processes.Launcher(); launcherPID != 0 {
		err := attach(launcherPID)
		if err == nil && disk != nil {
			d.mountedAt = args.Target
		}
		return struct{}{}, err
	}
	if !args.Here {
		return struct{}{}, d.withLauncher(ctx, attach)
	}
	if err := os.MkdirAll(args.Target, 0o755); err != nil {
		return nil, err
	}
	// Remove the previous start's mount: its page cache would still hold data that a crash undid.
	if err := unix.Unmount(args.Target, unix.MNT_DETACH); err != nil && err != unix.EINVAL {
		return nil, fmt.Errorf("unmount %s: %w", args.Target, err)
	}
	return struct{}{}, attach(os.Getpid())
}

// livingPIDs returns the IDs of the node's processes.
func (d *disks) livingPIDs() (pids []int) {
	all, _ := d.processes.Living() // the counter asks again if there are none
	for _, p := range all {
		pids = append(pids, p.PID)
	}
	return pids
}

// replaceSyncfs closes the syncfs counter of the previous mount and stores next, which may be nil.
func (d *disks) replaceSyncfs(next *synccalls.Counter) {
	if old := d.syncfs.Swap(next); old != nil {
		old.Close()
	}
}

// withLauncher waits until a launcher connects, calls do with its PID, and then lets it start the
// node.
func (d *disks) withLauncher(ctx context.Context, do func(pid int) error) error {
	ctx, cancel := context.WithTimeout(ctx, procfs.StartTimeout)
	defer cancel()
	if err := d.launcherListener.SetDeadline(time.Time{}); err != nil {
		return err
	}
	stop := context.AfterFunc(ctx, func() { _ = d.launcherListener.SetDeadline(time.Unix(1, 0)) })
	defer stop()
	for {
		conn, err := d.launcherListener.AcceptUnix()
		if err != nil {
			return fmt.Errorf("wait for the node's launcher to connect: %w", err)
		}
		pid, err := releaseLauncher(ctx, conn, do)
		if err == nil || unix.Kill(pid, 0) == nil {
			return err
		}
		// This launcher was killed while it waited, so accept the next connection.
	}
}

// releaseLauncher calls do with the PID of the launcher at the other end of conn, and then lets the
// launcher continue. It waits until the launcher has executed the node's program, because the exec
// would discard changes made to the process, and briefly makes the process look as if it had
// exited.
func releaseLauncher(
	ctx context.Context, conn *net.UnixConn, do func(pid int) error,
) (pid int, err error) {
	defer conn.Close()
	sys, err := conn.SyscallConn()
	if err != nil {
		return 0, err
	}
	var peer *unix.Ucred
	var sockoptErr error
	err = sys.Control(func(fd uintptr) {
		peer, sockoptErr = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED)
	})
	if err := errors.Join(err, sockoptErr); err != nil {
		return 0, fmt.Errorf("get the PID of the node's launcher: %w", err)
	}
	pid = int(peer.Pid)
	if err := do(pid); err != nil {
		return pid, err
	}
	if _, err = conn.Write([]byte("go\n")); err != nil {
		return pid, err
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.SetReadDeadline(time.Unix(1, 0)) })
	defer stop()
	if _, err = conn.Read(make([]byte, 1)); errors.Is(err, io.EOF) { // exec closed the other end
		return pid, nil
	}
	return pid, fmt.Errorf("wait until the node's program starts: %w", err)
}

// unmount unmounts the disk from a reused container, where the resident launcher keeps the mount
// namespace alive. Any other mount disappears with the node's last process.
func (d *disks) unmount() error {
	d.mountMu.Lock()
	defer d.mountMu.Unlock()
	mountPoint := d.mountedAt
	d.mountedAt = ""
	if mountPoint == "" {
		return nil
	}
	err := thread.Discard(func() error {
		if err := thread.Enter(d.processes.Launcher(), "mnt"); err != nil {
			return err
		}
		return unix.Unmount(mountPoint, unix.MNT_DETACH)
	})
	if err != nil && !procfs.Gone(err) { // if the launcher has exited, the mount is gone too
		return fmt.Errorf("unmount %s: %w", mountPoint, err)
	}
	return nil
}
