package docker

import (
	"bufio"
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/clustertest"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/nemesis/agent"
	"github.com/raftcheck/raftcheck/simulation/simtest"
)

// TestMain lets the test binary run as a harness that will be killed, as its reaper, and as the
// docker command at the other end of ssh.
func TestMain(m *testing.M) {
	if testenv.SkipsClusters() {
		return
	}
	if len(os.Args) > 2 {
		var err error
		switch os.Args[1] {
		case "harness":
			err = harnessToBeKilled(os.Args[2], os.Args[3], os.Args[4], os.Args[5] == "keep")
		case "guardian":
			err = Watch(context.Background(), os.Args[2], os.Stdin, os.Stdout, slog.Default())
		case "agent":
			err = agent.Run(context.Background(), os.Stdin, os.Stdout, agent.Options{Stay: true})
		case "provider":
			err = makeProvider()
		case "dial":
			err = dialStdio(os.Args[2])
		default:
			os.Exit(m.Run())
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	simtest.Main(m)
}

// harnessToBeKilled starts a cluster, prints the PID of the reaper (0 if it is a container), and
// waits to be killed.
func harnessToBeKilled(tools, image, run string, keep bool) error {
	ctx := context.Background()
	e, err := Connect(ctx, nil)
	if err != nil {
		return err
	}
	rt := New(e, Config{ToolImage: tools, AgentArgs: []string{"agent", "beside a node"},
		Guardian: []string{os.Args[0], "guardian"}})
	c, err := rt.Up(ctx, cluster.Spec{Run: run, System: clustertest.System{}, Image: image, Nodes: 2,
		Keep: keep})
	if err != nil {
		return err
	}
	pid := 0
	for _, g := range c.(*dockerCluster).reapers {
		pid = max(pid, g.PID)
	}
	fmt.Println("up", pid)
	select {}
}

// startVictim starts a harness and waits until its cluster is up.
func startVictim(t *testing.T, tools, image, run, keep string) (harness *exec.Cmd, reaper int) {
	t.Helper()
	harness = exec.Command(os.Args[0], "harness", tools, image, run, keep)
	harness.Stderr = os.Stderr
	out, err := harness.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := harness.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = harness.Process.Kill()
		_ = harness.Wait()
	})
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	reaper, err = strconv.Atoi(strings.TrimPrefix(strings.TrimSpace(line), "up "))
	if err != nil {
		t.Fatal(err)
	}
	return harness, reaper
}

func newRun(t *testing.T) string { return fmt.Sprintf("death-%x", time.Now().UnixNano()) }

func mustBeLeft(t *testing.T, e *Engine, run string, want int) {
	t.Helper()
	left, err := e.left(t.Context(), run)
	if err != nil {
		t.Fatal(err)
	}
	if len(left) != want {
		t.Fatalf("left of run %s: got %v, want %d items", run, left, want)
	}
}

// itemsOfTwo is the number of objects of a cluster with two nodes: a network, and for each node two
// containers and two volumes.
const itemsOfTwo = 9

// TestJobIsKilledWhole kills a harness without any other process beside it, as when its container
// is killed. Until then the run must look alive even from another machine; afterwards it must
// disappear.
func TestJobIsKilledWhole(t *testing.T) {
	testenv.SkipUnlessLong(t)
	e := testEngine(t)
	tools, err := e.BuildImage(t.Context(), ImageSpec{Name: "raftcheck-test-tools", Binary: os.Args[0],
		Program: "tools", Label: "test-tools"})
	must(t, err)
	image := testImage(t, e)
	for _, keep := range []string{"remove", "keep"} {
		run := newRun(t)
		t.Cleanup(func() { _, _ = e.Reap(context.Background(), run) })
		harness, reaper := startVictim(t, tools, image, run, keep)
		if reaper != 0 {
			t.Fatalf("process %d guards the run, want only a container to do that", reaper)
		}
		mustBeLeft(t, e, run, itemsOfTwo+1) // with the reaper
		if r := seenFromElsewhere(t, e, run); !r.Alive || r.Dead {
			t.Errorf("to %s, before the harness dies: got %+v, want it alive", keep, r)
		}
		must(t, harness.Process.Signal(syscall.SIGSTOP)) // a paused harness is not dead
		must(t, harness.Process.Kill())
		if keep == "remove" {
			mustDisappear(t, e, run)
			continue
		}
		died := time.Now()
		for r := (Run{}); !r.Dead || len(r.Items) > itemsOfTwo; r = seenFromElsewhere(t, e, run) {
			if time.Since(died) > time.Minute {
				t.Fatalf("got %+v, want a dead run without its reaper", r)
			}
			wait.Sleep(t.Context(), 10*time.Millisecond) // until the reaper has gone
		}
		mustBeLeft(t, e, run, itemsOfTwo)
	}
}

