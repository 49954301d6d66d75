package sandbox

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/observe/coverage"
)

// ContainerParts are the files of which a [Container] is made.
type ContainerParts struct {
	// Root is the directory on which [MountLayer] has mounted its image.
	Root string
	// Proc is a detached mount of its /proc.
	Proc int
	// Volumes has the directories of its volumes, by their names.
	Volumes map[string]string
	// Devices has further files for /dev, by their paths inside.
	Devices map[string]string
}

// MountLayer mounts the files of an image so that all changes go to the new directory dir. It
// returns the mount point.
func MountLayer(image, dir string) (root string, err error) {
	for _, name := range []string{"root", "upper", "work"} {
		err = errors.Join(err, os.MkdirAll(filepath.Join(dir, name), 0o755))
	}
	// With xino, a directory keeps its inode number when the kernel drops it from its cache.
	options := fmt.Sprintf("lowerdir=%s,upperdir=%s/upper,workdir=%[2]s/work,xino=on",
		strings.ReplaceAll(image, ":", `\:`), dir)
	root = filepath.Join(dir, "root")
	if err = errors.Join(err, unix.Mount("raftcheck", root, "overlay", 0, options)); err != nil {
		return "", fmt.Errorf("mount the files of an image: %w", err)
	}
	return root, nil
}

// Enter gives this thread a new mount namespace with only the container's files, and returns the
// user of its processes. The thread must be in the other namespaces of the sandbox.
func (c *Container) Enter(parts ContainerParts) (u User, err error) {
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		return u, fmt.Errorf("copy the mount namespace: %w", err)
	}
	// The volumes are attached last, so that the links of the image lead to its own files.
	volumes := map[string]int{}
	for _, v := range c.Volumes {
		if volumes[v.Path], err = Detach(parts.Volumes[v.Name]); err != nil {
			return u, err
		}
		defer func() { err = errors.Join(err, unix.Close(volumes[v.Path])) }()
	}
	if err := c.changeRoot(parts); err != nil {
		return u, err
	}
	if u, err = c.user(); err != nil {
		return u, err
	}
	if err := c.mountVolumes(volumes, u); err != nil {
		return u, err
	}
	if c.IsNew {
		err = errors.Join(c.writeNames(), writeFiles(c.Files, u.ids()))
	}
	err = errors.Join(err, os.MkdirAll(cmp.Or(c.WorkDir, "/"), 0o755),
		unix.Sethostname([]byte(c.Hostname)), unix.Setdomainname([]byte(cmp.Or(c.Domain, "(none)"))))
	return u, errors.Join(err, c.protect())
}

// Detach returns a detached copy of the mount of a directory, which the caller must close.
func Detach(dir string) (int, error) {
	fd, err := unix.OpenTree(unix.AT_FDCWD, dir, unix.OPEN_TREE_CLONE|unix.OPEN_TREE_CLOEXEC)
	if err != nil {
		return 0, fmt.Errorf("copy the mount of %s: %w", dir, err)
	}
	return fd, nil
}

func attach(detached int, target string) error {
	err := errors.Join(os.MkdirAll(target, 0o755), unix.MoveMount(detached, "", unix.AT_FDCWD, target,
		unix.MOVE_MOUNT_F_EMPTY_PATH|unix.MOVE_MOUNT_T_SYMLINKS))
	if err != nil {
		return fmt.Errorf("mount %s: %w", target, err)
	}
	return nil
}

// changeRoot mounts what every container has, and changes to its root.
func (c *Container) changeRoot(parts ContainerParts) error {
	const defaultShm = 64 << 20
	dev := parts.Root + "/dev"
	if err := errors.Join(mountTmpfs(dev, "mode=755,exec"), buildDevices(dev)); err != nil {
		return err
	}
	for _, path := range slices.Sorted(maps.Keys(parts.Devices)) {
		if err := bindFile(parts.Devices[path], parts.Root+path); err != nil {
			return err
		}
	}
	if err := pivotRoot(parts.Root); err != nil {
		return err
	}
	return errors.Join(attach(parts.Proc, "/proc"), mountTmpfs(coverage.Dir, ""),
		mountTmpfs("/dev/shm", fmt.Sprint("size=", cmp.Or(c.ShmBytes, defaultShm))))
}

// mountTmpfs mounts a tmpfs with options in Docker's form.
func mountTmpfs(target, options string) error {
	flags := uintptr(unix.MS_NOSUID | unix.MS_NODEV | unix.MS_NOEXEC)
	data := []string{"size=2g"} // the default depends on the machine
	for option := range strings.SplitSeq(options, ",") {
		switch {
		case strings.Contains(option, "="):
			data = append(data, option)
		case option == "exec":
			flags &^= unix.MS_NOEXEC
		case option == "ro":
			flags |= unix.MS_RDONLY
		}
	}
	err := errors.Join(os.MkdirAll(target, 0o755),
		unix.Mount("raftcheck", target, "tmpfs", flags, strings.Join(data, ",")))
	if err != nil {
		return fmt.Errorf("mount a tmpfs at %s: %w", target, err)
	}
	return nil
}

// mountVolumes mounts the volumes and the temporary file systems, the outer ones first. detached
// has the volumes by their paths.
func (c *Container) mountVolumes(detached map[string]int, u User) error {
	paths := slices.AppendSeq(slices.Collect(maps.Keys(c.Tmpfs)), maps.Keys(detached))
	for _, path := range slices.Sorted(slices.Values(paths)) {
		var err error
		i := slices.IndexFunc(c.Volumes, func(v deploy.Volume) bool { return v.Path == path })
		switch {
		case i < 0:
			err = mountTmpfs(path, c.Tmpfs[path])
		case c.IsNew:
			err = mountNewVolume(c.Volumes[i], detached[path], u.ids())
		default:
			err = attach(detached[path], path)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// writeNames writes the files that Docker adds to an image.
func (c *Container) writeNames() error {
	return writeFiles([]deploy.File{{Path: "/.dockerenv", Mode: 0o755},
		{Path: "/etc/hostname", Mode: 0o644, Content: c.Hostname + "\n"},
		{Path: "/etc/hosts", Mode: 0o644, Content: c.HostsFile}, {Path: "/etc/resolv.conf", Mode: 0o644},
	}, owner{})
}

// protect makes read-only what the container may not change, but not what is mounted below that.
func (c *Container) protect() error {
	var paths []string
	if c.ReadOnly {
		paths = append(paths, "/")
	}
	for _, v := range c.Volumes {
		if v.ReadOnly {
			paths = append(paths, v.Path)
		}
	}
	readOnly := &unix.MountAttr{Attr_set: unix.MOUNT_ATTR_RDONLY}
	for _, path := range paths {
		if err := unix.MountSetattr(unix.AT_FDCWD, path, 0, readOnly); err != nil {
			return &fs.PathError{Op: "make read-only", Path: path, Err: err}
		}
	}
	return protectKernel()
}
