package simulated_test

import (
	"runtime"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/docker"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/clustertest"
	"github.com/raftcheck/raftcheck/harness/cluster/simulated"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/simulation/simtest"
)

func TestMain(m *testing.M) { simtest.Main(m) }

// TestRuntime runs the suite of all runtimes inside a simulation.
func TestRuntime(t *testing.T) {
	if simtest.IsInside() {
		clustertest.Run(t, clustertest.Config{Image: "testnode", Next: "nextnode",
			New: func(*testing.T) cluster.Runtime { return simulated.Runtime{} }})
		return
	}
	cfg := simtest.Config(t, 1)
	// A simulation holds one cluster at a time. The nodes of the other two tests spin, which ends it.
	cfg.Main.Argv = append(cfg.Main.Argv, "-test.skip=TestRuntime/^(SideBySide|Limits|Usage)$")
	if !testenv.Long() {
		cfg.Main.Argv = append(cfg.Main.Argv, "-test.short")
	}
	checkout, err := docker.FindCheckout(".")
	if err != nil {
		t.Fatal(err)
	}
	build := docker.GoBuild{Checkout: checkout, Package: "./e2e/testnode"}
	if err := build.Run(t.Context(), runtime.GOARCH, func(binary string) error {
		cfg.Programs = map[string]string{"testnode": binary, "nextnode": binary}
		output, _, err := simtest.Run(cfg)
		t.Log(strings.ReplaceAll(output, "--- ", "")) // or else tools take them for results of this test
		return err
	}); err != nil {
		t.Fatal(err)
	}
}
