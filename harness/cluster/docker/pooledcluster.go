package docker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/containerd/errdefs"
	"golang.org/x/sync/errgroup"

	"github.com/raftcheck/raftcheck/harness/cluster/beside"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/resident"
)

// pooledCluster is a cluster on a site of a [Pool]. Its first client driver has a pod, as a node
// has. Services that are not nodes get new containers.
type pooledCluster struct {
	*dockerCluster
	loan
	pool    *Pool
	uncount func() // tells the pool that the cluster is down

	nodes      []*node // all nodes, and last the client driver
	isPrepared atomic.Bool
}

// runnerOf returns the runner of a node of a pooledCluster.
func runnerOf(n *node) *pooledNode { return n.Runner.(*pooledNode) }

// prepare creates the containers that the site lacks. It starts no process of the store, so what
// the agents record does not contain files of this run.
func (c *pooledCluster) prepare(ctx context.Context) error {
	driver := &node{Pod: &pod.Pod{Host: beside.Host{Node: c.driverNode(0)}}, c: c.dockerCluster}
	driver.service = confined(driver.ID())
	driver.service.Name = "client driver" // no service of a Compose file has such a name
	c.named[driver.service.Name] = &member{Service: driver.service, node: driver,
		image: c.cfg.DriverImage}
	c.nodes = append(slices.Clone(c.all), driver)
	for _, n := range c.nodes {
		if c.pods[n.ID()] == nil {
			c.pods[n.ID()] = &keptPod{name: n.name("")}
		}
		kept := c.pods[n.ID()]
		n.Runner, n.Holds, n.containers = &pooledNode{node: n, cluster: c, kept: kept}, true,
			&kept.containers
	}
	err := eachNode(ctx, c.nodes, func(ctx context.Context, n *node) error {
		r := runnerOf(n)
		switch err := r.attend(ctx); {
		case err != nil:
			return err
		case n == driver:
			return r.prepare(ctx, sut.Command{Args: c.cfg.DriverArgs}, c.cfg.DriverImage)
		case n.isMember:
			return r.prepare(ctx, c.spec.System.Command(n.Node, c.Nodes()), n.imageOf(false))
		}
		return nil
	})
	c.isPrepared.Store(err == nil)
	return err
}

// Down implements [cluster.Cluster]. It gives the site back to the pool, or removes it if something
// of the run may be left.
func (c *pooledCluster) Down(ctx context.Context) error {
	defer c.uncount()
	return c.end(ctx, func(ctx context.Context) error {
		if c.isPrepared.Swap(false) {
			resetting, cancel := context.WithTimeout(ctx, downTimeout/2)
			defer cancel()
			if err := c.reset(resetting); err != nil {
				c.pool.tellOnce("some runs get new containers, since a pod could not be cleaned", err)
			} else if c.pool.giveBack(c.site) {
				return nil
			}
		}
		return c.remove(ctx)
	})
}

// reset removes everything of the run from the site.
func (c *pooledCluster) reset(ctx context.Context) error {
	// Services and nodes may share volumes, so all of them must end before any is restored.
	hadServices, err := c.removeServices(ctx)
	if err != nil {
		return err
	}
	for _, step := range []func(*pooledNode, context.Context) error{
		(*pooledNode).endRun, (*pooledNode).restoreAll,
	} {
		err := eachNode(ctx, c.nodes, func(ctx context.Context, n *node) error {
			return n.Hold(func() error { return step(runnerOf(n), ctx) })
		})
		if err != nil {
			return err
		}
	}
	discarded, err := c.discardUnclean(ctx)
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

// discardUnclean removes the nodes' containers that could not be restored, and reports whether there
// were any. A shared volume can be removed only with all containers that mount it.
func (c *pooledCluster) discardUnclean(ctx context.Context) (some bool, err error) {
	spoilsShared := false
	for _, p := range c.pods {
		spoilsShared = spoilsShared || p.isUnclean && len(p.sharedPaths) > 0
	}
	var all errgroup.Group
	for _, p := range c.pods {
		if p.isUnclean || spoilsShared && len(p.sharedPaths) > 0 {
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
	if err := p.agent.Call(ctx, resident.OpEmptyData, nil, nil); err != nil {
		return err
	}
	if err := c.removeVolumes(ctx, p.volumes); err != nil {
		return err
	}
	p.volumes, p.sharedPaths, p.isUnclean, p.isUsed = nil, nil, false, false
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
