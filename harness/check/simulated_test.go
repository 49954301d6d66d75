package check

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
)

// simulated and first are for longer searches: go test ./harness/check -run Simulated -simulated
// 5000.
var (
	simulated = flag.Int("simulated", testenv.SampleSize(4, 60),
		"how many clusters the simulator runs")
	first = flag.Int("first", 1, "the first seed")
)

// TestSimulatedClustersAreValid checks the traces of clusters in the node's simulator, which
// injects faults that are rare on a real machine. The simulator has verified that these clusters
// are correct.
func TestSimulatedClustersAreValid(t *testing.T) {
	dir := t.TempDir()
	sim := filepath.Join(dir, "sim")
	build := exec.Command("go", "build", "-ldflags=-w", "-o", sim, "../../node/sim")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the simulator: %v\n%s", err, out)
	}
	var checked atomic.Int64
	t.Run("seed", func(t *testing.T) {
		for seed := range *simulated {
			name := strconv.Itoa(*first + seed)
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				out, err := exec.Command(sim, "-from", name, "-seeds", "1", "-traces", dir).CombinedOutput()
				if err != nil {
					t.Fatalf("%v\n%s", err, out)
				}
				run := filepath.Join(dir, name)
				logs, err := filepath.Glob(filepath.Join(run, "nodes", "*.log"))
				if err != nil || len(logs) == 0 {
					t.Fatalf("%d traces, %v", len(logs), err)
				}
				in := &Input{History: &history.History{}, Dir: os.DirFS(run)}
				for _, path := range logs {
					in.Promises.Nodes = append(in.Promises.Nodes, strings.TrimSuffix(filepath.Base(path), ".log"))
				}
				for _, c := range Traces() {
					switch r := c.Check(t.Context(), in); r.Validity {
					case Invalid:
						t.Errorf("%s: %s: %s", c.Name(), r.Findings[0].Class, r.Reason)
					case Valid:
						checked.Add(1)
					}
				}
				if err := os.RemoveAll(run); err != nil {
					t.Fatal(err)
				}
			})
		}
	})
	if n := int(checked.Load()); n < *simulated*8 {
		t.Errorf("%d promises were judged in %d clusters, want most", n, *simulated)
	}
}
