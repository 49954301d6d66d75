package local

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
)

// localCluster is a cluster whose pods are started by one supervisor, process 1 of the run. A pod
// is the set of namespaces that a node shares with its fault agent.
type localCluster struct {
	*pod.Set

	cfg  Config
	spec cluster.Spec
	log  *slog.Logger

	runDir     *runDir           // holds the data of the nodes
	reaper     *pod.Reaper       // cleans up if raftcheck dies; nil if none is configured
	supervisor *supervisorClient // nil until the supervisor has started
	nodes      []*node           // including spares

	mu      sync.Mutex // guards the fields below
	drivers []*streams
	down    bool
}

var (
	_ cluster.Cluster    = (*localCluster)(nil)
	_ cluster.DriverHost = (*localCluster)(nil)
	_ cluster.Managed    = (*localCluster)(nil)
)

// newCluster creates the directories and control groups of a run. It starts no process.
func newCluster(cfg Config, spec cluster.Spec) (*localCluster, error) {
	var err error
	for _, program := range []*string{&spec.Image, &spec.Next} {
		if *program, err = findProgram(*program); err != nil {
			return nil, err
		}
	}
	spec.Images = maps.Clone(spec.Images)
	for id, program := range spec.Images {
		if spec.Images[id], err = findProgram(program); err != nil {
			return nil, err
		}
	}
	c := &localCluster{cfg: cfg, spec: spec, log: cfg.Log.With("run", spec.Run),
		Set: pod.NewSet(spec, sandbox.Subnet())}
	if c.runDir, err = makeRunDir(cfg.Dir, spec.Run); err != nil {
		return nil, err
	}
	for _, p := range c.All() {
		n := &node{Pod: p, c: c, dir: filepath.Join(c.runDir.dir, string(p.ID()))}
		p.Runner, p.CanStartStopped = n, true
		c.nodes = append(c.nodes, n)
	}
	if err := c.prepare(); err != nil {
		return nil, errors.Join(err, c.runDir.remove())
	}
	return c, nil
}

// findProgram returns the absolute path of a node's program, or "" if path is empty.
func findProgram(path string) (string, error) {
	if path == "" {
		return "", nil
	}
	program, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}
	info, err := os.Stat(program)
	if err == nil && (info.IsDir() || info.Mode()&0o111 == 0) {
		err = fmt.Errorf("%s is not a program", program)
	}
	if err != nil {
		return "", &Error{Problem: "the node's program", Err: err,
			Advice: "without Docker, --image takes the path of a program"}
	}
	return program, nil
}

// prepare creates the directories and control groups of the pods.
func (c *localCluster) prepare() error {
	var groups []controlGroup
	for _, n := range c.nodes {
		if err := errors.Join(os.MkdirAll(n.root(), 0o755), n.disk().Wipe()); err != nil {
			return err
		}
		n.group = makeGroup(c.spec.Run, string(n.ID()))
		groups = append(groups, n.group)
	}
	return c.runDir.saveGroups(groups)
}

// up starts the supervisor and then all pods concurrently.
func (c *localCluster) up(ctx context.Context) error {
	var err error
	if len(c.cfg.Guardian) > 0 {
		c.reaper, err = pod.StartReaper(reaperCommand(c.cfg.Guardian, c.spec.Run))
		if err != nil {
			return err
		}
	}
	c.supervisor, err = startSupervisor(ctx, append(slices.Clone(c.cfg.Fabric), c.spec.Run),
		sandbox.HelperEnvironment(c.spec.Run))
	if err != nil {
		return &Error{Problem: "make namespaces", Err: err, Advice: sandbox.Advice()}
	}
	// Start the nodes only after the network of every pod is ready.
	if err := pod.Each(ctx, c.All(), func(ctx context.Context, p *pod.Pod) error {
		return p.Runner.(*node).startAgent(ctx)
	}); err != nil {
		return err
	}
	return pod.Each(ctx, c.Pods(c.Nodes()...), func(ctx context.Context, p *pod.Pod) error {
		return p.Boot(ctx)
	})
}

// Collect implements [cluster.Cluster]. Besides the logs it writes the last output of each agent,
// if there is any.
func (c *localCluster) Collect(_ context.Context, dir string) error {
	var errs []error
	for _, n := range c.nodes {
		if n.Log != nil {
			n.LogAssertions()
			n.pipes.Drain()
		}
		errs = append(errs, n.SaveAgentLog(dir))
	}
	return errors.Join(errs...)
}

// downTimeout bounds a teardown, whatever the context of the caller says.
const downTimeout = 60 * time.Second

// Down implements [cluster.Cluster].
func (c *localCluster) Down(context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.down {
		return nil
	}
	c.StopExits()
	done := make(chan error, 1)
	go func() { done <- c.tearDown() }()
	select {
	case err := <-done:
		c.down = err == nil
		return err
	case <-time.After(downTimeout):
		return fmt.Errorf("stop run %s: its cluster still exists after %v", c.spec.Run, downTimeout)
	}
}

// tearDown kills the supervisor, which also ends all processes, mounts and networks of the run. It
// then removes the run's directory and control groups.
func (c *localCluster) tearDown() error {
	var errs []error
	for _, s := range c.drivers {
		errs = append(errs, s.Close())
	}
	for _, n := range c.nodes {
		// Thaw the node, since frozen processes cannot be killed.
		errs = append(errs, n.group.freeze(context.Background(), false))
		if n.agentStreams != nil {
			errs = append(errs, n.agentStreams.Close())
		}
	}
	if c.supervisor != nil {
		c.supervisor.kill()
	}
	for _, n := range c.nodes {
		if n.Log != nil {
			n.pipes.Close()
			errs = append(errs, n.Log.Close())
		}
	}
	errs = append(errs, c.runDir.remove())
	if c.reaper != nil {
		errs = append(errs, c.reaper.Stop())
	}
	return errors.Join(errs...)
}

// Driver implements [cluster.DriverHost].
func (c *localCluster) Driver(ctx context.Context) (io.ReadWriteCloser, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.down {
		return nil, errors.New("start the client driver: the cluster is down")
	}
	i := len(c.drivers)
	if i == pod.MaxDrivers {
		return nil, fmt.Errorf("start the client driver: %d drivers are already running", pod.MaxDrivers)
	}
	s, childEnds, err := newStreams()
	if err != nil {
		return nil, fmt.Errorf("start the client driver: %w", err)
	}
	defer closeAll(childEnds)
	err = c.supervisor.startProcess(ctx, request{Op: opDriver, Name: fmt.Sprintf("driver%d", i+1),
		Addr: hostAddr(pod.FirstDriver + i), Nodes: len(c.nodes),
		Process: sandbox.Process{Program: c.cfg.DriverProgram, Argv: c.cfg.Driver,
			Env: sandbox.Environment(c.spec.Run)},
	}, func(event) {}, childEnds...)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("start the client driver: %w", err), s.Close())
	}
	c.drivers = append(c.drivers, s)
	return s, nil
}
