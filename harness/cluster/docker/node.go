package docker

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/containerd/errdefs"
	dockercontainer "github.com/docker/docker/api/types/container"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/testcontainers/testcontainers-go"
	"golang.org/x/sync/errgroup"

	"github.com/raftcheck/raftcheck/harness/cluster/beside"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/launcher"
	"github.com/raftcheck/raftcheck/internal/system/deploy"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// node runs one node in two containers: the agent's container, which owns the network and process
// namespaces, and the node's container, which joins them.
type node struct {
	*pod.Pod
	c *dockerCluster
	// service describes the node's container, apart from what the system's command says.
	service deploy.Service
	// isMember says that it starts with the cluster.
	isMember bool

	socket streamSocket // zero unless its processes get their pipes there

	// [pod.Pod.Hold] guards the fields below.

	*containers
	image   string      // the image of its container
	command sut.Command // the command of its container
	logs    output      // copies its output
	wiped   bool        // it must start with an empty disk
	process *process    // nil before its first start
}

// containers are the containers of a pod.
type containers struct {
	agentID string
	stream  *attachment // to the agent

	container testcontainers.Container // the node's; nil if there is none
	data      string                   // the path of the node's data; empty for none
	limits    container.Resources      // the node's resource limits; zero for none
}

var _ pod.Runner = (*node)(nil)

// name returns the name of an object of the pod; the node itself has no suffix.
func (n *node) name(suffix string) string { return n.c.network + "-" + string(n.ID()) + suffix }

func (n *node) labels(role string) map[string]string {
	return n.c.labels(string(n.ID()), role)
}

// up creates the pod, and starts the node if it is a member. It creates the node's container while
// the agent starts.
func (n *node) up(ctx context.Context) (err error) {
	if n.Log, err = pod.OpenLog(n.c.spec, n.ID()); err != nil {
		return err
	}
	if n.c.shared != nil {
		if n.socket, err = n.c.shared.listen(string(n.ID())); err != nil {
			return err
		}
	}
	agent, err := n.createAgent(ctx)
	if err != nil {
		return fmt.Errorf("create the agent: %w", err)
	}
	n.agentID = agent.GetContainerID()
	g, gctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		err := n.startAgent(gctx, agent)
		if err == nil {
			err = n.Attend(gctx, wire.NewClient(n.stream, n.stream), n.stream.errs.String)
		}
		if err != nil {
			return fmt.Errorf("start the agent: %w", err)
		}
		return nil
	})
	if n.isMember {
		g.Go(func() error {
			return n.createNode(gctx, n.c.spec.System.Command(n.Node, n.c.Nodes()), n.imageOf(false))
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	return n.boot(ctx)
}

// boot starts the node if it is a member, once the services that it needs are ready.
func (n *node) boot(ctx context.Context) error {
	if !n.isMember {
		return nil
	}
	m := n.c.named[n.service.Name]
	if err := n.c.awaitNeeds(ctx, m); err != nil {
		return err
	}
	if err := n.openDisk(ctx, false); err != nil {
		return err
	}
	if err := n.unlessRestarted(n.Boot(ctx)); err != nil {
		return err
	}
	m.id, m.process = n.containerID(), n.process
	m.env = n.c.relocate(withCommand(n.service, n.command)).Env
	close(m.started)
	return nil
}

func (n *node) startAgent(ctx context.Context, agent testcontainers.Container) error {
	making, cancel := uninterruptible(ctx)
	defer cancel()
	var err error
	if n.stream, err = n.c.engine.attach(making, agent.GetContainerID()); err != nil {
		return err
	}
	if err := start(ctx, agent); err != nil {
		return beside.WithLastWords(err, n.stream.errs.String())
	}
	return nil
}

// start starts a container that was created.
func start(ctx context.Context, ctr testcontainers.Container) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	ctx, cancel := uninterruptible(ctx)
	defer cancel()
	return ctr.Start(ctx)
}

// createNode creates the volume for the node's data and the node's container.
func (n *node) createNode(ctx context.Context, cmd sut.Command, image string) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	ctx, cancel := uninterruptible(ctx)
	defer cancel()
	s := n.c.relocate(withCommand(n.service, cmd))
	n.command, n.data = cmd, s.Data
	n.SetDirs(n.c.ownDirs(s))
	gated, err := n.addGate(ctx, &s, image)
	if err != nil {
		return err
	}
	piped := gated && n.c.shared != nil
	var mounts []mount.Mount
	if piped {
		mounts = append(mounts, n.c.shared.gateMount(), n.socket.mountAt(launcher.StreamsSocket))
	}
	if err := n.createInPod(ctx, s, image, mounts); err != nil {
		return err
	}
	if n.image = image; piped {
		n.logs = newPipedOutput(n.socket, n.Log)
	} else {
		n.logs = newFollower(n.c.engine, n.containerID(), n.Log)
	}
	return nil
}

// createInPod creates the node's container in the namespaces of its agent, with more mounts.
func (n *node) createInPod(ctx context.Context, s deploy.Service, image string, more []mount.Mount,
) (err error) {
	n.container, err = n.c.create(ctx, s,
		testcontainers.ContainerRequest{Image: image, Name: n.name(""), Labels: n.labels("node")},
		func(h *container.HostConfig) {
			h.NetworkMode = container.NetworkMode("container:" + n.agentID)
			h.PidMode = container.PidMode("container:" + n.agentID)
			h.Resources = n.limits
			h.Mounts = slices.Concat(h.Mounts, more, []mount.Mount{n.coverageMount()})
		})
	return err
}

