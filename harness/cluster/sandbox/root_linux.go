package sandbox

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/observe/coverage"
)

// Build prepares the namespaces of this thread for a node: it sets up the host name and the root
// directory. mountProc is [MountProc] in a process of the node's PID namespace. Build changes the
// root and the working directory, so earlier paths are no longer valid.
func Build(spec Spec, mountProc func(target string) error) error {
	if err := unix.Sethostname([]byte(spec.Name)); err != nil {
		return fmt.Errorf("set the host name: %w", err)
	}
	if err := SetSysctls(sysctls()); err != nil {
		return err
	}
	if err := buildRoot(spec, mountProc); err != nil {
		return fmt.Errorf("create the root directory of %s: %w", spec.Name, err)
	}
	return nil
}

// sharedDirs returns the directories of the host that a node may read. Programs that are not static
// need them.
func sharedDirs() []string {
	return []string{"/bin", "/etc", "/lib", "/lib32", "/lib64", "/nix", "/opt", "/sbin", "/usr"}
}

// Has reports whether every sandbox has a directory of the root, either its own or the host's.
func Has(dir string) bool {
	return slices.Contains(append(sharedDirs(), "/dev", "/proc", "/tmp", Dir, coverage.Dir), dir)
}

// buildRoot creates the root directory in a tmpfs at spec.Root and changes to it.
func buildRoot(spec Spec, mountProc func(string) error) error {
	root := spec.Root
	if err := unix.Mount("raftcheck", root, "tmpfs", unix.MS_NOSUID, "mode=755"); err != nil {
		return fmt.Errorf("mount a tmpfs: %w", err)
	}
	for _, dir := range sharedDirs() {
		if err := share(dir, root+dir); err != nil {
			return err
		}
	}
	if err := buildDevices(filepath.Join(root, "dev")); err != nil {
		return err
	}
	if err := mountOwnFiles(spec); err != nil {
		return err
	}
	for _, dir := range []string{"/tmp", coverage.Dir} {
		if err := mountTemporary(root + dir); err != nil {
			return err
		}
	}
	for _, path := range slices.Sorted(maps.Keys(spec.Shared)) {
		if err := share(spec.Shared[path], root+path); err != nil {
			return err
		}
	}
	for _, path := range slices.Sorted(maps.Keys(spec.Writable)) {
		if err := bindFile(spec.Writable[path], root+path); err != nil {
			return err
		}
	}
	proc := filepath.Join(root, "proc")
	if err := os.Mkdir(proc, 0o755); err != nil {
		return err
	}
	if err := mountProc(proc); err != nil {
		return err
	}
	return pivotRoot(root)
}

// mountOwnFiles mounts the node's own files: its disk, the node's program, and the names of its
// peers.
func mountOwnFiles(spec Spec) error {
	disk := spec.Root + diskDir
	if err := os.MkdirAll(disk, 0o755); err != nil {
		return err
	}
	if err := bind(string(spec.Disk), disk); err != nil {
		return err
	}
	for target, program := range map[string]string{programFile: spec.Program, nextFile: spec.Next} {
		if program == "" {
			continue
		}
		if err := bindFile(program, spec.Root+target); err != nil {
			return err
		}
		if err := makeReadOnly(spec.Root + target); err != nil {
			return err
		}
	}
	// Without a name server, lookups go to localhost, where the agent sees them.
	for name, text := range map[string]string{"/hosts": spec.Hosts, "/resolv.conf": ""} {
		own, shared := spec.Root+Dir+name, spec.Root+"/etc"+name
		if !exists(shared) {
			continue // nothing to mount over
		}
		if err := errors.Join(os.WriteFile(own, []byte(text), 0o644), bind(own, shared)); err != nil {
			return err
		}
	}
	return nil
}

// share mounts a file or directory of the host read-only. It copies a symbolic link, and ignores a
// missing file.
func share(path, target string) error {
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case info.Mode()&fs.ModeSymlink != 0:
		to, err := os.Readlink(path)
		if err != nil {
			return err
		}
		return os.Symlink(to, target)
	case !info.IsDir():
		err = bindFile(path, target)
	default:
		if err = os.MkdirAll(target, 0o755); err == nil {
			err = bind(path, target)
		}
	}
	if err != nil {
		return err
	}
	return makeReadOnly(target)
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// bind mounts a file or directory at another path, with what is mounted below it.
func bind(from, target string) error {
	if err := unix.Mount(from, target, "", unix.MS_BIND|unix.MS_REC, ""); err != nil {
		return fmt.Errorf("mount %s at %s: %w", from, target, err)
	}
	return nil
}

