package agent

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/footprint"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/baseline"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/network"
)

// scanTimeout bounds the search for written files.
const scanTimeout = 15 * time.Second

// footprint returns the node's ports, and the files that it has written since the run began.
func (m *meter) footprint(ctx context.Context, args footprint.Args) (any, error) {
	living, err := m.disks.processes.Living()
	if err != nil {
		return nil, fmt.Errorf("list the node's processes: %w", err)
	}
	if len(living) == 0 {
		return footprint.Footprint{Unseen: "the node is not running"}, nil
	}
	var f footprint.Footprint
	if f.Listens, f.Remotes, err = network.Sockets(); err != nil {
		return nil, err
	}
	var readOnly []string
	if args.Elsewhere {
		if readOnly, err = baseline.ReadOnlyMounts(living[0].PID); err != nil {
			return nil, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, scanTimeout)
	defer cancel()
	root := os.DirFS(fmt.Sprintf("/proc/%d/root", living[0].PID))
	footprint.ScanExcept(ctx, &f, root, m.began, args, readOnly)
	return f, nil
}
