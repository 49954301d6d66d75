package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/testcontainers/testcontainers-go"
	"golang.org/x/sync/errgroup"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/internal/wait"
)

// downTimeout bounds a teardown, whatever the context of the caller says.
const downTimeout = 60 * time.Second

// bootGrace is how long every process must have run before a cluster counts as up.
const bootGrace = 50 * time.Millisecond

// dockerCluster is a cluster of pods.
type dockerCluster struct {
	*pod.Set // nil before the network exists

	engine   *Engine
	provider *testcontainers.DockerProvider
	cfg      Config
	spec     cluster.Spec
	log      *slog.Logger

	guardians []*pod.Guardian
	guarded   bool // by a guardian on the engine

	libraries []string   // of the agents' program, which is also the gate
	shared    *sharedDir // nil if all streams pass through the engine

	network string
	subnet  netip.Prefix
	all     []*node

	named     map[string]*member        // the nodes and the other services, by name
	addresses map[netip.Addr]netip.Addr // the run's addresses, by the addresses of a Compose file
	filled    sync.Map                  // by volume, a func() error that copies its files once

	watch   context.Context // ends when exits of nodes are no longer reported
	unwatch context.CancelFunc
	waiting sync.WaitGroup // goroutines that wait for exits

	mu      sync.Mutex // guards the fields below
	drivers []*driver
	down    bool
}

var (
	_ cluster.Cluster    = (*dockerCluster)(nil)
	_ cluster.DriverHost = (*dockerCluster)(nil)
	_ cluster.Reserve    = (*dockerCluster)(nil)
)

func newCluster(r *Runtime, prov *testcontainers.DockerProvider, spec cluster.Spec) *dockerCluster {
	c := &dockerCluster{engine: r.engine, provider: prov, cfg: r.cfg, spec: spec,
		log: r.cfg.Log.With("run", spec.Run), network: runName(spec.Run)}
	c.watch, c.unwatch = context.WithCancel(context.Background())
	return c
}

// labels returns the labels for an object of the run.
func (c *dockerCluster) labels(node, role string) map[string]string {
	l := labels(c.spec.Run, node, role, c.spec.Keep)
	if c.guarded {
		l[LabelGuarded] = "true"
	}
	return l
}

// uninterruptible returns a context for calls that create something. An interruption does not
// cancel it: the engine would go on with the call, and what it creates would appear after
// everything was removed.
func uninterruptible(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), callTimeout)
}

// up creates the network and then all pods concurrently.
func (c *dockerCluster) up(ctx context.Context) error {
	if err := c.guard(ctx); err != nil {
		return err
	}
	making, cancel := uninterruptible(ctx)
	defer cancel()
	var err error
	c.subnet, err = c.engine.createNetwork(making, c.network, c.labels("", "network"))
	if err != nil {
		return err
	}
	if c.libraries, err = c.engine.librariesIn(making, c.cfg.ToolImage); err != nil {
		return err
	}
	if c.cfg.ToolBinary != "" && !c.spec.Keep { // nodes that are kept would outlive their pipes
		if c.shared, err = newSharedDir(c.cfg.ToolBinary, c.libraries); err != nil {
			return err
		}
	}
	c.Set = pod.NewSet(c.spec, c.subnet)
	nodes := map[*pod.Pod]*node{}
	for _, p := range c.All() {
		n := &node{Pod: p, c: c}
		p.Runner, nodes[p] = n, n
		c.all = append(c.all, n)
	}
	members := c.Pods(c.Nodes()...)
	if err := c.assignServices(); err != nil {
		return err
	}
	if err := c.prepareImages(ctx); err != nil {
		return err
	}
	g, starting := errgroup.WithContext(ctx)
	g.Go(func() error {
		return pod.Each(starting, c.All(), func(ctx context.Context, p *pod.Pod) error {
			return nodes[p].up(ctx, slices.Contains(members, p))
		})
	})
	for _, m := range c.named {
		if m.node == nil {
			g.Go(func() error {
				if err := c.startService(starting, m); err != nil {
					return fmt.Errorf("service %s: %w", m.Name, err)
				}
				return nil
			})
		}
	}
	if err := g.Wait(); err != nil {
		return err
	}
	// A program that cannot run, because a flag is missing say, needs a moment to exit. Reporting that
	// exit here, with the last output of the program, saves users the wait for a node that never
	// becomes ready.
	if wait.Sleep(ctx, bootGrace); ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return pod.Each(ctx, members, func(ctx context.Context, p *pod.Pod) error {
		return nodes[p].unlessRestarted(p.Hold(func() error { return nodes[p].mustRun(ctx) }))
	})
}

// Collect implements [cluster.Cluster]. Besides the logs it writes the state of each node's
// container to <id>.inspect.json, and the last output of each agent, if there is any.
func (c *dockerCluster) Collect(ctx context.Context, dir string) error {
	return errors.Join(c.saveServiceLogs(ctx, dir), c.each(func(n *node) error {
		if err := n.collect(ctx, dir); err != nil {
			return fmt.Errorf("collect from %s: %w", n.ID(), err)
		}
		return nil
	}))
}

// each calls do for all nodes concurrently, since the engine may take a second to find the end of a
// long log.
func (c *dockerCluster) each(do func(*node) error) error {
	errs := make([]error, len(c.all))
	var all sync.WaitGroup
	for i, n := range c.all {
		all.Go(func() { errs[i] = n.Hold(func() error { return do(n) }) })
	}
	all.Wait()
	return errors.Join(errs...)
}

// Down implements [cluster.Cluster]. With Keep it only disconnects: the pods keep running.
func (c *dockerCluster) Down(ctx context.Context) error {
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
	c.unwatch()
	var errs []error
	for _, d := range c.drivers {
		errs = append(errs, d.Close())
	}
	errs = append(errs, c.each(func(n *node) error { return n.disconnect(ctx) }))
	c.waiting.Wait()
	if c.shared != nil {
		c.shared.remove()
		c.shared = nil
	}
	if !c.spec.Keep {
		removed, err := c.engine.reap(ctx, c.spec.Run, func(l labelled) bool {
			return l.labels[LabelRole] == roleGuardian // removed last
		})
		if err != nil {
			return errors.Join(append(errs, err)...)
		}
		c.log.Debug("cluster is down", "removed", len(removed))
	}
	c.down = true
	for _, g := range c.guardians {
		errs = append(errs, g.Stop())
	}
	return errors.Join(errs...)
}

// Driver implements [cluster.DriverHost].
func (c *dockerCluster) Driver(ctx context.Context) (io.ReadWriteCloser, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.down {
		return nil, errors.New("start the client driver: the cluster is down")
	}
	if len(c.drivers) == pod.MaxDrivers {
		return nil, fmt.Errorf("start the client driver: there are %d already", pod.MaxDrivers)
	}
	d, err := c.startDriver(ctx, len(c.drivers))
	if err != nil {
		return nil, fmt.Errorf("start the client driver: %w", err)
	}
	c.drivers = append(c.drivers, d)
	return d, nil
}
