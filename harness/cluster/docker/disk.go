package docker

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/docker/docker/api/types/volume"
	"github.com/moby/moby/api/types/container"

	"github.com/raftcheck/raftcheck/harness/cluster/launcher"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// For disk faults, the node's volume is mounted twice: in the node's container at its data
// directory, and in the agent's container. The node's container first runs the launcher, which is
// in the volume unless the cluster has a [sharedDir]. The agent then mounts a file system that
// supports faults over the volume, in the node's mount namespace, and lets the launcher execute the
// node's program. So the mount exists only in that namespace, and disappears with its last process.

// mayHaveDisks reports whether agents mount the volumes of their nodes, as disk faults require. In
// a pool they always do, since a later run may have disk faults.
func (c *dockerCluster) mayHaveDisks() bool { return c.spec.Disk || c.isPooled() }

// diskPrivileges gives an agent the privileges to mount file systems for its node.
func (e *Engine) diskPrivileges(h *container.HostConfig) {
	h.CapAdd = append(h.CapAdd, "SYS_ADMIN", "SYS_CHROOT", "CHOWN", "FOWNER")
	h.SecurityOpt = append(h.SecurityOpt, "apparmor=unconfined") // the default denies mounts
	if _, err := os.Stat(fusePath); err == nil || !e.isLocal() {
		h.Devices = append(h.Devices, container.DeviceMapping{PathOnHost: fusePath,
			PathInContainer: fusePath, CgroupPermissions: "rwm"})
	}
}

// fusePath is the device file of FUSE, which disk faults need.
const fusePath = "/dev/fuse"

// createVolume creates a volume of the pod unless it exists.
func (n *node) createVolume(ctx context.Context, name string) error {
	_, err := n.c.engine.cli.VolumeCreate(ctx, volume.CreateOptions{
		Name: name, Labels: n.labels("volume")})
	if err != nil {
		return fmt.Errorf("create volume: %w", err)
	}
	return nil
}

// preloadOf returns the libraries that a service preloads, given the environment of its image.
func preloadOf(s deploy.Service, env []string) string {
	if value, set := s.Env[launcher.PreloadEnv]; set {
		return value
	}
	for _, variable := range env {
		if value, ok := strings.CutPrefix(variable, launcher.PreloadEnv+"="); ok {
			return value
		}
	}
	return ""
}

// addLauncher changes s so that its container runs the launcher, which then executes the node's
// program.
func (n *node) addLauncher(ctx context.Context, s *deploy.Service, image string) error {
	info, err := n.c.inspectImage(ctx, image)
	if err != nil {
		return err
	}
	if preload := preloadOf(*s, info.Env); preload != "" {
		env := map[string]string{}
		maps.Copy(env, s.Env)
		env[launcher.PreloadEnv], env[launcher.DeferredPreloadEnv] = "", preload
		s.Env = env
	}
	args, dir := []string{"gate"}, s.Data
	if !n.hasDisk() {
		args = append(args, launcher.NoDiskFlag)
	}
	if n.c.shared != nil {
		dir = "/"
	}
	s.Command = slices.Concat(args, info.CommandOf(*s))
	s.Entrypoint = wire.GateCommand(dir, n.c.libraries)
	return nil
}

// hasDisk reports whether the node's data is on a file system that supports disk faults.
func (n *node) hasDisk() bool { return n.c.spec.Disk && n.dataDir != "" }

// openDisk prepares the volume for disk faults. It deletes the data first if wipe is set.
func (n *node) openDisk(ctx context.Context, wipe bool) error {
	if !n.hasDisk() {
		return nil
	}
	err := n.Agent.DiskOpen(ctx, wire.DiskArgs{Backing: launcher.DataVolume, Wipe: wipe,
		Libraries: strings.Join(n.c.libraries, ":"), HasGate: n.c.shared != nil})
	if err != nil {
		return fmt.Errorf("prepare its disk for faults: %w", n.Explain(err))
	}
	return nil
}

// mountDisk asks the agent to mount the node's disk as soon as the launcher runs. The caller must
// call the returned function with whether the container has started. If so, the function waits for
// the mount; otherwise it cancels the request.
func (n *node) mountDisk(ctx context.Context) func(started bool) error {
	if !n.hasDisk() {
		return func(bool) error { return nil }
	}
	ctx, cancel := context.WithCancel(ctx)
	mounted := make(chan error, 1)
	go func() { mounted <- n.Agent.DiskMount(ctx, wire.DiskArgs{Target: n.dataDir}) }()
	return func(started bool) error {
		if !started {
			cancel()
		}
		err := <-mounted
		cancel()
		if !started || err == nil {
			return nil
		}
		return fmt.Errorf("mount its disk: %w", n.Explain(err))
	}
}
