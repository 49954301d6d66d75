//go:build amd64 || arm64

package clock

import (
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// BenchmarkFirstSkew skews the clocks of new processes, and reports how long each process was
// stopped.
func BenchmarkFirstSkew(b *testing.B) {
	var held time.Duration
	for b.Loop() {
		b.StopTimer()
		cmd := exec.Command("/proc/self/exe", "leaf")
		if err := cmd.Start(); err != nil {
			b.Fatal(err)
		}
		until(b, "its threads", func() (bool, error) {
			all, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", cmd.Process.Pid))
			return len(all) > 3, err
		})
		c := &clocks{processes: &procfs.Table{Self: os.Getpid()}}
		pr := wire.Process{PID: cmd.Process.Pid}
		b.StartTimer()
		seen, err := c.applyTo(b.Context(), pr, wire.SkewArgs{Realtime: &wire.Skew{Offset: time.Hour}})
		b.StopTimer()
		if err != nil {
			b.Fatal(err)
		}
		held += seen.Held
		_ = cmd.Process.Kill() // fails only if it has exited
		_ = cmd.Wait()         // it was killed
		b.StartTimer()
	}
	b.ReportMetric(float64(held.Microseconds())/float64(b.N), "held-µs/op")
}
