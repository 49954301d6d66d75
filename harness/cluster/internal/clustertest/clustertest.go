// Package clustertest is the test suite that every cluster.Runtime must pass. It checks everything
// that the harness relies on when it injects faults, and verifies the effects of faults from the
// outside, in the output of the nodes.
//
// The nodes run testnode, a program that continuously pings its peers and prints which pings
// arrive. A runtime that does not run programs must pass only the tests that need none.
package clustertest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// waitTimeout is how long a test waits for a condition before it fails. It is long, so that tests
// do not fail because a machine is busy.
const waitTimeout = 2 * time.Minute

// Config describes the runtime under test.
type Config struct {
	// New returns the runtime; it is called once for each test.
	New func(t *testing.T) cluster.Runtime
	// Image is testnode, in the form that the runtime expects. Empty for a runtime that does not run
	// programs.
	Image string
	// Next is a copy of testnode named nextnode, to which nodes are upgraded. It is empty if Image
	// is empty.
	Next string
	// System is the system to start if Image is empty. Otherwise the suite starts testnodes.
	System sut.System
	// Quick skips the long tests, as -short does, and runs the remaining tests in parallel. They
	// still show that clusters start, break, heal and stop.
	Quick bool
	// Left lists the resources of a run that still exist, to detect leaks. It is nil if the runtime
	// cannot leak any.
	Left func(ctx context.Context, run string) ([]string, error)
}

// runsPrograms reports whether the nodes run testnode.
func (c Config) runsPrograms() bool { return c.Image != "" }

// Run runs the suite.
func Run(t *testing.T, cfg Config) {
	quick := []string{"Boot", "KillAndStart", "CutOneWay", "Exits", "Driver", "Down", "Upgrade"}
	for _, test := range []struct {
		name string
		run  func(*testing.T, Config)
	}{
		{"Boot", testBoot}, {"Pause", testPause}, {"KillAndStart", testKillAndStart},
		{"CutOneWay", testCutOneWay}, {"CutOutlivesKill", testCutOutlivesKill},
		{"Exits", testExits}, {"Launcher", testLauncher},
		{"LauncherPower", testLauncherPower}, {"Leftover", testLeftover},
		{"Logs", testLogs}, {"LongLog", testLongLog}, {"ChildCrash", testChildCrash},
		{"Driver", testDriver}, {"Down", testDown}, {"DiesAtBoot", testDiesAtBoot},
		{"Interrupted", testInterrupted},
		{"SideBySide", testSideBySide}, {"ClosedNetwork", testClosedNetwork},
		// Optional capabilities of hosts.
		{"CutData", testCutData}, {"CutClients", testCutClients}, {"Reset", testReset},
		{"Shape", testShape}, {"MessageFaults", testMessageFaults}, {"Freeze", testFreeze},
		{"Clocks", testClocks}, {"Actions", testActions},
		{"Limits", testLimits}, {"Usage", testUsage}, {"Join", testJoin}, {"Upgrade", testUpgrade},
		{"Power", testPower}, {"DiskErrors", testDiskErrors}, {"DamagedDisk", testDamagedDisk},
		{"ReplacedDisk", testReplacedDisk}, {"StalledDisk", testStalledDisk}, {"Move", testMove},
	} {
		if (cfg.Quick || testing.Short()) && !slices.Contains(quick, test.name) {
			continue
		}
		t.Run(test.name, func(t *testing.T) {
			if cfg.Quick {
				t.Parallel()
			}
			test.run(t, cfg)
		})
	}
}

// startCluster starts a cluster of n nodes, and takes it down at the end of the test.
func startCluster(t *testing.T, cfg Config, n int) (cluster.Cluster, cluster.Spec) {
	t.Helper()
	return startClusterWith(t, cfg, n, func(*cluster.Spec) {})
}

// startClusterWith is like [startCluster], but first lets change modify the spec.
func startClusterWith(t *testing.T, cfg Config, n int, change func(*cluster.Spec),
) (cluster.Cluster, cluster.Spec) {
	t.Helper()
	spec := NewSpec(t, cfg, n)
	change(&spec)
	c, err := cfg.New(t).Up(t.Context(), spec)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Down(context.Background()); err != nil {
			t.Errorf("take the cluster down: %v", err)
		}
		mustLeaveNothing(t, cfg, spec.Run)
	})
	return c, spec
}

// NewSpec returns the spec of a cluster of n testnodes, with a new run ID.
func NewSpec(t testing.TB, cfg Config, n int) cluster.Spec {
	spec := cluster.Spec{
		Run:    fmt.Sprintf("test-%s-%x", filepath.Base(t.Name()), rand.Uint64()),
		System: cfg.System, Image: cfg.Image, Nodes: n, LogDir: t.TempDir(),
	}
	if cfg.runsPrograms() {
		spec.System = System{}
	}
	return spec
}

// needPrograms skips the test if the nodes do not run testnode.
func needPrograms(t *testing.T, cfg Config) {
	t.Helper()
	if !cfg.runsPrograms() {
		t.Skip("this runtime runs no programs")
	}
}

// eventually waits until check returns nil. After [waitTimeout] it fails the test with the last
// error.
func eventually(t *testing.T, description string, check func() error) {
	t.Helper()
	deadline := time.Now().Add(waitTimeout)
	for {
		err := check()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("%s: %v", description, err)
		}
		time.Sleep(20 * time.Millisecond) // a testnode writes a line in this time
	}
}

func mustState(t *testing.T, h cluster.Host, want cluster.State) {
	t.Helper()
	got, err := h.State(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if got != want {
		t.Fatalf("state: got %s, want %s", got, want)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
