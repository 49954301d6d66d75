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
	"github.com/raftcheck/raftcheck/internal/launcher"
)

// reset removes everything of the run from the site.
func (c *pooledCluster) reset(ctx context.Context) error {
	// Services and nodes may share volumes, so all of them must end before any is restored.
	hadServices, err := c.removeServices(ctx)
	if err != nil {
		return err
	}
	for _, step := range []func(*pooledBackend, context.Context) error{
		(*pooledBackend).endRun, (*pooledBackend).restoreAll,
	} {
		err := eachNode(ctx, c.nodes, func(ctx context.Context, n *node) error {
			return n.Hold(func() error { return step(pooledBackendOf(n), ctx) })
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
func (c *pooledCluster) removeServices(ctx context.Context) (some bool, err error) {
	var all []labelled
	for _, m := range c.named {
		if name := c.serviceName(m); m.node == nil {
			all = append(all, labelled{Item: Item{"container", name, name}})
		}
	}
	_, err = c.engine.removeAll(ctx, all)
	return len(all) > 0, err
}

// discardTainted removes the nodes' containers that could not be restored, and reports whether
// there were any. A shared volume can be removed only with all containers that mount it.
func (c *pooledCluster) discardTainted(ctx context.Context) (some bool, err error) {
	spoilsShared := false
	for _, p := range c.pods {
		spoilsShared = spoilsShared || p.state.isTainted() && len(p.sharedPaths) > 0
	}
	var all errgroup.Group
	for _, p := range c.pods {
		if p.state.isTainted() || spoilsShared && len(p.sharedPaths) > 0 {
			some = true
			all.Go(func() error { return c.discard(ctx, p) })
		}
	}
	return some, all.Wait()
}

// discard removes the node's container of a pod, and everything that only this node has written.
func (c *pooledCluster) discard(ctx context.Context, p *keptPod) error {
	if err := p.removeContainer(ctx, c.engine); err != nil {
		return err
	}
	c.filled.Delete(p.name)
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
	if b.isLimited && n.container != nil {
		errs = append(errs, n.Limit(ctx, cluster.Limits{}))
	}
	n.limits = container.Resources{}
	n.containers = &containers{}
	if err := errors.Join(append(errs, b.kept.connectAgent())...); err != nil || n.process == nil {
		return err
	}
	select {
	case <-n.process.ended:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("wait for its exit: %w", context.Cause(ctx))
	}
}

// restoreAll restores the pod after a run. It marks the node's container as unclean if only that
// cannot be restored.
func (b *pooledBackend) restoreAll(ctx context.Context) error {
	p, pool := b.kept, b.cluster.pool
	if p.gate != nil && !p.state.isTainted() {
		err := b.restore(ctx, launcher.RestoreArgs{All: true})
		if err == nil {
			p.state.apply(filesRestored)
		} else {
			p.state.apply(baselineLost)
		}
		changed, _ := errors.AsType[changedError](err)
		isSaved := func(file string) bool { return slices.Contains(p.saved, file) }
		if i := slices.IndexFunc(changed, isSaved); i >= 0 {
			err = changed[i:] // saving the file has not helped
		} else if pool.addSaved(b.node.c.shape, changed) {
			err = nil // the next container may last
		}
		if err != nil {
			pool.tellOnce("some nodes get a new container after each run",
				fmt.Errorf("%s: %w", b.node.ID(), err))
		}
	}
	return p.agent.Call(ctx, launcher.OpResetNetwork, nil, nil)
}
