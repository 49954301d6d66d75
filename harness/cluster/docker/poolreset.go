package docker

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"golang.org/x/sync/errgroup"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/launcher"
)

// reset removes all traces of the run from the testbed, so that another run can use it.
func (c *pooledCluster) reset(ctx context.Context) error {
	// Services and nodes may share volumes, so all of them must end before any is restored.
	hadServices, err := c.removeServices(ctx)
	if err != nil {
		return err
	}
	for _, step := range []func(*pooledBackend, context.Context) error{
		(*pooledBackend).endRun, (*pooledBackend).restoreAll,
	} {
		err := eachNode(ctx, c.allPods, func(ctx context.Context, n *node) error {
			return n.WithLock(func() error { return step(pooledBackendOf(n), ctx) })
		})
		if err != nil {
			return err
		}
	}
	discarded, err := c.discardTainted(ctx)
	if err != nil || !hadServices && !discarded {
		return err
	}
	return c.removeUnusedVolumes(ctx)
}

// removeServices removes the containers of the services that are not nodes, if there are any.
func (c *pooledCluster) removeServices(ctx context.Context) (removedAny bool, err error) {
	var all []labelledItem
	for _, svc := range c.services {
		if svc.node == nil {
			name := c.serviceName(svc)
			all = append(all, labelledItem{Item: Item{"container", name, name}})
		}
	}
	_, err = c.engine.removeAll(ctx, all)
	return len(all) > 0, err
}

// discardTainted removes the nodes' containers that could not be restored, and reports whether
// there were any. A shared volume can be removed only after all containers that mount it. So if a
// tainted pod has a shared volume, every pod with a shared volume loses its container.
func (c *pooledCluster) discardTainted(ctx context.Context) (removedAny bool, err error) {
	sharedVolumesTainted := false
	for _, p := range c.pods {
		sharedVolumesTainted = sharedVolumesTainted || p.state.isTainted() && len(p.sharedPaths) > 0
	}
	var all errgroup.Group
	for _, p := range c.pods {
		if p.state.isTainted() || sharedVolumesTainted && len(p.sharedPaths) > 0 {
			removedAny = true
			all.Go(func() error { return c.discard(ctx, p) })
		}
	}
	return removedAny, all.Wait()
}

// discard removes the node's container of a pod, and everything that only this node has written.
func (c *pooledCluster) discard(ctx context.Context, p *pooledPod) error {
	if err := p.removeContainer(ctx, c.engine); err != nil {
		return err
	}
	c.fillOnce.Delete(p.name)
	if err := p.agent.Call(ctx, launcher.OpEmptyData, nil, nil); err != nil {
		return err
	}
	if err := c.removeVolumes(ctx, p.volumes); err != nil {
		return err
	}
	p.volumes, p.sharedPaths = nil, nil
	p.state.apply(containerDiscarded)
	return nil
}

// removeUnusedVolumes removes the volumes that no container mounts any more. Agents have restored
// the other volumes.
func (c *pooledCluster) removeUnusedVolumes(ctx context.Context) error {
	var errs []error
	for name := range c.volumes.Range {
		if err := c.removeVolumes(ctx, []string{name.(string)}); !errdefs.IsConflict(err) {
			errs = append(errs, err)
		}
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("remove a volume: %w", err)
	}
	return nil
}

// endRun ends the node's processes and undoes its faults. Afterwards nothing of this run can reach
// the pod.
func (b *pooledBackend) endRun(ctx context.Context) error {
	n := b.node
	errs := []error{n.MoveBack(ctx)}
	if n.Frozen() {
		errs = append(errs, n.KillFrozen(ctx))
	}
	if b.mayHaveLimits && n.container != nil {
		errs = append(errs, n.Limit(ctx, cluster.Limits{}))
	}
	n.limits = container.Resources{}
	n.containers = &containers{} // detach this run's node from the pod's containers
	if err := errors.Join(append(errs, b.pod.connectAgent())...); err != nil || n.process == nil {
		return err
	}
	select {
	case <-n.process.ended:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("wait for its exit: %w", context.Cause(ctx))
	}
}

// restoreAll restores the pod's files and network after a run. If the files cannot be restored,
// that is no error: the pod becomes tainted, and [pooledCluster.discardTainted] removes the
// container.
func (b *pooledBackend) restoreAll(ctx context.Context) error {
	p, pool := b.pod, b.cluster.pool
	if p.launcher != nil && !p.state.isTainted() {
		err := b.restore(ctx, launcher.RestoreArgs{AllFileSystems: true})
		if err == nil {
			p.state.apply(filesRestored)
		} else {
			p.state.apply(baselineLost)
		}
		changed, _ := errors.AsType[unrestoredFilesError](err)
		isSaved := func(file string) bool { return slices.Contains(p.savedFiles, file) }
		if i := slices.IndexFunc(changed, isSaved); i >= 0 {
			err = changed[i:] // saving the file has not helped
		} else if pool.addSavedFiles(b.node.c.poolKey, changed) {
			err = nil // the agent saves these files in the next container, and can then restore them
		}
		if err != nil {
			pool.notifyOnce("some nodes get a new container after each run",
				fmt.Errorf("%s: %w", b.node.ID(), err))
		}
	}
	return p.agent.Call(ctx, launcher.OpResetNetwork, nil, nil)
}
