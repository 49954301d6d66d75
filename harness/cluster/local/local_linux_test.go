package local

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/docker"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/clustertest"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/nemesis/agent"
)

// TestMain lets the test binary run as the processes of a run: supervisor, pod and agent, reaper,
// and a harness that will be killed.
func TestMain(m *testing.M) {
	if testenv.SkipsClusters() {
		return
	}
	if len(os.Args) > 2 {
		var err error
		ctx := context.Background()
		switch os.Args[1] {
		case "supervisor":
			err = Fabric(slog.Default())
		case "pod":
			if err = Pod(os.Args[2]); err == nil {
				err = agent.Run(ctx, os.Stdin, os.Stdout, agent.Options{Stay: true})
			}
		case "reaper":
			err = Guard(os.Getenv(testDirEnv), os.Args[2], os.Stdin)
		case "harness":
			err = harnessToBeKilled(ctx, os.Args[2], os.Args[3], os.Args[4], os.Args[5])
		default:
			os.Exit(m.Run())
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	os.Exit(m.Run())
}

const (
	testDirEnv  = "RAFTCHECK_TEST_DIR"
	testNodeEnv = "RAFTCHECK_TEST_NODE"
)

// testConfig returns a Config with testnode as the driver.
func testConfig(dir, node string) Config {
	return Config{Fabric: []string{"test", "supervisor"}, Pod: []string{"test", "pod"},
		Driver: []string{"testnode", "driver"}, DriverProgram: node, Dir: dir}
}

// testNode compiles testnode, once for all tests.
var testNode = sync.OnceValues(func() (string, error) {
	if path := os.Getenv(testNodeEnv); path != "" {
		return path, nil // TestRootless has compiled it
	}
	checkout, err := docker.FindCheckout(".")
	if err != nil {
		return "", err
	}
	build := docker.GoBuild{Checkout: checkout, Package: "./e2e/testnode"}
	var kept string
	err = build.Run(context.Background(), runtime.GOARCH, func(binary string) (err error) {
		kept, err = KeepProgram(binary)
		return err
	})
	return kept, err
})

// program returns the node's program, a runtime and its directory. It skips the test if namespaces
// are not available.
func program(t testing.TB) (node string, rt *Runtime, dir string) {
	t.Helper()
	node, err := testNode()
	if err != nil {
		t.Fatal(err)
	}
	dir = t.TempDir()
	rt = New(testConfig(dir, node))
	if err := rt.Check(t.Context()); err != nil {
		if os.Getenv("RAFTCHECK_REQUIRE_LOCAL") == "1" {
			t.Fatalf("RAFTCHECK_REQUIRE_LOCAL=1, but %v", err)
		}
		t.Skipf("needs namespaces: %v", err)
	}
	return node, rt, dir
}

func TestRuntime(t *testing.T) {
	node, rt, dir := program(t)
	next, err := KeepProgramAs(node, "nextnode")
	if err != nil {
		t.Fatal(err)
	}
	var parallel sync.Map // tests that have called Parallel; a test may ask for several runtimes
	clustertest.Run(t, clustertest.Config{
		New: func(t *testing.T) cluster.Runtime {
			// A quick suite makes its tests parallel by itself.
			if _, called := parallel.LoadOrStore(t, true); !called && testenv.Long() {
				t.Parallel() // most of the time a test waits for its nodes
			}
			return rt
		},
		Image: node,
		Next:  next,
		Quick: !testenv.Long(),
		Left:  func(_ context.Context, run string) ([]string, error) { return left(dir, run) },
	})
}

// left returns what is left of a run: its directory, control groups and processes. Mounts and
// networks disappear with the last process of their namespace.
func left(dir, run string) ([]string, error) {
	var all []string
	for _, pattern := range []string{filepath.Join(dir, run),
		groupRoot + "/raftcheck-" + run, groupRoot + "/*/raftcheck-" + run,
		groupRoot + "/*/*/raftcheck-" + run, groupRoot + "/*/*/*/raftcheck-" + run} {
		found, err := filepath.Glob(pattern)
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	envs, err := filepath.Glob("/proc/[0-9]*/environ")
	if err != nil {
		return nil, err
	}
	for _, file := range envs {
		env, err := os.ReadFile(file)
		if err != nil {
			continue // the process has ended or belongs to another user
		}
		if strings.Contains(string(env)+"\x00", "RAFTCHECK_RUN="+run+"\x00") {
			cmd, _ := os.ReadFile(filepath.Join(filepath.Dir(file), "cmdline"))
			all = append(all, filepath.Dir(file)+" "+strings.ReplaceAll(string(cmd), "\x00", " "))
		}
	}
	return all, nil
}

// harnessToBeKilled starts a cluster, prints the PID of the reaper, and waits.
func harnessToBeKilled(ctx context.Context, node, dir, run, how string) error {
	cfg := testConfig(dir, node)
	if err := os.Setenv(testDirEnv, dir); err != nil {
		return err
	}
	cfg.Guardian = []string{"test", "reaper"}
	c, err := New(cfg).Up(ctx, cluster.Spec{Run: run, System: clustertest.System{}, Image: node,
		Nodes: 2, LogDir: dir, Disk: true})
	if err != nil {
		return err
	}
	if how == "frozen" {
		if err := c.Host("n1").(cluster.ManagedHost).Freeze(ctx); err != nil {
			return err
		}
	}
	fmt.Println("up", c.(*localCluster).reaper.PID)
	select {}
}

// startVictim starts a harness and waits until its cluster is up.
func startVictim(t *testing.T, node, dir, run, how string) (harness *exec.Cmd, reaper int) {
	t.Helper()
	harness = exec.Command(os.Args[0], "harness", node, dir, run, how)
	harness.Stderr = os.Stderr
	out, err := harness.StdoutPipe()
	if err == nil {
		err = harness.Start()
	}
	if err != nil {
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

// gone waits until only things for which stays returns true are left of a run.
func gone(t *testing.T, dir, run string, stays func(string) bool) {
	t.Helper()
	for deadline := time.Now().Add(30 * time.Second); ; time.Sleep(time.Millisecond) {
		all, err := left(dir, run)
		if err != nil {
			t.Fatal(err)
		}
		var bad []string
		for _, l := range all {
			if !stays(l) {
				bad = append(bad, l)
			}
		}
		if len(bad) == 0 {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("left behind: %v", bad)
		}
	}
}

func nothing(string) bool { return false }

// TestKilledHarness checks that a killed harness leaves nothing behind, even if a node is frozen,
// which the kernel cannot kill.
func TestKilledHarness(t *testing.T) {
	node, _, dir := program(t)
	for _, how := range []string{"running", "frozen"} {
		t.Run(how, func(t *testing.T) {
			if how == "frozen" && os.Geteuid() != 0 {
				t.Skip("needs control groups")
			}
			run := fmt.Sprintf("death-%x", time.Now().UnixNano())
			harness, _ := startVictim(t, node, dir, run, how)
			if all, err := left(dir, run); err != nil || len(all) < 5 {
				t.Fatalf("the run consists of %v, %v", all, err)
			}
			died := time.Now()
			if err := harness.Process.Kill(); err != nil {
				t.Fatal(err)
			}
			gone(t, dir, run, nothing)
			t.Logf("gone %v after the harness", time.Since(died).Round(time.Millisecond))
		})
	}
}

// TestHalfFrozen checks that a process that could not be frozen in time, because it waits for its
// disk, continues and can be killed.
func TestHalfFrozen(t *testing.T) {
	node, rt, _ := program(t)
	c, err := rt.Up(t.Context(), cluster.Spec{Run: "half", System: clustertest.System{}, Image: node,
		Nodes: 1, Disk: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Down(context.Background()); err != nil {
			t.Error(err)
		}
	})
	p := c.Host("n1").(*pod.Pod)
	before, err := p.BreakDisk(t.Context(), wire.DiskFaults{SyncDelay: time.Second})
	if err == nil {
		err = p.Signal(t.Context(), cluster.Kill)
	}
	if err == nil {
		err = p.Start(t.Context()) // the node first syncs a file
	}
	if _, ok := errors.AsType[cluster.Unable](err); ok {
		t.Skip(err)
	}
	for now := before; err == nil && now.Delayed == before.Delayed; {
		now, err = p.DiskCounts(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if err := p.Freeze(ctx); err == nil {
		t.Log("the process could be frozen nevertheless")
	}
	if err := p.Signal(t.Context(), cluster.Kill); err != nil {
		t.Error(err)
	}
}

func TestProcessesInheritTheTimerSlack(t *testing.T) {
	_, rt, _ := program(t)
	f, err := startSupervisor(t.Context(), append(rt.cfg.Fabric, "slack"),
		sandbox.HelperEnvironment("slack"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.kill()
	got, err := os.ReadFile(fmt.Sprintf("/proc/%d/timerslack_ns", f.cmd.Process.Pid))
	if err != nil {
		t.Fatal(err)
	}
	if want := fmt.Sprintln(time.Millisecond.Nanoseconds()); string(got) != want {
		t.Errorf("got %s ns, want %s", got, want)
	}
}

// TestKilledWithReaper kills a harness and its reaper. No process of the run may survive, and
// ReapDead must remove the rest, but nothing of other runs.
func TestKilledWithReaper(t *testing.T) {
	node, rt, dir := program(t)
	living, err := rt.Up(t.Context(), cluster.Spec{Run: "living", System: clustertest.System{},
		Image: node, Nodes: 1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := living.Down(context.Background()); err != nil {
			t.Error(err)
		}
	})
	run := fmt.Sprintf("death-%x", time.Now().UnixNano())
	harness, reaper := startVictim(t, node, dir, run, "running")
	p, err := os.FindProcess(reaper)
	if err == nil {
		err = p.Kill()
	}
	if err == nil {
		err = harness.Process.Kill()
	}
	if err != nil {
		t.Fatal(err)
	}
	_ = harness.Wait()
	gone(t, dir, run, func(l string) bool { return !strings.HasPrefix(l, "/proc/") })
	reaped, err := ReapDead(dir, slog.Default())
	if err != nil || len(reaped) != 1 || reaped[0] != run {
		t.Errorf("reaped %v, %v; want %s", reaped, err, run)
	}
	gone(t, dir, run, nothing)
	if s, err := living.Host("n1").State(t.Context()); err != nil || s != cluster.Running {
		t.Errorf("the other run: %s, %v", s, err)
	}
}

// TestRootless runs these tests as an unprivileged user, in a user namespace.
func TestRootless(t *testing.T) {
	testenv.SkipUnlessLong(t)
	if os.Geteuid() != 0 {
		t.Skip("the tests already run without root")
	}
	node, _, _ := program(t)
	const nobody = 65534
	dir := t.TempDir()
	own, theirNode, home := filepath.Join(dir, "local.test"), filepath.Join(dir, "testnode"),
		filepath.Join(dir, "home")
	for from, to := range map[string]string{"/proc/self/exe": own, node: theirNode} {
		text, err := os.ReadFile(from)
		if err == nil {
			err = os.WriteFile(to, text, 0o755)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(os.Mkdir(home, 0o755), os.Chown(home, nobody, nobody),
		os.Chmod(filepath.Dir(dir), 0o755)); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), own, "-test.v", "-test.run", "TestRuntime|TestKilled",
		fmt.Sprintf("-test.short=%v", testing.Short()))
	cmd.Dir = home
	cmd.Env = append(os.Environ(), "HOME="+home, "TMPDIR="+home, testNodeEnv+"="+theirNode)
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	out, err := cmd.CombinedOutput()
	for line := range strings.Lines(string(out)) {
		if !strings.HasPrefix(line, "=== ") {
			t.Log(strings.TrimSuffix(line, "\n"))
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(out), "SKIP: TestRuntime (") {
		t.Skip("this kernel does not allow namespaces without root")
	}
}
