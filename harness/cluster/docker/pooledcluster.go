package docker

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// pooledCluster is a cluster on a testbed of a [Pool]. Its first client driver has a pod, as a node
// has. Services that are not nodes get new containers, beside agents that stay.
type pooledCluster struct {
	*dockerCluster
	borrowInfo
	pool       *Pool
	recordDown func() // tells the pool that the cluster is down

	allPods []*node // the nodes, then the client driver, then the pods of other services
	// isPrepared is set once the initial containers exist, and Down clears it. No process of the run
	// starts before it is set. Only a prepared testbed goes back to the pool.
	isPrepared atomic.Bool
}

// errNoPool says that a cluster must get containers of its own.
var errNoPool = errors.New("the cluster cannot use a pool")

// upInPool starts a cluster in the pool, or returns errNoPool.
func (r *Runtime) upInPool(ctx context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	p := r.cfg.Pool
	if p == nil || spec.Keep {
		return nil, errNoPool
	}
	if r.cfg.ToolBinary == "" {
		// After this, borrow returns errNoPool.
		p.disable(errors.New("the engine cannot mount files of this machine"))
	}
	began := time.Now()
	tb, isReused, err := p.borrow(ctx, r, spec)
	if err != nil {
		return nil, err
	}
	c := &pooledCluster{dockerCluster: newCluster(r, tb, spec), pool: p}
	p.recordUsage(1, 0)
	c.recordDown = sync.OnceFunc(func() { p.recordUsage(-1, 0) })
	if err = c.assignNodes(ctx); err == nil {
		err = c.createMissingContainers(ctx)
		if err != nil && ctx.Err() == nil {
			// No process of the store has started, so it is safe to try again with dedicated containers.
			// An error that the pool did not cause will occur there again, and be reported.
			p.reportPrepareError(isReused, err)
			err = errNoPool
		}
	}
	c.borrowInfo = borrowInfo{isReused, time.Since(began)}
	p.recordUsage(0, c.took)
	if err == nil {
		err = c.start(ctx)
	}
	if err == nil {
		return c, nil
	}
	err = c.Refused(ctx).Explain(err)
	downErr := c.Down(ctx)
	if errors.Is(err, errNoPool) {
		return nil, cmp.Or(downErr, err)
	}
	return nil, startError{errors.Join(err, downErr), c.borrowInfo}
}

// borrowInfo describes how a cluster got its containers from a pool.
type borrowInfo struct {
	isReused bool
	took     time.Duration
}

// Borrowed reports whether an earlier cluster has run in the containers, and how long it took to
// get them. That time is reported separately because it says nothing about how fast a node
// restarts.
func (b borrowInfo) Borrowed() (isReused bool, took time.Duration) { return b.isReused, b.took }

// startError says why a cluster did not start in the containers of a pool.
type startError struct {
	error
	borrowInfo
}

func (e startError) Unwrap() error { return e.error }

// pooledBackendOf returns the backend of a node of a pooledCluster.
func pooledBackendOf(n *node) *pooledBackend { return n.backend.(*pooledBackend) }

// createMissingContainers creates the containers that the testbed lacks. It starts no process of
// the store, so what the agents record does not contain files of this run.
func (c *pooledCluster) createMissingContainers(ctx context.Context) error {
	driver := c.newDriverNode(0)
	c.services[driver.service.Name] = &serviceInstance{Service: driver.service, node: driver,
		image: c.cfg.DriverImage}
	c.allPods = slices.Concat(c.nodes, []*node{driver}, c.servicePods)
	for _, n := range c.allPods {
		if c.pods[n.ID()] == nil {
			c.pods[n.ID()] = &pooledPod{name: n.name("")}
		}
		pooled := c.pods[n.ID()]
		n.backend = &pooledBackend{node: n, cluster: c, pod: pooled}
		n.CanStartStopped, n.containers = true, &pooled.containers
	}
	err := eachNode(ctx, c.allPods, func(ctx context.Context, n *node) error {
		if err := pooledBackendOf(n).connectAgent(ctx); err != nil {
			return err
		}
		if n == driver {
			return n.prepare(ctx, sut.Command{Args: c.cfg.DriverArgs}, c.cfg.DriverImage)
		}
		return n.prepareBoot(ctx)
	})
	c.isPrepared.Store(err == nil)
	return err
}

// Down implements [cluster.Cluster]. It gives the testbed back to the pool, or removes it if
// something of the run may be left.
func (c *pooledCluster) Down(ctx context.Context) error {
	defer c.recordDown()
	return c.tearDown(ctx, func(ctx context.Context) error {
		if c.isPrepared.Swap(false) {
			resetCtx, cancel := context.WithTimeout(ctx, downTimeout/2)
			defer cancel()
			if err := c.reset(resetCtx); err != nil {
				c.pool.notifyOnce(
					"some runs get new containers, because a used container could not be cleaned", err)
			} else if c.pool.giveBack(c.testbed) {
				return nil
			}
		}
		return c.remove(ctx)
	})
}
