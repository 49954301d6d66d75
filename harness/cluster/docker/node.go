package docker

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/testcontainers/testcontainers-go"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/beside"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/services"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// node runs one node in two containers: the agent's container, which owns the network and process
// namespaces, and the node's container, which joins them.
type node struct {
	*pod.Pod
	c       *dockerCluster
	backend backend
	// service describes the node's container. The system's command overrides it.
	service deploy.Service
	// isMember says that the node starts with the cluster. Otherwise it is a spare, which may join
	// later.
	isMember bool

	// socket is where the launcher receives the node's output pipes. It is zero in a pool, and if the
	// output passes through the engine.
	socket streamSocket

	// [pod.Pod.WithLock] guards the fields below.

	*containers
	image   string      // the image of its container
	command sut.Command // the command of its container
	logs    output      // copies its output
	wiped   bool        // its data was deleted since its last start
	process *process    // nil before its first start
	// env has the variables that are set for its command.
	env map[string]string
	// overridden says that its launcher may have another command; see [node.prepareAction].
	overridden bool
}

// backend has the steps that depend on how long a node's container lives. With [dedicatedBackend]
// the engine starts the container for each process of the node. With [pooledBackend] the container
// keeps running, even between runs.
type backend interface {
	// provideContainer gives the node a container for the service s, which includes the node's
	// command. If it replaces a container, the node keeps its data.
	provideContainer(ctx context.Context, s deploy.Service, image string) error
	// clearVolatileState removes what must not survive a restart, such as the files in a tmpfs.
	clearVolatileState(ctx context.Context) error
	// startProcess mounts the node's disk and starts its program. The results are those of
	// [pod.Runner.Start].
	startProcess(ctx context.Context, s pod.Start) (started bool, err error)
	// sendKill sends SIGKILL to a frozen node.
	sendKill(ctx context.Context) error
	// setLimits sets the node's CPU and memory limits.
	setLimits(ctx context.Context, l cluster.Limits) error
	// deleteData deletes the node's data directory and all other files that only this node has
	// written. The node must have no process.
	deleteData(ctx context.Context) error
}

// containers holds the two containers of a pod. In a [Pool] it outlives the node of a run.
type containers struct {
	agentID     string
	agentStream *attachment // the agent's standard streams

	container testcontainers.Container // the node's; nil if there is none
	dataDir   string                   // the path of the node's data; empty for none
	limits    container.Resources      // the node's resource limits; zero for none
}

var _ pod.Runner = (*node)(nil)

// name returns the name of an object of the pod; the node's container and its data volume have no
// suffix.
func (n *node) name(suffix string) string { return n.c.network + "-" + string(n.ID()) + suffix }

func (n *node) labels(role string) map[string]string {
	return n.c.labels(string(n.ID()), role)
}

// boot starts the node if it is a member, once the services that it needs are ready.
func (n *node) boot(ctx context.Context) error {
	if !n.isMember {
		return nil
	}
	svc := n.c.services[n.service.Name]
	if err := n.c.awaitDependencies(ctx, svc); err != nil {
		return err
	}
	if err := n.openDisk(ctx, false); err != nil {
		return err
	}
	if err := n.ignoreExitIfRestartable(n.Boot(ctx)); err != nil {
		return err
	}
	svc.containerID, svc.process = n.containerID(), n.process
	svc.env = n.env
	close(svc.started)
	return nil
}

func (n *node) startAgent(ctx context.Context, agent testcontainers.Container) error {
	createCtx, cancel := uninterruptible(ctx)
	defer cancel()
	var err error
	if n.agentStream, err = n.c.engine.attach(createCtx, agent.GetContainerID()); err != nil {
		return err
	}
	if err := startUninterrupted(ctx, agent); err != nil {
		return beside.WithLastWords(err, n.agentStream.stderr.String())
	}
	return nil
}

// startUninterrupted starts a container unless ctx has ended. Once the request is sent, ctx does
// not cancel it; see [uninterruptible].
func startUninterrupted(ctx context.Context, ctr testcontainers.Container) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	ctx, cancel := uninterruptible(ctx)
	defer cancel()
	return ctr.Start(ctx)
}

