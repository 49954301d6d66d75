package local

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
)

// Runtime runs clusters in namespaces. It may be used concurrently.
type Runtime struct{ cfg Config }

var _ cluster.Runtime = (*Runtime)(nil)

// New returns a Runtime.
func New(cfg Config) *Runtime {
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	return &Runtime{cfg: cfg}
}

// Name implements [cluster.Runtime].
func (r *Runtime) Name() string { return "local" }

// Check implements [cluster.Runtime]. It creates namespaces and a network like those of a run, and
// removes them before it returns.
func (r *Runtime) Check(ctx context.Context) error {
	s, err := startSupervisor(ctx, append(r.cfg.Fabric, "check"), sandbox.HelperEnvironment("check"))
	if err != nil {
		return &Error{Problem: "cannot create the namespaces for a cluster", Err: err,
			Advice: sandbox.Advice()}
	}
	s.kill()
	return nil
}

// Up implements [cluster.Runtime]. spec.Image is the path of a program for this machine.
func (r *Runtime) Up(ctx context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	if err := CheckSpec(spec); err != nil {
		return nil, err
	}
	begin := time.Now()
	c, err := newCluster(r.cfg, spec)
	if err != nil {
		return nil, fmt.Errorf("bring up run %s: %w", spec.Run, err)
	}
	if err := c.up(ctx); err != nil {
		err = c.Refused(ctx).Explain(fmt.Errorf("bring up run %s: %w", spec.Run, err))
		return nil, errors.Join(err, c.Down(ctx))
	}
	r.cfg.Log.Debug("cluster is up", "nodes", spec.Nodes, "took", time.Since(begin))
	return c, nil
}
