package baseline

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/internal/host/thread"
)

// Container is the recorded state of a container.
type Container struct {
	pid    int
	mounts []*mountinfo.Info
	trees  *trees
	data   *volume // nil if the container has no data
}

// Record records the state of the container in which process pid runs. data is the path of the
// node's data volume in the agent's container. save lists the files whose contents are saved, so
// that changes to them can be undone.
func Record(pid int, data string, save []string) (*Container, error) {
	c := &Container{pid: pid}
	dataInfo, err := os.Stat(data)
	if err != nil {
		return nil, err
	}
	var dataMount string
	err = c.enter(func(mounts []*mountinfo.Info) (err error) {
		var all, changeable []string
		for _, m := range mounts {
			all = append(all, m.Mountpoint)
			if dataMount == "" && isSameFile(m.Mountpoint, dataInfo) {
				dataMount = m.Mountpoint
			} else if canChange(m) {
				changeable = append(changeable, m.Mountpoint)
			}
		}
		c.mounts = mounts
		c.trees, err = recordTrees(changeable, all, append(NameFiles(), save...))
		return err
	})
	if err == nil && dataMount != "" {
		c.data, err = recordVolume(data, dataMount, save)
	}
	return c, err
}

// Storage returns the mount points of the container in which process pid runs. all has every mount
// point. storage has the writable mounts that survive a restart, except mounts of the directory
// data.
func Storage(pid int, data string) (storage, all []string, err error) {
	dataInfo, err := os.Stat(data)
	if err != nil {
		return nil, nil, err
	}
	err = (&Container{pid: pid}).enter(func(mounts []*mountinfo.Info) error {
		for _, m := range mounts {
			all = append(all, m.Mountpoint)
			if canChange(m) && !isReadOnly(m) && !isTemporary(m) && !isSameFile(m.Mountpoint, dataInfo) {
				storage = append(storage, m.Mountpoint)
			}
		}
		return nil
	})
	return storage, all, err
}

// ReadOnlyMounts returns the read-only mount points of a process.
func ReadOnlyMounts(pid int) (paths []string, err error) {
	mounts, err := mountsOf(pid)
	for _, m := range mounts {
		if isReadOnly(m) {
			paths = append(paths, m.Mountpoint)
		}
	}
	return paths, err
}

func mountsOf(pid int) ([]*mountinfo.Info, error) {
	list, err := os.Open(fmt.Sprintf("/proc/%d/mountinfo", pid))
	if err != nil {
		return nil, err
	}
	defer list.Close()
	return mountinfo.GetMountsFromReader(list, nil)
}

func isSameFile(name string, other os.FileInfo) bool {
	info, err := os.Stat(name)
	return err == nil && os.SameFile(info, other)
}

func isReadOnly(m *mountinfo.Info) bool {
	return slices.Contains(strings.Split(m.Options, ","), "ro")
}

// canChange reports whether a mount has files that a process could change. That includes read-only
// volumes, to which other containers may write.
func canChange(m *mountinfo.Info) bool {
	if m.Mountpoint == "/" {
		return !isReadOnly(m)
	}
	return !slices.ContainsFunc([]string{"/proc/", "/sys/", "/dev/pts/", "/.raftcheck"},
		func(prefix string) bool { return strings.HasPrefix(m.Mountpoint+"/", prefix) })
}

// isTemporary reports whether a restart of the container would undo changes to a mount. A volume on
// a tmpfs is not temporary. Such a volume mounts a subdirectory of its file system, so its Root is
// not "/".
func isTemporary(m *mountinfo.Info) bool {
	inMemory := m.FSType == "tmpfs" || m.FSType == "mqueue"
	return inMemory && m.Root == "/" || slices.Contains(NameFiles(), m.Mountpoint)
}

// NameFiles returns the name resolution files, which the container engine shares among all
// containers of a pod.
func NameFiles() []string { return []string{"/etc/hosts", "/etc/hostname", "/etc/resolv.conf"} }

// Restore resets the state that a restart of the container would reset: temporary mounts and IPC
// objects. If includeStorage is set, it also restores the root file system and the volumes, apart
// from the mount points in except. It returns the paths that it could not restore. No process may
// use the container meanwhile.
func (c *Container) Restore(includeStorage bool, except []string) (unrestored []string, err error) {
	err = c.enter(func(mounts []*mountinfo.Info) error {
		if !slices.EqualFunc(mounts, c.mounts, func(a, b *mountinfo.Info) bool { return *a == *b }) {
			return errors.New("its mounts have changed")
		}
		for _, m := range mounts {
			if isTemporary(m) || includeStorage && !slices.Contains(except, m.Mountpoint) {
				unrestored = append(unrestored, c.trees.restore(m.Mountpoint)...)
			}
		}
		return removeIPC()
	})
	if err == nil && includeStorage && c.data != nil && !slices.Contains(except, c.data.mountPoint) {
		unrestored = append(unrestored, c.data.restore()...)
	}
	return unrestored, err
}

// enter calls do with the container's mounts, on a thread in its mount and IPC namespaces. So no
// symbolic link leads out of the container.
func (c *Container) enter(do func([]*mountinfo.Info) error) error {
	mounts, err := mountsOf(c.pid)
	if err != nil {
		return err
	}
	return thread.Discard(func() error {
		if err := thread.Enter(c.pid, "ipc", "mnt"); err != nil {
			return err
		}
		return do(mounts)
	})
}

// removeIPC removes the shared memory, message queues and semaphores of System V.
func removeIPC() error {
	for kind, control := range map[string]uintptr{
		"shm": unix.SYS_SHMCTL, "msg": unix.SYS_MSGCTL, "sem": unix.SYS_SEMCTL,
	} {
		table, err := os.ReadFile("/proc/sysvipc/" + kind)
		if errors.Is(err, os.ErrNotExist) { // the kernel has no such objects
			continue
		}
		if err != nil {
			return err
		}
		for line := range strings.Lines(string(table)) {
			id, err := strconv.Atoi(strings.Fields(line)[1])
			if err != nil { // the heading
				continue
			}
			// IPC_RMID is 0, so it does not matter that semctl takes it as its third argument.
			if _, _, errno := unix.Syscall(control, uintptr(id), unix.IPC_RMID, 0); errno != 0 {
				return fmt.Errorf("remove the System V object %s %d: %w", kind, id, errno)
			}
		}
	}
	return nil
}
