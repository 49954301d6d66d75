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

	"github.com/raftcheck/raftcheck/internal/host/thread"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/synccalls"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// mount mounts the disk for the next start of the node.
func (d *disks) mount(ctx context.Context, args wire.DiskArgs) (any, error) {
	d.mu.Lock()
	disk, plain := d.disk, d.plain
	d.mu.Unlock()
	d.mounting.Lock()
	defer d.mounting.Unlock()
	attach := func(int) error { return nil } // a node at the gate sees the plain directory already
	if disk != nil {
		m, err := disk.Mount()
		if err != nil {
			return nil, wire.Errorf(wire.Unable, "mount the disk: %v", err)
		}
		defer m.Close()
		attach = func(pid int) error {
			d.outside.beforeStart(func(s *dataScan) error { return s.addNode(pid, plain) })
			return m.Attach(pid, args.Target)
		}
		calls := synccalls.New(d.livingIDs, "fuse")
		disk.FollowSyncfs(calls.Count)
		d.replaceSyncfs(calls)
	} else if args.Here {
		attach = func(int) error { return unix.Mount(plain, args.Target, "", unix.MS_BIND, "") }
	}
	if gate := d.processes.Gate(); gate != 0 {
		err := attach(gate)
		if err == nil && disk != nil {
			d.mountedAt = args.Target
		}
		return struct{}{}, err
	}
	if !args.Here {
		return struct{}{}, d.atGate(ctx, attach)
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

// livingIDs returns the IDs of the node's processes.
func (d *disks) livingIDs() (pids []int) {
	all, _ := d.processes.Living() // the counter asks again if there are none
	for _, p := range all {
		pids = append(pids, p.PID)
	}
	return pids
}

// replaceSyncfs closes the counter of the previous mount, and keeps next, which may be nil.
func (d *disks) replaceSyncfs(next *synccalls.Counter) {
	if old := d.syncfs.Swap(next); old != nil {
		old.Close()
	}
}

// atGate waits until the node connects to the gate, calls do, and lets the node continue.
func (d *disks) atGate(ctx context.Context, do func(pid int) error) error {
	ctx, cancel := context.WithTimeout(ctx, procfs.StartLimit)
	defer cancel()
	if err := d.gate.SetDeadline(time.Time{}); err != nil {
		return err
	}
	stop := context.AfterFunc(ctx, func() { _ = d.gate.SetDeadline(time.Unix(1, 0)) })
	defer stop()
	for {
		conn, err := d.gate.AcceptUnix()
		if err != nil {
			return fmt.Errorf("wait for the node's launcher to connect: %w", err)
		}
		pid, err := releaseFromGate(ctx, conn, do)
		if err == nil || unix.Kill(pid, 0) == nil {
			return err
		} // the process was killed while it waited
	}
}

// releaseFromGate calls do for the process at the other end and lets it continue. It returns when
// the process has executed the node's program: anything done to the process before that would be
// lost, and it briefly looks as if it had ended.
func releaseFromGate(
	ctx context.Context, conn *net.UnixConn, do func(pid int) error,
) (pid int, err error) {
	defer conn.Close()
	sys, err := conn.SyscallConn()
	if err != nil {
		return 0, err
	}
	var peer *unix.Ucred
	var asked error
	err = sys.Control(func(fd uintptr) {
		peer, asked = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED)
	})
	if err := errors.Join(err, asked); err != nil {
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

// unmount removes the disk from a container whose gate stays alive. Any other mount disappears with
// the node's last process.
func (d *disks) unmount() error {
	d.mounting.Lock()
	defer d.mounting.Unlock()
	at := d.mountedAt
	if d.mountedAt = ""; at == "" {
		return nil
	}
	err := thread.Discard(func() error {
		if err := thread.Enter(d.processes.Gate(), "mnt"); err != nil {
			return err
		}
		return unix.Unmount(at, unix.MNT_DETACH)
	})
	if err != nil && !procfs.Gone(err) { // or else the mount has disappeared with the gate
		return fmt.Errorf("unmount %s: %w", at, err)
	}
	return nil
}
