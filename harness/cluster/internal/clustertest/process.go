package clustertest

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/internal/logexcerpt"
	"github.com/raftcheck/raftcheck/harness/wire"
)

func testPause(t *testing.T, cfg Config) {
	c, spec := startCluster(t, cfg, 3)
	h := c.Host("n1")
	must(t, h.Signal(t.Context(), cluster.Cont)) // does nothing while it runs
	mustState(t, h, cluster.Running)
	awaitPings(t, spec, "n1", "n2")
	for range 2 { // idempotent
		must(t, h.Signal(t.Context(), cluster.Stop))
		mustState(t, h, cluster.Stopped)
	}
	awaitSilence(t, spec, "n1", "n2")
	for range 2 {
		must(t, h.Signal(t.Context(), cluster.Cont))
		mustState(t, h, cluster.Running)
	}
	awaitPings(t, spec, "n1", "n2")
}

func testKillAndStart(t *testing.T, cfg Config) {
	c, spec := startCluster(t, cfg, 3)
	h := c.Host("n1")
	awaitBoot(t, spec, "n1", 1)
	must(t, h.Signal(t.Context(), cluster.Stop)) // a stopped process must be killed, too
	for round := range 3 {
		for range 2 {
			must(t, h.Signal(t.Context(), cluster.Kill))
			mustState(t, h, cluster.Gone)
		}
		must(t, h.Start(t.Context()))
		mustState(t, h, cluster.Running)
		awaitBoot(t, spec, "n1", round+2)
		awaitPings(t, spec, "n2", "n1")
		awaitPings(t, spec, "n1", "n2")
	}
}

func testExits(t *testing.T, cfg Config) {
	c, spec := startCluster(t, cfg, 3)
	h := c.Host("n2")
	awaitPings(t, spec, "n1", "n2") // wait until it runs and handles signals
	for range 2 {
		must(t, h.Signal(t.Context(), cluster.Term))
		mustState(t, h, cluster.Gone)
	}
	if x := nextExit(t, c, "asked to end"); x.Node != "n2" || !x.Asked || !x.Terminated ||
		x.Code != 0 {
		t.Errorf("asked to end: got %+v, want one of n2 with code 0, terminated", x)
	}
	must(t, h.Start(t.Context()))
	must(t, h.Signal(t.Context(), cluster.Kill))
	if x := nextExit(t, c, "killed"); x.Node != "n2" || !x.Asked || x.Terminated || x.OOM ||
		x.At.IsZero() {
		t.Errorf("killed: got %+v, want one of n2, asked for", x)
	}
	const kills = 10
	for range kills { // an exit may be reported only after the next start
		must(t, h.Start(t.Context()))
		must(t, h.Signal(t.Context(), cluster.Kill))
	}
	must(t, h.Start(t.Context()))
	for i := range kills {
		if x := nextExit(t, c, "killed at once"); x.Node != "n2" || !x.Asked {
			t.Errorf("kill %d: got %+v, want one of n2, asked for", i+1, x)
		}
	}
	if cfg.runsPrograms() {
		if _, ok := c.(cluster.DriverHost); ok {
			awaitPings(t, spec, "n1", "n2") // wait until n2 listens
			response := sendCommand(t, c, c.Nodes()[1], "exit 3")
			x := nextExit(t, c, "it exits, answering "+response)
			if x.Node != "n2" || x.Asked || x.OOM || x.Code != 3 {
				t.Errorf("it exits: got %+v, want one of n2 with code 3, not asked for", x)
			}
			eventually(t, "gone", func() error {
				s, err := h.State(t.Context())
				if err == nil && s != cluster.Gone {
					err = fmt.Errorf("it is %s", s)
				}
				return err
			})
			must(t, h.Signal(t.Context(), cluster.Kill)) // does nothing after the exit
			must(t, h.Start(t.Context()))
		}
	}
	must(t, c.Down(t.Context()))
	if x, ok := <-c.Exits(); ok {
		t.Errorf("after the cluster is down: got %+v, want a closed channel", x)
	}
}

// testLauncher kills a node whose program was started by a launcher. Like the start scripts of some
// stores, the launcher waits for the program and then exits with code 0. The exit must be
// attributed to the harness, whichever process ends first.
func testLauncher(t *testing.T, cfg Config) {
	needPrograms(t, cfg)
	c, spec := startClusterWith(t, cfg, 1, func(spec *cluster.Spec) {
		spec.System = System{Args: []string{"-launch"}}
	})
	killRepeatedly(t, c, spec, func() error { return c.Host("n1").Signal(t.Context(), cluster.Kill) })
}