// seenFromElsewhere returns a run as raftcheck sees it from another container.
func seenFromElsewhere(t *testing.T, e *Engine, run string) Run {
	t.Helper()
	found, err := e.list(t.Context(), run)
	must(t, err)
	for _, f := range found {
		f.labels[LabelBoot] = "elsewhere"
	}
	return runsOf(found)[0]
}

// TestReaper checks that the reaper removes everything after the harness was killed.
func TestReaper(t *testing.T) {
	testenv.SkipUnlessLong(t)
	e := testEngine(t)
	run := newRun(t)
	t.Cleanup(func() { _, _ = e.Reap(context.Background(), run) })
	image := testImage(t, e)
	harness, _ := startVictim(t, image, image, run, "remove") // this image cannot run a reaper
	mustBeLeft(t, e, run, itemsOfTwo)
	must(t, harness.Process.Kill())
	mustDisappear(t, e, run)
}

// mustDisappear waits until a run has no objects left.
func mustDisappear(t *testing.T, e *Engine, run string) {
	t.Helper()
	died := time.Now()
	for {
		left, err := e.left(t.Context(), run)
		if err != nil {
			t.Fatal(err)
		}
		if len(left) == 0 {
			t.Logf("gone %v after the harness", time.Since(died).Round(time.Millisecond))
			return
		}
		if time.Since(died) > 30*time.Second {
			t.Fatalf("left behind: %v", left)
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// TestReapDead kills a harness and its reaper. ReapDead must remove exactly that run, but no run
// whose owner is alive or that must be kept.
func TestReapDead(t *testing.T) {
	testenv.SkipUnlessLong(t)
	e := testEngine(t)
	image := testImage(t, e)
	dead, living, kept := newRun(t), newRun(t)+"-living", newRun(t)+"-kept"
	for _, run := range []string{dead, living, kept} {
		t.Cleanup(func() { _, _ = e.Reap(context.Background(), run) })
	}
	_, err := testRuntime(t, e, image).Up(t.Context(), cluster.Spec{Run: living,
		System: clustertest.System{}, Image: image, Nodes: 2})
	if err != nil {
		t.Fatal(err)
	}
	// The run to remove dies last, so that other processes have little time to find it.
	for _, victim := range []struct{ run, keep string }{{kept, "keep"}, {dead, "remove"}} {
		run, keep := victim.run, victim.keep
		harness, reaper := startVictim(t, image, image, run, keep)
		if (reaper == 0) != (keep == "keep") {
			t.Fatalf("to %s: the reaper is process %d", keep, reaper)
		}
		// Once the harness is dead, any raftcheck that starts on this engine may remove its run.
		mustBeLeft(t, e, run, itemsOfTwo)
		if reaper != 0 {
			p, err := os.FindProcess(reaper)
			if err == nil {
				err = p.Kill()
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		if err := harness.Process.Kill(); err != nil {
			t.Fatal(err)
		}
		_ = harness.Wait()
	}

	reaped, err := e.ReapDead(t.Context())
	// The engine may also hold dead runs of other processes that cannot be removed.
	if err != nil && strings.Contains(err.Error(), dead) {
		t.Fatal(err)
	}
	for _, run := range []string{living, kept} {
		if slices.ContainsFunc(reaped, func(r Run) bool { return r.ID == run }) {
			t.Errorf("run %s was reaped", run)
		}
		mustBeLeft(t, e, run, itemsOfTwo)
	}
	// Another raftcheck that starts on this engine does the same, and may have been first.
	for _, r := range reaped {
		if r.ID == dead && len(r.Items) != itemsOfTwo {
			t.Errorf("reaped: got %+v, want run %s with %d items", r, dead, itemsOfTwo)
		}
	}
	mustBeLeft(t, e, dead, 0)
}

func TestOwner(t *testing.T) {
	me := currentOwner()
	back, ok := parseOwner(me.label(), me.boot)
	if !ok || back != me {
		t.Errorf("parse %q: got %+v, want %+v", me.label(), back, me)
	}
	if me.started == 0 || me.boot == "" {
		t.Skip("no /proc here")
	}
	otherUse, otherBoot, otherHost, noPID := me, me, me, me
	otherUse.started--
	otherBoot.boot = "0/pid:[1]"
	otherHost.host += "x"
	noPID.pid = 1 << 30
	for _, c := range []struct {
		name string
		o    owner
		want liveness
	}{
		{"this process", me, alive},
		{"an earlier process of the same number", otherUse, dead},
		{"a number that is free", noPID, dead},
		{"another boot of the machine, or another container", otherBoot, livenessUnknown},
		{"another machine", otherHost, livenessUnknown},
	} {
		if got := c.o.liveness(); got != c.want {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
	for _, bad := range []string{"", "host", "host:1", "host:x:1", "host:1:x"} {
		if o, ok := parseOwner(bad, ""); ok {
			t.Errorf("owner %q: got %+v, want none", bad, o)
		}
	}
}
