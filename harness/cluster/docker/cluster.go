package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/services"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// downTimeout bounds a teardown, whatever the context of the caller says.
const downTimeout = 60 * time.Second

// bootGrace is how long every process must have run before a cluster counts as up.
const bootGrace = 50 * time.Millisecond

// dockerCluster is a cluster of pods.
type dockerCluster struct {
	*pod.Set // nil before the network exists
	*testbed

	// engine and log shadow the testbed's fields on purpose. In a pool, the testbed's fields may
	// still write to the log of the earlier run that created the testbed.
	engine *Engine
	log    *slog.Logger

	spec  cluster.Spec
	nodes []*node
	// servicePods have only agents, one for each service that is not a node.
	servicePods []*node

	project  *services.Project
	services map[string]*serviceInstance // the nodes and the other services, by name

	imagesMu sync.Mutex // guards images
	images   map[string]deploy.Image

	watchCtx     context.Context // ends when exits of nodes are no longer reported
	stopWatching context.CancelFunc
	exitWatchers sync.WaitGroup // goroutines that wait for exits

	mu         sync.Mutex // guards the fields below
	drivers    []*driver
	driverPods []*node // of the drivers that have no pod in a pool
	down       bool
}

var (
	_ cluster.Cluster    = (*dockerCluster)(nil)
	_ cluster.DriverHost = (*dockerCluster)(nil)
	_ cluster.Managed    = (*dockerCluster)(nil)
)

func newCluster(r *Runtime, tb *testbed, spec cluster.Spec) *dockerCluster {
	c := &dockerCluster{testbed: tb, engine: r.engine, spec: spec,
		log: r.cfg.Log.With("run", spec.Run), images: map[string]deploy.Image{}}
	c.watchCtx, c.stopWatching = context.WithCancel(context.Background())
	return c
}

// uninterruptible returns a context for calls that create something. An interruption does not
// cancel it: the engine would go on with the call, and what it creates would appear after
// everything was removed.
func uninterruptible(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), callTimeout)
}

// up creates the network and then all pods concurrently.
func (c *dockerCluster) up(ctx context.Context) error {
	if err := c.open(ctx); err != nil {
		return err
	}
	if err := c.assignNodes(ctx); err != nil {
		return err
	}
	create := func(ctx context.Context, n *node) error { return n.createPod(ctx) }
	if err := eachNode(ctx, slices.Concat(c.nodes, c.servicePods), create); err != nil {
		return err
	}
	return c.start(ctx)
}

// assignNodes gives each node and service its address and image.
func (c *dockerCluster) assignNodes(ctx context.Context) error {
	c.Set = pod.NewSet(c.spec, c.subnet)
	for i, p := range c.All() {
		n := c.newNode(p)
		n.isMember, c.nodes = i < c.spec.Nodes, append(c.nodes, n)
	}
	if err := c.assignServices(); err != nil {
		return err
	}
	return c.prepareImages(ctx)
}

// newNode returns the runner of a pod.
func (c *dockerCluster) newNode(p *pod.Pod) *node {
	n := &node{Pod: p, c: c, containers: &containers{}}
	n.backend, p.Runner = dedicatedBackend{n}, n // a pooledCluster replaces the backend
	return n
}

// start starts the services and the members concurrently, once all pods exist. It returns when the
// processes of the members run.
func (c *dockerCluster) start(ctx context.Context) error {
	g, startCtx := errgroup.WithContext(ctx)
	boot := func(ctx context.Context, n *node) error { return n.boot(ctx) }
	g.Go(func() error { return eachNode(startCtx, c.nodes, boot) })
	for _, svc := range c.services {
		if svc.node == nil {
			g.Go(func() error {
				if err := c.startService(startCtx, svc); err != nil {
					return fmt.Errorf("service %s: %w", svc.Name, err)
				}
				return nil
			})
		}
	}
	if err := g.Wait(); err != nil {
		return err
	}
	// A program that cannot run, for example because a flag is missing, needs some time to exit.
	// Reporting that exit here, with the last output of the program, saves users the wait for a node
	// that never becomes ready.
	wait.Sleep(ctx, bootGrace)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return eachNode(ctx, c.nodes[:c.spec.Nodes], func(ctx context.Context, n *node) error {
		return n.ignoreExitIfRestartable(n.WithLock(func() error { return n.checkRunning(ctx) }))
	})
}

// eachNode is [pod.Each] for nodes.
func eachNode(ctx context.Context, all []*node, do func(context.Context, *node) error) error {
	pods := make([]*pod.Pod, len(all))
	for i, n := range all {
		pods[i] = n.Pod
	}
	return pod.Each(ctx, pods, func(ctx context.Context, p *pod.Pod) error {
		return do(ctx, all[slices.Index(pods, p)])
	})
}

// Collect implements [cluster.Cluster]. Besides the logs it writes the state of each node's
// container to <id>.inspect.json, and the last output of each agent, if there is any.
func (c *dockerCluster) Collect(ctx context.Context, dir string) error {
	return errors.Join(c.saveServiceLogs(ctx, dir), c.eachNodeLocked(func(n *node) error {
		if err := n.collect(ctx, dir); err != nil {
			return fmt.Errorf("collect from %s: %w", n.ID(), err)
		}
		return nil
	}))
}

// eachNodeLocked calls do for each node while it holds the node's lock. The calls are concurrent,
// since the engine may take a second to find the end of a long log.
func (c *dockerCluster) eachNodeLocked(do func(*node) error) error {
	nodes := slices.Concat(c.nodes, c.servicePods)
	errs := make([]error, len(nodes))
	var all sync.WaitGroup
	for i, n := range nodes {
		all.Go(func() { errs[i] = n.WithLock(func() error { return do(n) }) })
	}
	all.Wait()
	return errors.Join(errs...)
}

// Down implements [cluster.Cluster]. With Keep it only disconnects: the pods keep running.
func (c *dockerCluster) Down(ctx context.Context) error { return c.tearDown(ctx, c.remove) }

// tearDown ends the run, and calls release for its testbed. After release has succeeded, tearDown
// does nothing.
func (c *dockerCluster) tearDown(ctx context.Context, release func(context.Context) error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.down {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), downTimeout)
	defer cancel()
	if c.Set != nil {
		c.StopExits()
	}
	c.stopWatching()
	var errs []error
	for _, d := range c.drivers {
		errs = append(errs, d.Close())
	}
	errs = append(errs, c.removeDriverPods(ctx))
	errs = append(errs, c.eachNodeLocked(func(n *node) error { return n.disconnect(ctx) }))
	c.exitWatchers.Wait()
	err := release(ctx)
	c.down = err == nil
	return errors.Join(append(errs, err)...)
}

// Driver implements [cluster.DriverHost].
func (c *dockerCluster) Driver(ctx context.Context) (io.ReadWriteCloser, error) {
	return c.addDriver(ctx, c.startDriver)
}

// addDriver calls start with the number of the new driver, counted from 0.
func (c *dockerCluster) addDriver(
	ctx context.Context, start func(context.Context, int) (*driver, error),
) (io.ReadWriteCloser, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.down {
		return nil, errors.New("start the client driver: the cluster is down")
	}
	if len(c.drivers) == pod.MaxDrivers {
		return nil, fmt.Errorf("start the client driver: %d drivers are already running", pod.MaxDrivers)
	}
	d, err := start(ctx, len(c.drivers))
	if err != nil {
		return nil, fmt.Errorf("start the client driver: %w", err)
	}
	c.drivers = append(c.drivers, d)
	return d, nil
}
