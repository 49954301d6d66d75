package docker

import (
	"context"
	"errors"
	"fmt"

	"github.com/containerd/errdefs"
	dockercontainer "github.com/docker/docker/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/testcontainers/testcontainers-go"
	"golang.org/x/sync/errgroup"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/beside"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/cluster/launcher"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// dedicatedBackend is the [backend] of a node whose containers serve one run. The node's program is
// the main process of its container, and the engine starts the container again for each restart.
//
// Unlike [pooledBackend] it needs no socket of the harness inside the containers. So it also works
// on a remote engine, and for a cluster that is kept after the harness has exited.
type dedicatedBackend struct{ node *node }

// createPod creates a pod outside a pool. It creates the node's container while the agent starts.
func (n *node) createPod(ctx context.Context) (err error) {
	if n.c.Host(n.ID()) != nil { // the engine keeps the log of another service
		if n.Log, err = pod.OpenLog(n.c.spec, n.ID()); err != nil {
			return err
		}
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
	g.Go(func() error { return n.startDedicatedAgent(gctx, agent) })
	g.Go(func() error { return n.prepareBoot(gctx) })
	return g.Wait()
}

// startDedicatedAgent starts an agent that serves one run on its standard streams.
func (n *node) startDedicatedAgent(ctx context.Context, agent testcontainers.Container) error {
	err := n.startAgent(ctx, agent)
	if err == nil {
		client := wire.NewClient(n.agentStream, n.agentStream)
		err = n.ConnectAgent(ctx, client, n.agentStream.stderr.String)
	}
	if err != nil {
		return fmt.Errorf("start the agent: %w", err)
	}
	return nil
}

// provideContainer always creates a new container, since the command of a container cannot change.
func (b dedicatedBackend) provideContainer(ctx context.Context, s deploy.Service, image string,
) error {
	n := b.node
	if err := b.removeContainer(ctx); err != nil {
		return fmt.Errorf("remove its old container: %w", err)
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	ctx, cancel := uninterruptible(ctx)
	defer cancel()
	usesPipes := n.c.shared != nil
	if usesPipes || n.hasDisk() {
		if err := n.addLauncher(ctx, &s, image); err != nil {
			return err
		}
	}
	var mounts []mount.Mount
	if usesPipes {
		mounts = append(mounts, n.c.shared.launcherMount(), n.socket.mountAt(launcher.StreamsSocket))
	}
	if err := n.createInPod(ctx, s, image, mounts); err != nil {
		return err
	}
	if usesPipes {
		n.logs = newPipedOutput(n.socket, n.Log)
	} else {
		n.logs = newFollower(n.c.engine, n.containerID(), n.Log)
	}
	return nil
}

// clearVolatileState does nothing: the engine clears that state when it starts a container.
func (dedicatedBackend) clearVolatileState(context.Context) error { return nil }

func (b dedicatedBackend) startProcess(ctx context.Context, s pod.Start) (started bool, err error) {
	n := b.node
	awaitMount := n.mountDisk(ctx)
	err = startUninterrupted(ctx, n.container)
	started = err == nil
	if started { // even if the disk could not be mounted
		n.c.watchExit(n.containerID(), n.trackProcess(s))
		err = n.logs.follow(n.process.ended)
	}
	if err := errors.Join(err, awaitMount(started)); err != nil {
		return started, beside.WithLastWords(err, n.lastOutput(ctx))
	}
	return true, nil
}

func (b dedicatedBackend) sendKill(ctx context.Context) error {
	return b.node.c.engine.cli.ContainerKill(ctx, b.node.containerID(), "KILL")
}

func (b dedicatedBackend) setLimits(ctx context.Context, l cluster.Limits) error {
	return b.node.limitContainer(ctx, l)
}

// deleteData removes the container and its volumes. With disk faults the data volume cannot be
// removed, because the agent mounts it too, so the agent empties it instead.
func (b dedicatedBackend) deleteData(ctx context.Context) error {
	n := b.node
	if err := b.removeContainer(ctx); err != nil {
		return err
	}
	ctx, cancel := uninterruptible(ctx)
	defer cancel()
	dataVolume := n.name("")
	n.c.fillOnce.Delete(dataVolume)
	if err := n.c.removeVolumes(ctx, n.c.services[n.service.Name].ownVolumes); err != nil {
		return err
	}
	if n.c.spec.Disk {
		return n.openDisk(ctx, true)
	}
	return ignoreGone(n.c.engine.cli.VolumeRemove(ctx, dataVolume, false))
}

// removeContainer removes the node's container, if there is one. Its process must have ended.
func (b dedicatedBackend) removeContainer(ctx context.Context) error {
	n := b.node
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
