package local

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/sut"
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
	s, err := startSupervisor(ctx, append(r.cfg.Fabric, "check"), helperEnvironment("check"))
	if err != nil {
		return &Error{Problem: "cannot create the namespaces for a cluster", Err: err,
			Advice: namespaceAdvice()}
	}
	s.kill()
	return nil
}

// namespaceAdvice returns a hint for a user who cannot create namespaces. It names the sysctl that
// forbids them, if it finds one.
func namespaceAdvice() string {
	if os.Geteuid() == 0 {
		return "this may be a container without the required privileges; add the options from " +
			"docs/reference/RUNTIMES.md, use Docker, or run raftcheck outside a container"
	}
	for _, s := range []struct{ path, forbids, allows string }{
		{"kernel/apparmor_restrict_unprivileged_userns", "1", "0"},
		{"kernel/unprivileged_userns_clone", "0", "1"},
		{"user/max_user_namespaces", "0", "10000"},
	} {
		value, err := os.ReadFile("/proc/sys/" + s.path)
		if err == nil && strings.TrimSpace(string(value)) == s.forbids {
			return "run it as root, or allow user namespaces: sysctl " +
				strings.ReplaceAll(s.path, "/", ".") + "=" + s.allows
		}
	}
	return "run it as root; unprivileged user namespaces seem to be disabled here"
}

// Up implements [cluster.Runtime]. spec.Image is the path of a program for this machine.
func (r *Runtime) Up(ctx context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	if err := pod.Validate(spec); err != nil {
		return nil, err
	}
	if spec.Keep {
		return nil, &Error{Problem: "a local cluster cannot be kept: it stops when raftcheck exits",
			Advice: "leave out --keep, or use --runtime docker"}
	}
	example := sut.Node{ID: "n1", Addr: pod.Address(subnet(), pod.FirstNode)}
	cmd := spec.System.Command(example, []sut.Node{example})
	if cmd.User != "" || cmd.Unconfined || len(cmd.Writable) > 0 {
		return nil, &Error{Problem: "the system uses node settings that work only in containers",
			Advice: "use --runtime docker, or remove node.user, node.writable and node.unconfined"}
	}
	if !pod.IsClosed(spec) {
		return nil, &Error{Problem: "nodes in namespaces cannot reach other hosts",
			Advice: `use --runtime docker, or remove "network: open"`}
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

// environment returns the environment of all processes of a run. It includes the run's ID, so that
// users can see which run a process belongs to.
func environment(run string) []string {
	return []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/",
		"RAFTCHECK_RUN=" + run}
}

// helperEnvironment returns the environment of the supervisor and the agents.
func helperEnvironment(run string) []string { return append(environment(run), skipProcessScan) }

// skipProcessScan is an environment variable that makes raftcheck start faster. Without it, a
// dependency of the Docker client reads all processes in /proc at every start, which takes a third
// of the startup time.
const skipProcessScan = "HOST_PROC=/nowhere"
