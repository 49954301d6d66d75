package clustertest

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// testUsage checks the resource usage that is reported for a node: while the node uses CPU, memory
// and disk, while it is stopped, after it is killed, and after a restart.
func testUsage(t *testing.T, cfg Config) {
	c, spec := startClusterWith(t, cfg, 2, func(spec *cluster.Spec) {
		spec.System = System{Args: []string{"-spin"}}
	})
	h := needCapability[cluster.Pod](t, cfg, c)
	readUsage := func() wire.UsageResult {
		t.Helper()
		u, err := h.Usage(t.Context())
		mustOrSkip(t, err)
		return u
	}
	lastLook(t, spec, "n1") // wait until it runs
	first := readUsage()
	const size = 100 // MiB
	if got := sendCommand(t, c, c.Nodes()[0], fmt.Sprint("use ", size)); got != "used" {
		t.Fatalf("use memory: got %q", got)
	}
	write := "sync file " + strings.Repeat("x", 10_000)
	if got := sendCommand(t, c, c.Nodes()[0], write); got != "written" {
		t.Fatalf("write: got %q", got)
	}
	var now wire.UsageResult
	eventually(t, "the usage grows", func() error {
		now = readUsage()
		cpuGrew := now.CPU >= first.CPU+100*time.Millisecond
		trafficGrew := now.Received > first.Received && now.Sent > first.Sent
		diskLags := first.Descriptors != nil && (now.Disk == nil || *now.Disk < 10_000)
		if now.Memory < size<<20 || !cpuGrew || !trafficGrew || diskLags ||
			first.Written != nil && *now.Written < *first.Written+10_000 {
			return fmt.Errorf("from %+v to %+v", first, now)
		}
		return nil
	})
	must(t, h.Signal(t.Context(), cluster.Stop))
	stopped := readUsage()
	const tick = 10 * time.Millisecond // the unit in which the kernel reports CPU time
	until := lastLook(t, spec, "n2").CPU + 10*tick
	eventually(t, "n2 computes", func() error {
		if used := lastLook(t, spec, "n2").CPU; used < until {
			return fmt.Errorf("it has used %v of %v", used, until)
		}
		return nil
	})
	// A thread needs a moment to stop, which can complete a tick of its user and of its system time.
	if again := readUsage(); again.CPU > stopped.CPU+2*tick {
		t.Errorf("the CPU time of a stopped node grew from %v to %v", stopped.CPU, again.CPU)
	}
	must(t, h.Signal(t.Context(), cluster.Kill))
	if gone := readUsage(); gone.Memory != 0 || gone.CPU < stopped.CPU {
		t.Errorf("after the kill the usage is %+v, before it was %+v", gone, stopped)
	}
	must(t, h.Start(t.Context()))
	lastLook(t, spec, "n1")
	eventually(t, "the usage grows after a restart", func() error {
		if now = readUsage(); now.CPU <= stopped.CPU || now.Memory == 0 {
			return errors.New("the usage did not grow")
		}
		return nil
	})
}
