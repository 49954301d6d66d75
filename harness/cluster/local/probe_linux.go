package local

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// Probe starts an agent without a node and returns which capabilities are available. It leaves
// nothing behind.
func (r *Runtime) Probe(ctx context.Context) (all []wire.Ability, err error) {
	executable, err := os.Executable()
	if err != nil {
		return nil, err
	}
	run := fmt.Sprintf("probe-%d", os.Getpid())
	c, err := newCluster(r.cfg, cluster.Spec{Run: run, Image: executable, Spares: 1})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, c.Down(context.WithoutCancel(ctx))) }()
	if err := c.up(ctx); err != nil {
		return nil, err
	}
	n := c.nodes[0]
	found, err := n.Agent.Probe(ctx)
	if err != nil {
		return nil, n.Explain(err)
	}
	return append(found, n.group.capabilities()...), nil
}

// capabilities returns the capabilities that depend on the control group.
func (g controlGroup) capabilities() []wire.Ability {
	freeze := wire.Ability{Name: wire.FreezeProcesses, Needs: "the cgroup freezer"}
	if g.Freezer == "" && g.Unified == "" {
		freeze.Missing = g.Missing
	}
	limit := wire.Ability{Name: wire.LimitNodes,
		Needs: "control groups for CPU time and memory"}
	hasV1Limits, hasV2Limits := g.CPU != "" && g.Memory != "", g.HasCPU && g.HasMemory
	if !hasV1Limits && !hasV2Limits {
		limit.Missing = "raftcheck has no permission to create control groups here"
		if g.Missing != "" {
			limit.Missing = g.Missing
		}
	} else if g.CPU != "" { // a kernel may have the control group but not the limit
		if _, err := os.Stat(filepath.Join(g.CPU, "cpu.cfs_quota_us")); err != nil {
			limit.Missing = err.Error()
		}
	}
	return []wire.Ability{freeze, limit}
}