// testLauncherPower is like [testLauncher], but kills the node with power failures.
func testLauncherPower(t *testing.T, cfg Config) {
	needPrograms(t, cfg)
	c, spec := startClusterWith(t, cfg, 1, func(spec *cluster.Spec) {
		spec.System, spec.Disk = System{Args: []string{"-launch"}}, true
	})
	d := needCapability[cluster.Pod](t, cfg, c)
	_, err := d.DiskCounts(t.Context())
	mustOrSkip(t, err)
	killRepeatedly(t, c, spec, func() error {
		_, err := d.FailPower(t.Context(), wire.CrashArgs{})
		return err
	})
}

// testLeftover makes a node exit by itself after it has started a daemon. The daemon must end, too,
// and the node must start again.
func testLeftover(t *testing.T, cfg Config) {
	needPrograms(t, cfg)
	c, spec := startClusterWith(t, cfg, 1, func(spec *cluster.Spec) {
		spec.System = System{Args: []string{"-leave"}}
	})
	if _, ok := c.(cluster.DriverHost); !ok {
		t.Skip("needs a driver")
	}
	awaitBoot(t, spec, "n1", 1)
	sendCommand(t, c, c.Nodes()[0], "exit 3")
	x := nextExit(t, c, "it exits")
	if x.Asked || x.Code != 3 {
		t.Errorf("it exits: got %+v, want code 3, not asked for", x)
	}
	mustState(t, c.Host("n1"), cluster.Gone)
	must(t, c.Host("n1").Start(t.Context()))
	awaitBoot(t, spec, "n1", 2)
	if host, ok := c.Host("n1").(cluster.Pod); ok {
		lines, _ := host.LinesBeforeRestart(x.At)
		latest := logexcerpt.ReadLastLines(filepath.Join(spec.LogDir, "n1.log"))
		if len(lines) == 0 || slices.Equal(lines, latest) {
			t.Errorf("got the last lines %q, want only those of the first process", lines)
		}
	}
}

// killRepeatedly calls kill to kill n1 and then restarts the node, several times. Every exit must
// be attributed to the harness.
func killRepeatedly(t *testing.T, c cluster.Cluster, spec cluster.Spec, kill func() error) {
	t.Helper()
	h := c.Host("n1")
	for boot := range 12 { // enough restarts for the PIDs to gain a digit
		awaitBoot(t, spec, "n1", boot+1)
		must(t, kill())
		if x := nextExit(t, c, "killed"); !x.Asked || !x.Actions.Killed {
			t.Errorf("kill %d: got %+v, want it asked for", boot+1, x)
		}
		must(t, h.Start(t.Context()))
	}
}

// nextExit waits for the next exit that the cluster reports.
func nextExit(t *testing.T, c cluster.Cluster, description string) cluster.Exit {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	select {
	case x, ok := <-c.Exits():
		if !ok {
			t.Fatalf("%s: the channel is closed", description)
		}
		return x
	case <-ctx.Done():
		t.Fatalf("%s: no exit was reported", description)
	}
	return cluster.Exit{}
}

// testDiesAtBoot starts nodes that exit at once. If they exit before all nodes are started, Up
// returns an error; otherwise the cluster reports an exit.
func testDiesAtBoot(t *testing.T, cfg Config) {
	needPrograms(t, cfg)
	const message = "no disk for me"
	spec := NewSpec(t, cfg, 2)
	spec.System = System{Args: []string{"-die", message}}
	c, err := cfg.New(t).Up(t.Context(), spec)
	if err == nil {
		if x := nextExit(t, c, "it dies at boot"); x.Asked || x.Code != 1 {
			t.Errorf("it dies at boot: got %+v, want code 1, not asked for", x)
		}
		eventually(t, "its last words", func() error {
			if text := logText(t, spec, "n1"); !strings.Contains(text, message) {
				return fmt.Errorf("it wrote %q", text)
			}
			return nil
		})
		must(t, c.Down(t.Context()))
	} else {
		if !strings.Contains(err.Error(), message) {
			t.Errorf("got %v, want an error with the node's last words", err)
		}
		if text := logText(t, spec, "n1") + logText(t, spec, "n2"); !strings.Contains(text, message) {
			t.Errorf("the logs of a failed boot have %q, want its last words", text)
		}
	}
	mustLeaveNothing(t, cfg, spec.Run)
}
