package clustertest

import (
	"fmt"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// testLimits runs nodes that compute continuously, and that use more memory than the limit of n1.
func testLimits(t *testing.T, cfg Config) {
	needPrograms(t, cfg)
	c, spec := upWith(t, cfg, 2, func(spec *cluster.Spec) {
		spec.System = System{Args: []string{"-spin"}}
	})
	h := ability[cluster.Limiter](t, cfg, c)
	const cpu = 0.05
	busy := func(id sut.NodeID) (share float64) { // the part of a second in which the node computes
		t.Helper()
		before := last(t, spec, id)
		var now Look
		eventually(t, "a second goes by", func() error {
			if now = last(t, spec, id); now.Mono < before.Mono+time.Second {
				return fmt.Errorf("%v of it", now.Mono-before.Mono)
			}
			return nil
		})
		return float64(now.CPU-before.CPU) / float64(now.Mono-before.Mono)
	}
	isBusy := func() error {
		// On a busy machine every node gets little CPU time.
		if one, other := busy("n1"), busy("n2"); one < min(2*cpu, other/2) {
			return fmt.Errorf("it computes %.3f of the time, and n2 %.3f", one, other)
		}
		return nil
	}
	eventually(t, "it computes", isBusy)
	can(t, h.Limit(t.Context(), cluster.Limits{CPU: cpu}))
	busy("n1")                                // its last line may be from before the limit
	if share := busy("n1"); share > 1.9*cpu { // a period may begin before the second and end after it
		t.Errorf("limited to %v of a processor it computes %.3f of the time", cpu, share)
	}
	must(t, h.Limit(t.Context(), cluster.Limits{}))
	eventually(t, "it computes again", isBusy)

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
	booted(t, spec, "n1", 2)
	if got := sendCommand(t, c, c.Nodes()[0], "use 200"); got != "used" {
		t.Errorf("n1 uses 200 MiB again: got %q", got)
	}
	if err := h.Limit(t.Context(), cluster.Limits{CPU: -1}); err == nil {
		t.Error("a negative limit: got no error")
	}
}