// mountTemporary creates a directory for temporary files of all users.
func mountTemporary(target string) error {
	if err := os.Mkdir(target, 0o755); err != nil {
		return err
	}
	err := unix.Mount("raftcheck", target, "tmpfs", unix.MS_NOSUID|unix.MS_NODEV, "mode=1777")
	if err != nil {
		return fmt.Errorf("mount a tmpfs at %s: %w", target, err)
	}
	return nil
}

// makeReadOnly makes a mount and the mounts below it read-only.
func makeReadOnly(target string) error {
	err := unix.MountSetattr(unix.AT_FDCWD, target, unix.AT_RECURSIVE,
		&unix.MountAttr{Attr_set: unix.MOUNT_ATTR_RDONLY})
	if err != nil {
		return fmt.Errorf("make %s read-only: %w", target, err)
	}
	return nil
}

// bindFile creates target as a mount point, and mounts file on it.
func bindFile(file, target string) error {
	if !exists(target) {
		if err := os.WriteFile(target, nil, 0o755); err != nil {
			return err
		}
	}
	return bind(file, target)
}

// buildDevices mounts the host's devices one by one. Devices that only agents need may be missing:
// the agent reports that itself.
func buildDevices(dev string) error {
	if err := os.MkdirAll(filepath.Join(dev, "net"), 0o755); err != nil {
		return err
	}
	for _, name := range []string{"null", "zero", "full", "random", "urandom"} {
		if err := bindFile(filepath.Join("/dev", name), filepath.Join(dev, name)); err != nil {
			return err
		}
	}
	for _, name := range []string{"net/tun", "fuse"} { // only agents need these
		if err := bindFile(filepath.Join("/dev", name), filepath.Join(dev, name)); err != nil {
			_ = os.Remove(filepath.Join(dev, name))
		}
	}
	if err := mountTemporary(filepath.Join(dev, "shm")); err != nil {
		return err
	}
	return errors.Join(os.Symlink("/proc/self/fd", dev+"/fd"), os.Symlink("fd/0", dev+"/stdin"),
		os.Symlink("fd/1", dev+"/stdout"), os.Symlink("fd/2", dev+"/stderr"))
}

// protectKernel keeps a process from changing the kernel's settings, which the user 0 could do even
// without privileges.
func protectKernel() error {
	return errors.Join(share("/proc/sys", "/proc/sys"),
		share("/proc/sysrq-trigger", "/proc/sysrq-trigger"))
}

// MountProc mounts a /proc for this process namespace.
func MountProc(target string) error {
	err := unix.Mount("proc", target, "proc", unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOEXEC, "")
	if err != nil {
		return fmt.Errorf("mount %s: %w", target, err)
	}
	return nil
}

// pivotRoot makes root the root directory, and unmounts the old root.
func pivotRoot(root string) error {
	if err := os.Chdir(root); err != nil {
		return err
	}
	if err := unix.PivotRoot(".", "."); err != nil {
		return fmt.Errorf("pivot to the root: %w", err)
	}
	// The old root is now mounted on top of the new one.
	if err := unix.Unmount(".", unix.MNT_DETACH); err != nil {
		return fmt.Errorf("unmount the old root: %w", err)
	}
	return os.Chdir("/")
}

// sysctls returns the settings of a node's network namespace.
func sysctls() map[string]string {
	return map[string]string{
		// A slow link sends packets through another device than the device on which replies arrive,
		// so reverse path filtering must be loose.
		"net.ipv4.conf.all.rp_filter": "2",
		// By default TCP may wait up to two minutes after a cut link is healed before it retries.
		"net.ipv4.tcp_rto_max_ms": "1000",
		// Allow more retries to make up for the shorter interval. Otherwise TCP would give up on a
		// connection after seconds instead of minutes.
		"net.ipv4.tcp_retries2": "255",
		// Nodes have no privileges, but may need a port below 1024.
		"net.ipv4.ip_unprivileged_port_start": "0",
		"net.ipv6.conf.all.disable_ipv6":      "1",
		"net.ipv6.conf.default.disable_ipv6":  "1",
	}
}

// SetSysctls changes settings of this process's network namespace. It ignores settings that the
// kernel does not have.
func SetSysctls(values map[string]string) error {
	for name, value := range values {
		path := "/proc/sys/" + strings.ReplaceAll(name, ".", "/")
		err := os.WriteFile(path, []byte(value), 0)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("set %s: %w", name, err)
		}
	}
	return nil
}
