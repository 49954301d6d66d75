package clustertest

import (
	"fmt"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// testLimits limits the CPU and then the memory of n1, and compares n1 with n2, which has no
// limits. Both nodes run a busy loop.
func testLimits(t *testing.T, cfg Config) {
	needPrograms(t, cfg)
	c, spec := startClusterWith(t, cfg, 2, func(spec *cluster.Spec) {
		spec.System = System{Args: []string{"-spin"}}
	})
	h := needCapability[cluster.ManagedHost](t, cfg, c)
	const cpu = 0.05
	// cpuShare measures for a second which fraction of a CPU a node uses.
	cpuShare := func(id sut.NodeID) (share float64) {
		t.Helper()
		before := lastLook(t, spec, id)
		var now Look
		eventually(t, "a second goes by", func() error {
			if now = lastLook(t, spec, id); now.Mono < before.Mono+time.Second {
				return fmt.Errorf("%v of it", now.Mono-before.Mono)
			}
			return nil
		})
		return float64(now.CPU-before.CPU) / float64(now.Mono-before.Mono)
	}
	checkUnthrottled := func() error {
		// On a busy machine every node gets little CPU time.
		if n1Share, n2Share := cpuShare("n1"), cpuShare("n2"); n1Share < min(2*cpu, n2Share/2) {
			return fmt.Errorf("it computes %.3f of the time, and n2 %.3f", n1Share, n2Share)
		}
		return nil
	}
	eventually(t, "it computes", checkUnthrottled)
	mustOrSkip(t, h.Limit(t.Context(), cluster.Limits{CPU: cpu}))
	// Discard one measurement, which may begin with a log line from before the limit.
	cpuShare("n1")
	// The margin is wide, since the kernel's quota periods are not aligned with the measurement.
	if share := cpuShare("n1"); share > 1.9*cpu {
		t.Errorf("limited to %v of a processor it computes %.3f of the time", cpu, share)
	}
	must(t, h.Limit(t.Context(), cluster.Limits{}))
	eventually(t, "it computes again", checkUnthrottled)

	must(t, h.Limit(t.Context(), cluster.Limits{Memory: 1 << 30}))
	must(t, h.Limit(t.Context(), cluster.Limits{})) // while the process runs
	must(t, h.Limit(t.Context(), cluster.Limits{Memory: 64 << 20}))
	if got := sendCommand(t, c, c.Nodes()[1], "use 200"); got != "used" { // n2 has no limit
		t.Errorf("n2 uses 200 MiB: got %q", got)
	}
	if got := sendCommand(t, c, c.Nodes()[0], "use 200"); got == "used" {
		t.Error("n1 used 200 MiB with a limit of 64 MiB")
	}
	if x := nextExit(t, c, "out of memory"); x.Node != "n1" || x.Asked || !x.OOM {
		t.Errorf("out of memory: got %+v, want the exit of n1 with OOM", x)
	}
	must(t, h.Limit(t.Context(), cluster.Limits{}))
	must(t, c.Host("n1").Start(t.Context()))
	awaitBoot(t, spec, "n1", 2)
	if got := sendCommand(t, c, c.Nodes()[0], "use 200"); got != "used" {
		t.Errorf("n1 uses 200 MiB again: got %q", got)
	}
	// A node may become a spare before its limit is removed.
	must(t, h.Limit(t.Context(), cluster.Limits{Memory: 512 << 20}))
	must(t, h.Wipe(t.Context()))
	must(t, h.Limit(t.Context(), cluster.Limits{}))
	must(t, h.Join(t.Context(), spec.System.Command(c.Nodes()[0], c.Nodes())))
	awaitBoot(t, spec, "n1", 1)
	eventually(t, "it uses 600 MiB as a new member", func() error {
		if got := sendCommand(t, c, c.Nodes()[0], "use 600"); got != "used" {
			return fmt.Errorf("got %q", got)
		}
		return nil
	})
	if err := h.Limit(t.Context(), cluster.Limits{CPU: -1}); err == nil {
		t.Error("a negative limit: got no error")
	}
}
