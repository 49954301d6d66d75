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
	"github.com/raftcheck/raftcheck/harness/cluster/beside"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/sut"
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

// errNoPool says that a cluster must get containers of its own.
var errNoPool = errors.New("the cluster cannot use a pool")

// upInPool starts a cluster in the pool, or returns errNoPool.
func (r *Runtime) upInPool(ctx context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	p := r.cfg.Pool
	if p == nil || spec.Keep {
		return nil, errNoPool
	}
	if r.cfg.ToolBinary == "" {
		p.disable(errors.New("the engine cannot mount files of this machine"))
	}
	began := time.Now()
	s, isReused, err := p.borrow(ctx, r, shapeOf(r.cfg, spec), spec.Nodes+spec.Spares)
	if err != nil {
		return nil, err
	}
	c := &pooledCluster{dockerCluster: newCluster(r, s, spec), pool: p}
	p.count(1, 0)
	c.uncount = sync.OnceFunc(func() { p.count(-1, 0) })
	if err = c.assign(ctx); err == nil {
		err = c.prepare(ctx)
		if err != nil && ctx.Err() == nil {
			// No process of the store has started. If the error has nothing to do with the pool, new
			// containers have it too.
			p.giveUp(isReused, err)
			err = errNoPool
		}
	}
	c.loan = loan{isReused, time.Since(began)}
	if p.count(0, c.took); err == nil {
		err = c.start(ctx, func(ctx context.Context, n *node) error { return n.boot(ctx) })
	}
	if err == nil {
		return c, nil
	}
	downErr := c.Down(ctx)
	if errors.Is(err, errNoPool) {
		return nil, cmp.Or(downErr, err)
	}
	return nil, startError{errors.Join(err, downErr), c.loan}
}

// loan describes how a cluster got its containers from a pool.
type loan struct {
	isReused bool
	took     time.Duration
}

// Borrowed reports whether an earlier cluster has run in the containers, and how long it took to
// get them. That time says nothing about how fast a node restarts.
func (l loan) Borrowed() (isReused bool, took time.Duration) { return l.isReused, l.took }

// startError says why a cluster did not start in the containers of a pool.
type startError struct {
	error
	loan
}

func (e startError) Unwrap() error { return e.error }

// pooledBackendOf returns the backend of a node of a pooledCluster.
func pooledBackendOf(n *node) *pooledBackend { return n.backend.(*pooledBackend) }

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
		n.backend = &pooledBackend{node: n, cluster: c, kept: kept}
		n.Runner, n.Holds, n.containers = n, true, &kept.containers
	}
	err := eachNode(ctx, c.nodes, func(ctx context.Context, n *node) error {
		if err := pooledBackendOf(n).attend(ctx); err != nil {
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

// Down implements [cluster.Cluster]. It gives the site back to the pool, or removes it if something
// of the run may be left.
func (c *pooledCluster) Down(ctx context.Context) error {
	defer c.uncount()
	return c.end(ctx, func(ctx context.Context) error {
		if c.isPrepared.Swap(false) {
			resetting, cancel := context.WithTimeout(ctx, downTimeout/2)
			defer cancel()
			if err := c.reset(resetting); err != nil {
				c.pool.tellOnce(
					"some runs get new containers, because a used container could not be cleaned", err)
			} else if c.pool.giveBack(c.site) {
				return nil
			}
		}
		return c.remove(ctx)
	})
}
