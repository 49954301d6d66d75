package agent

import (
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

func TestCPUAccountCountsEachProcessOnce(t *testing.T) {
	const unusedPID = 1 << 23 // above the kernel's limit
	p := func(id, parent int, own, reaped time.Duration) procfs.Stat {
		return procfs.Stat{
			Process: wire.Process{PID: unusedPID + id}, Parent: parent, CPU: own, Reaped: reaped}
	}
	a := cpuAccount{roots: map[procfs.Key]time.Duration{}}
	for _, step := range []struct {
		name string
		all  []procfs.Stat
		want time.Duration
	}{
		{"a root has a child", []procfs.Stat{p(0, 0, 10, 0), p(1, unusedPID, 5, 0)}, 15},
		{"it has reaped that child and an unseen one", []procfs.Stat{p(0, 0, 10, 8)}, 18},
		{"it has ended", nil, 18},
		{"the node has restarted", []procfs.Stat{p(2, 0, 3, 0)}, 21},
	} {
		if got := a.sum(step.all); got != step.want {
			t.Errorf("%s: got %d, want %d", step.name, got, step.want)
		}
	}
}