// createInPod creates the node's container in the namespaces of its agent, with extraMounts in
// addition to the volumes of s.
func (n *node) createInPod(
	ctx context.Context, s deploy.Service, image string, extraMounts []mount.Mount,
) (err error) {
	n.container, err = n.c.createContainer(ctx, s,
		testcontainers.ContainerRequest{Image: image, Name: n.name(""), Labels: n.labels("node")},
		func(h *container.HostConfig) {
			h.NetworkMode = container.NetworkMode("container:" + n.agentID)
			h.PidMode = container.PidMode("container:" + n.agentID)
			h.Resources = n.limits
			h.Mounts = slices.Concat(h.Mounts, extraMounts, []mount.Mount{n.coverageMount()})
		})
	return err
}

// imageOf returns the node's image. If next is set, it returns the image after an upgrade.
func (n *node) imageOf(next bool) string {
	image := n.c.spec.Image
	if next {
		image = n.c.spec.Next
	}
	return cmp.Or(n.c.services[n.service.Name].image, image)
}

// prepare makes sure that the node has a container in which cmd can run with the given image.
func (n *node) prepare(ctx context.Context, cmd sut.Command, image string) error {
	if n.container != nil && n.image == image && reflect.DeepEqual(n.command, cmd) {
		return nil
	}
	info, err := n.c.inspectImage(ctx, image)
	if err != nil {
		return err
	}
	s := n.c.project.Remap(services.WithCommand(n.service, cmd, info))
	// n.image is set only on success, so that after an error the next call does not return early.
	n.image, n.command, n.env, n.dataDir = "", cmd, s.Env, s.Data
	n.SetDirs(n.c.ownDirs(s))
	if err := n.backend.provideContainer(ctx, s, image); err != nil {
		return err
	}
	n.image = image
	return nil
}

// prepareBoot prepares the container for [node.boot]. A spare gets its container when it joins.
func (n *node) prepareBoot(ctx context.Context) error {
	if !n.isMember {
		return nil
	}
	return n.prepare(ctx, n.c.spec.System.Command(n.Node, n.c.Nodes()), n.imageOf(false))
}

// Start implements [pod.Runner].
func (n *node) Start(ctx context.Context, s pod.Start) (started bool, err error) {
	if err := n.prepare(ctx, s.Command, n.imageOf(s.Next)); err != nil {
		return false, err
	}
	if err := n.prepareAction(ctx, s); err != nil {
		return false, err
	}
	if err := n.backend.clearVolatileState(ctx); err != nil {
		return false, err
	}
	if n.wiped {
		// Open the disk again: prepare may have copied files into it since the wipe, and the disk of a
		// node that never ran is not open yet.
		if err := n.openDisk(ctx, false); err != nil {
			return false, err
		}
		n.wiped = false
	}
	if piped, ok := n.logs.(*pipedOutput); ok {
		piped.pipes.Drain() // the previous process's lines must precede the preface
	}
	if _, err := n.Log.Write([]byte(s.Preface)); err != nil {
		return false, err
	}
	if started, err := n.backend.startProcess(ctx, s); err != nil || s.Action.Kind != "" {
		return started, err // the process of an action may exit at once
	}
	return true, n.checkRunning(ctx)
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

// Wipe implements [pod.Runner].
func (n *node) Wipe(ctx context.Context) error {
	n.wiped = true
	return n.backend.deleteData(ctx)
}

// collect completes the node's log, and writes the state of its container.
func (n *node) collect(ctx context.Context, dir string) error {
	if n.container == nil {
		return n.SaveAgentLog(dir)
	}
	n.LogAssertions()
	errs := []error{n.SaveAgentLog(dir), n.logs.drain(ctx)}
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
	if n.agentStream != nil && !n.c.isPooled() { // the agents of a pool stay attached
		n.agentStream.Close()
	}
	if n.Log != nil {
		errs = append(errs, n.Log.Close())
	}
	return errors.Join(errs...)
}