// imageOf returns the node's image before an upgrade, or with next after it.
func (n *node) imageOf(next bool) string {
	image := n.c.spec.Image
	if next {
		image = n.c.spec.Next
	}
	return cmp.Or(n.c.named[n.service.Name].image, image)
}

// prepare creates the node's container unless there is already a container with this image and
// command.
func (n *node) prepare(ctx context.Context, s pod.Start) error {
	image := n.imageOf(s.Next)
	if n.container != nil && n.image == image && reflect.DeepEqual(n.command, s.Command) {
		return nil
	}
	if err := n.removeContainer(ctx); err != nil {
		return fmt.Errorf("remove its old container: %w", err)
	}
	if err := n.createNode(ctx, s.Command, image); err != nil || !n.wiped {
		return err
	}
	n.wiped = false
	// Wipe has emptied the disk unless the node never ran, and files may have been copied since.
	return n.openDisk(ctx, false)
}

// Start implements [pod.Runner].
func (n *node) Start(ctx context.Context, s pod.Start) (runs bool, err error) {
	if err := n.prepare(ctx, s); err != nil {
		return false, err
	}
	if piped, ok := n.logs.(*pipedOutput); ok {
		piped.pipes.Drain() // the last process's lines come first
	}
	if _, err := n.Log.Write([]byte(s.Preface)); err != nil {
		return false, err
	}
	mounted := n.mountDisk(ctx)
	err = start(ctx, n.container)
	runs = err == nil
	if runs { // even if the disk could not be mounted
		n.c.awaitEnd(n.containerID(), n.watch(s))
		err = n.logs.follow(n.process.ended)
	}
	if err := errors.Join(err, mounted(runs)); err != nil {
		return runs, beside.WithLastWords(err, n.lastWords(ctx))
	}
	return true, n.mustRun(ctx)
}

// DrainLog implements [pod.Runner].
func (n *node) DrainLog(ctx context.Context) error {
	if n.logs == nil { // a spare without a container
		return nil
	}
	return n.logs.drain(ctx)
}

// containerID returns the ID of the node's container, or "" if there is none.
func (n *node) containerID() string {
	if n.container == nil {
		return ""
	}
	return n.container.GetContainerID()
}

// removeContainer removes the node's container, if there is one. Its process must have ended.
func (n *node) removeContainer(ctx context.Context) error {
	if n.container == nil {
		return nil
	}
	if err := n.logs.drain(ctx); err != nil {
		return fmt.Errorf("read the end of its log: %w", err)
	}
	n.logs.stop()
	ctx, cancel := uninterruptible(ctx)
	defer cancel()
	err := n.c.engine.cli.ContainerRemove(ctx, n.containerID(), dockercontainer.RemoveOptions{})
	if err != nil && !errdefs.IsNotFound(err) {
		return err
	}
	n.container, n.logs = nil, nil
	return nil
}

// Wipe implements [pod.Runner]. It removes the container and its volumes. With disk faults the
// agent uses the volume of the data, and deletes the data instead.
func (n *node) Wipe(ctx context.Context) error {
	if err := n.removeContainer(ctx); err != nil {
		return err
	}
	n.wiped = true
	ctx, cancel := uninterruptible(ctx)
	defer cancel()
	n.c.filled.Delete(n.name(""))
	if err := n.c.removeVolumes(ctx, n.c.named[n.service.Name].volumes); err != nil {
		return err
	}
	if n.c.spec.Disk {
		return n.openDisk(ctx, true)
	}
	return ignoreGone(n.c.engine.cli.VolumeRemove(ctx, n.name(""), false))
}

// collect completes the node's log, and writes the state of its container.
func (n *node) collect(ctx context.Context, dir string) error {
	if n.container == nil {
		return n.SaveLastWords(dir)
	}
	n.LogAssertions()
	errs := []error{n.SaveLastWords(dir), n.logs.drain(ctx)}
	info, err := n.c.engine.cli.ContainerInspect(ctx, n.containerID())
	if err == nil {
		for i, variable := range info.Config.Env {
			if name, _, _ := strings.Cut(variable, "="); slices.Contains(n.service.FromEnvFile, name) {
				info.Config.Env[i] = name + "=[secret]"
			}
		}
		var text []byte
		if text, err = json.MarshalIndent(info, "", "  "); err == nil {
			err = n.Save(dir, ".inspect.json", text)
		}
	}
	return errors.Join(append(errs, err)...)
}

// disconnect closes the harness's connections to the pod. It completes the log first,
// even of a node that never worked.
func (n *node) disconnect(ctx context.Context) error {
	var errs []error
	if n.logs != nil {
		errs = append(errs, ignoreGone(n.logs.drain(ctx)))
		n.logs.stop()
	}
	if n.socket.UnixListener != nil {
		n.socket.Close()
	}
	if n.stream != nil && n.c.pods == nil { // the agents of a pool stay attached
		n.stream.Close()
	}
	if n.Log != nil {
		errs = append(errs, n.Log.Close())
	}
	return errors.Join(errs...)
}
