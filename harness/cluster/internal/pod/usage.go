package pod

import (
	"context"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// SetDirs says where the node keeps its files, so that [Pod.Usage] can measure them.
func (p *Pod) SetDirs(dirs wire.UsageArgs) { p.dirs.Store(&dirs) }

// Usage implements [cluster.Pod].
func (p *Pod) Usage(ctx context.Context) (u wire.UsageResult, err error) {
	if err := p.Agent.Call(ctx, wire.OpUsage, p.dirs.Load(), &u); err != nil {
		return u, fmt.Errorf("measure %s: %w", p.ID(), p.Explain(err))
	}
	return u, nil
}
