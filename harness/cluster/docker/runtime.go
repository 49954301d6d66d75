package docker

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/testcontainers/testcontainers-go"
	tclog "github.com/testcontainers/testcontainers-go/log"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
)

// Config configures the containers beside the nodes.
type Config struct {
	// ToolImage is the image with the agent and the client driver; see [Engine.BuildImage].
	ToolImage string
	// ToolBinary is the path of the program in ToolImage on this machine. If it is set, the streams
	// of nodes and of the client driver bypass the engine, except in clusters that are kept. Set it
	// only if [Engine.CanShare] accepts it.
	ToolBinary string
	// DriverImage is the image with the client driver and everything it needs; empty means ToolImage.
	DriverImage string
	// AgentArgs and DriverArgs are the arguments of the entry point; nil means "agent" and "driver".
	AgentArgs, DriverArgs []string
	// GuardianArgs and Guardian configure the reaper, which removes a run whose harness has died.
	// GuardianArgs are the arguments of the tool image's entry point in the reaper's container; nil
	// means "guardian". Guardian is the command for a reaper on this machine, which is used if the
	// engine does not support such a container. Both get the run as last argument, and must call
	// [Watch]. If Guardian is empty, there is no reaper at all.
	GuardianArgs, Guardian []string
	// Pool keeps the containers of a cluster for later clusters; nil gives each cluster new
	// containers. The engine of the Runtime must come from [Pool.Connect].
	Pool *Pool
	// Log receives what the runtime does; nil discards it.
	Log *slog.Logger
}

// Runtime runs clusters in containers. It may be used concurrently.
type Runtime struct {
	engine *Engine
	cfg    Config

	mu       sync.Mutex // guards provider
	provider *testcontainers.DockerProvider
}

var _ cluster.Runtime = (*Runtime)(nil)

// New returns a Runtime for an engine. The caller must close the engine.
func New(e *Engine, cfg Config) *Runtime {
	if cfg.AgentArgs == nil {
		cfg.AgentArgs = []string{"agent"}
	}
	if cfg.DriverArgs == nil {
		cfg.DriverArgs = []string{"driver"}
	}
	if cfg.GuardianArgs == nil {
		cfg.GuardianArgs = []string{"guardian"}
	}
	if cfg.DriverImage == "" {
		cfg.DriverImage = cfg.ToolImage
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	return &Runtime{engine: e, cfg: cfg}
}

// Name implements [cluster.Runtime].
func (r *Runtime) Name() string { return "docker" }

// Check implements [cluster.Runtime]. It checks that the engine responds and has the tool image.
func (r *Runtime) Check(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if _, err := r.engine.cli.Ping(ctx); err != nil {
		return &Error{Problem: "the Docker engine has stopped responding", Err: err,
			Advice: "see whether it still runs: docker version"}
	}
	if _, err := r.engine.cli.ImageInspect(ctx, r.cfg.ToolImage); err != nil {
		return fmt.Errorf("tool image %s: %w", r.cfg.ToolImage, err)
	}
	return nil
}

// Up implements [cluster.Runtime].
func (r *Runtime) Up(ctx context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	if err := pod.Validate(spec); err != nil {
		return nil, err
	}
	var err error
	if spec.Image, err = r.engine.HaveImage(ctx, spec.Image); err != nil {
		return nil, err
	}
	if spec.Next != "" {
		if spec.Next, err = r.engine.HaveImage(ctx, spec.Next); err != nil {
			return nil, err
		}
	}
	begin := time.Now()
	c, err := r.upInPool(ctx, spec)
	if errors.Is(err, errNoPool) {
		c, err = r.upDedicated(ctx, spec)
	}
	if err != nil {
		return nil, fmt.Errorf("bring up run %s: %w", spec.Run, err)
	}
	r.cfg.Log.Debug("cluster is up", "nodes", spec.Nodes, "took", time.Since(begin))
	return c, nil
}

// upDedicated starts a cluster in containers that serve no other cluster.
func (r *Runtime) upDedicated(ctx context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	tb, err := r.newTestbed(spec.Run, spec.Keep, pod.IsClosed(spec))
	if err != nil {
		return nil, err
	}
	c := newCluster(r, tb, spec)
	if err := c.up(ctx); err != nil {
		tb.keep = false // an incomplete cluster is useless
		return nil, errors.Join(c.Refused(ctx).Explain(err), c.Down(ctx))
	}
	return c, nil
}

// testcontainers returns the provider that creates containers. It creates the provider on first
// use, after it has prepared the settings of testcontainers.
func (r *Runtime) testcontainers() (*testcontainers.DockerProvider, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.provider != nil {
		return r.provider, nil
	}
	if err := r.engine.prepareTestcontainers(); err != nil {
		return nil, err
	}
	var p *testcontainers.DockerProvider
	err := r.engine.asDockerHost(func() (err error) {
		// testcontainers describes the engine to its global logger, which writes to standard error.
		defer tclog.SetDefault(tclog.Default())
		tclog.SetDefault(discardLogger{})
		p, err = testcontainers.NewDockerProvider(testcontainers.WithLogger(discardLogger{}),
			testcontainers.WithDefaultBridgeNetwork("bridge"))
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("set up testcontainers: %w", err)
	}
	// Replace the client that testcontainers made, so that it always uses this engine.
	p.SetClient(sharedClient{r.engine.moby, p.Config().Config.HubImageNamePrefix})
	r.provider = p
	return p, nil
}

// discardLogger discards the log of testcontainers.
type discardLogger struct{}

var _ tclog.Logger = discardLogger{}

// Printf implements [tclog.Logger].
func (discardLogger) Printf(string, ...any) {}
