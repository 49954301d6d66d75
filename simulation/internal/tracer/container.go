//go:build linux && amd64

package tracer

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/docker/go-units"
	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
	"github.com/raftcheck/raftcheck/simulation/internal/tracee"
)

// container is a mount namespace for the processes of a machine that runs an image. Each start of
// the node's program gets a new one, since temporary file systems do not survive a restart.
type container struct {
	*sandbox.Container
	user      sandbox.User
	namespace int
}

// volume is a directory that containers mount. It lies on the first of their machines.
type volume struct {
	dir   string
	users []*machine
}

// replaceContainer gives the machine a container for its next processes.
func (m *machine) replaceContainer(spec *sandbox.Container) (err error) {
	m.dropContainer(spec.IsNew)
	if image := filepath.Join(m.cfg.ImagesDir, spec.Image); m.root == "" {
		if m.root, err = sandbox.MountLayer(image, m.layer()); err != nil {
			return err
		}
	}
	parts := sandbox.ContainerParts{Root: m.root, Volumes: map[string]string{},
		Devices: map[string]string{vdsoInside: vdsoFile}}
	for _, v := range spec.Volumes {
		parts.Volumes[v.Name] = m.useVolume(v.Name)
	}
	m.enter()
	defer m.goHome()
	parts.Proc = must(sandbox.Detach("/proc"))
	defer func() { check(unix.Close(parts.Proc)) }()
	check(unix.Setns(m.home.namespaces["mnt"], 0))
	user, err := spec.Enter(parts)
	if err == nil {
		m.container = &container{spec, user, m.home.openNamespace("mnt")}
	}
	return err
}

// layer returns the directory with the changes to the image.
func (m *machine) layer() string { return filepath.Join(m.dir, "layer") }

// dropContainer forgets the container, and if asked its changes to the image.
func (m *machine) dropContainer(withChanges bool) {
	if m.container != nil {
		check(unix.Close(m.container.namespace))
		m.container = nil
	}
	if withChanges && m.root != "" {
		check(errors.Join(unix.Unmount(m.root, unix.MNT_DETACH), os.RemoveAll(m.layer())))
		m.root = ""
	}
}

// useVolume returns the directory of a volume, which it creates if necessary.
func (m *machine) useVolume(name string) string {
	v := m.volumes[name]
	if v == nil {
		v = &volume{dir: filepath.Join(m.dir, fmt.Sprintf("volume-%x", sha256.Sum256([]byte(name))))}
		check(os.Mkdir(v.dir, 0o755))
		m.volumes[name] = v
	}
	if !slices.Contains(v.users, m) {
		v.users = append(v.users, m)
	}
	return v.dir
}

// wipeVolumes empties the container's data, and the volumes that no other machine uses.
func (m *machine) wipeVolumes() {
	if m.container == nil {
		return
	}
	for _, mounted := range m.container.Volumes {
		if v := m.volumes[mounted.Name]; len(v.users) == 1 || mounted.Path == m.container.Data {
			for _, entry := range must(os.ReadDir(v.dir)) {
				check(os.RemoveAll(filepath.Join(v.dir, entry.Name())))
			}
		}
	}
}

// fork is [machine.forkInside] for a machine with a container.
func (c *container) fork(m *machine, spec sandbox.Process, streams []int) (int, error) {
	for _, output := range streams[1:] { // so that the program can open /dev/stdout
		check(unix.Fchown(output, int(c.user.Uid), -1))
	}
	if c.OpenStdin {
		streams = append([]int{m.home.silent}, streams[1:]...)
	}
	if !slices.ContainsFunc(spec.Env, func(v string) bool { return strings.HasPrefix(v, "HOME=") }) {
		spec.Env = append(slices.Clip(spec.Env), "HOME="+c.user.Home)
	}
	m.enter()
	defer m.goHome()
	check(unix.Setns(c.namespace, 0))
	return fork(spec.LookPath(), cmp.Or(spec.WorkDir, "/"), spec, streams, &c.user.Credential)
}

// confine gives a process that has not begun the capabilities and the limits of the container. It
// cannot gain further capabilities, since no program of a simulation can.
func (c *container) confine(t *thread, at uint64) {
	if caps := c.user.Capabilities; c.user.Uid == 0 {
		t.mustInject(at, unix.SYS_CAPSET,
			t.push(string(tracee.Bytes([]unix.CapUserHeader{{Version: unix.LINUX_CAPABILITY_VERSION_3}}))),
			t.push(string(tracee.Bytes([]unix.CapUserData{{Effective: caps, Permitted: caps}, {}}))))
	}
	for _, u := range c.Ulimits {
		wanted := must((&units.Ulimit{Name: u.Name, Soft: u.Soft, Hard: u.Hard}).GetRlimit())
		var own unix.Rlimit // the tracer may lack the right to exceed it
		check(unix.Getrlimit(wanted.Type, &own))
		limit := unix.Rlimit{Cur: min(wanted.Soft, own.Max), Max: min(wanted.Hard, own.Max)}
		t.mustInject(at, unix.SYS_SETRLIMIT, uint64(wanted.Type),
			t.push(string(tracee.Bytes([]unix.Rlimit{limit}))))
	}
}
