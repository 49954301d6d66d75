package agent

import (
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/nemesis/agent/internal/proc"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

func TestCPUAccountCountsEachProcessOnce(t *testing.T) {
	const unusedPID = 1 << 23 // above the kernel's limit
	p := func(id, parent int, own, reaped time.Duration) proc.Stat {
		return proc.Stat{
			Process: wire.Process{PID: unusedPID + id}, Parent: parent, CPU: own, Reaped: reaped}
	}
	a := cpuAccount{roots: map[proc.Key]time.Duration{}}
	for _, step := range []struct {
		name string
		all  []proc.Stat
		want time.Duration
	}{
		{"a root has a child", []proc.Stat{p(0, 0, 10, 0), p(1, unusedPID, 5, 0)}, 15},
		{"it has reaped that child and an unseen one", []proc.Stat{p(0, 0, 10, 8)}, 18},
		{"it has ended", nil, 18},
		{"the node has restarted", []proc.Stat{p(2, 0, 3, 0)}, 21},
	} {
		if got := a.sum(step.all); got != step.want {
			t.Errorf("%s: got %d, want %d", step.name, got, step.want)
		}
	}
}
