package agent

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// TestMain lets the test binary run as a pod, that is, as process 1 of new namespaces with an agent
// in it, and as the node's processes.
func TestMain(m *testing.M) {
	if len(os.Args) != 2 {
		os.Exit(m.Run())
	}
	var err error
	switch os.Args[1] {
	case "pod":
		err = runPod()
	case "victim":
		err = runVictim()
	case "leaf":
		time.Sleep(time.Hour) // the runtime would report select {} as a deadlock
	case "guest":
		err = runGuest()
	case "deaf":
		signal.Ignore(unix.SIGTERM)
		err = unix.Exec("/bin/sleep", []string{"sleep", "3600"}, nil)
	case "orphan":
	case "changing":
		err = runChanging()
	case "forking":
		err = unix.Exec("/bin/sh", []string{"sh", "-c", forkingScript}, os.Environ())
	case "syncing":
		err = unix.Exec("/bin/sh", []string{"sh", "-c", syncingScript}, os.Environ())
	case "large":
		err = unix.Exec("/bin/sh", []string{"sh", "-c", largeScript}, os.Environ())
	case "wrapper":
		err = unix.Exec("/bin/sh", []string{"sh", "-c", wrapperScript}, os.Environ())
	case "forker":
		err = runForker()
	default:
		os.Exit(m.Run())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// runPod is process 1.
func runPod() error {
	if err := unix.Mount("proc", "/proc", "proc", 0, ""); err != nil {
		return fmt.Errorf("mount /proc: %w", err)
	}
	lo, err := netlink.LinkByName("lo")
	if err != nil {
		return err
	}
	if err := netlink.LinkSetUp(lo); err != nil {
		return err
	}
	if err := startSelf(os.Getenv("NODE")); err != nil {
		return err
	}
	return Run(context.Background(), os.Stdin, os.Stdout, Options{})
}

func startSelf(role string) error { return exec.Command("/proc/self/exe", role).Start() }

// runVictim is a node of two processes that receives packets from two addresses. A third process
// has exited and left an orphan behind.
func runVictim() error {
	for _, role := range []string{"leaf", "forker"} {
		if err := startSelf(role); err != nil {
			return err
		}
	}
	var wait unix.WaitStatus
	_, _ = unix.Wait4(-1, &wait, 0, nil) // the forker; the leaf keeps running
	lis, err := net.ListenPacket("udp", "127.0.0.1:7000")
	if err != nil {
		return err
	}
	go func() {
		buf := make([]byte, 10)
		for {
			_, _, _ = lis.ReadFrom(buf)
		}
	}()
	for _, from := range []string{"127.0.0.2", "127.0.0.3"} {
		conn, err := (&net.Dialer{LocalAddr: &net.UDPAddr{IP: net.ParseIP(from)}}).Dial("udp",
			"127.0.0.1:7000")
		if err != nil {
			return err
		}
		go func() {
			for ; ; time.Sleep(time.Millisecond) {
				_, _ = conn.Write([]byte("x"))
			}
		}()
	}
	if err := converse(); err != nil {
		return err
	}
	select {}
}

// runForker exits while its child, which exits at once, is orphaned.
func runForker() error {
	return startSelf("orphan")
}

// pod starts a pod. It skips the test if namespaces are not available.
func pod(t testing.TB) *wire.Client {
	t.Helper()
	c, _ := podWithPID(t, "victim")
	return c
}

// podWithPID starts a pod with a node of the given role. It also returns the PID of the pod's
// process 1 in the test's own namespace.
func podWithPID(t testing.TB, node string) (*wire.Client, int) {
	t.Helper()
	cmd := exec.Command("/proc/self/exe", "pod")
	cmd.Env = append(os.Environ(), "NODE="+node)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL,
		Cloneflags:  unix.CLONE_NEWNET | unix.CLONE_NEWPID | unix.CLONE_NEWNS | unix.CLONE_NEWUSER,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}}}
	stdin, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	var words strings.Builder
	cmd.Stderr = &words
	if err := cmd.Start(); errors.Is(err, unix.EPERM) || errors.Is(err, unix.ENOSPC) {
		t.Skipf("needs user namespaces: %v", err)
	} else if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		stdin.Close()
		_, _ = io.Copy(io.Discard, stdout)
		if err := cmd.Wait(); err != nil {
			t.Errorf("the pod: %v\n%s", err, words.String())
		}
	})
	c := wire.NewClient(stdout, stdin)
	if _, err := c.Ping(t.Context()); err != nil {
		t.Skipf("needs namespaces with /proc: %v", err)
	}
	return c, cmd.Process.Pid
}

// until calls ok until it returns true.
func until(t testing.TB, what string, ok func() (bool, error)) {
	t.Helper()
	for begin := time.Now(); ; time.Sleep(time.Millisecond) {
		done, err := ok()
		if err != nil {
			t.Fatalf("%s: %v", what, err)
		}
		if done {
			return
		}
		if time.Since(begin) > 30*time.Second {
			t.Fatalf("%s: did not happen within 30 s", what)
		}
	}
}

func TestProcesses(t *testing.T) {
	c := pod(t)
	until(t, "victim and leaf, no forker and no orphan", func() (bool, error) {
		n, err := c.State(t.Context())
		return len(n.Processes) == 2 && n.State == wire.Running, err
	})
	for _, step := range []struct{ signal, want string }{
		{"cont", wire.Running}, {"stop", wire.Stopped}, {"stop", wire.Stopped},
		{"cont", wire.Running}, {"stop", wire.Stopped}, {"kill", wire.Gone},
		{"kill", wire.Gone}, {"stop", wire.Gone}, {"cont", wire.Gone},
	} {
		n, err := c.Signal(t.Context(), step.signal)
		if err != nil || n.State != step.want {
			t.Fatalf("%s: got %+v, %v, want %s", step.signal, n, err, step.want)
		}
		if n, err = c.State(t.Context()); err != nil || n.State != step.want {
			t.Fatalf("after %s: got %+v, %v, want %s", step.signal, n, err, step.want)
		}
	}
	_, err := c.Signal(t.Context(), "hup")
	wantKind(t, err, wire.Refused)
}

func TestTermEndsEveryProcess(t *testing.T) {
	for role, name := range map[string]string{ // the role and the name of its process
		"victim": "exe",
		"deaf":   "sleep", // it ignores the signal
	} {
		c, _ := podWithPID(t, role)
		until(t, role+" is up", func() (bool, error) {
			n, err := c.State(t.Context())
			return len(n.Processes) > 0 && n.Processes[0].Name == name, err
		})
		for _, there := range []bool{true, false} {
			n, err := c.Terminate(t.Context(), 50*time.Millisecond)
			if err != nil || n.State != wire.Gone || len(n.Processes) > 0 != there {
				t.Errorf("%s: got %+v, %v, want gone, with processes %v", role, n, err, there)
			}
		}
	}
}

// TestOrphans checks that process 1 has reaped all its children.
func TestOrphans(t *testing.T) {
	c, pid := podWithPID(t, "victim")
	if _, err := c.Signal(t.Context(), "kill"); err != nil {
		t.Fatal(err)
	}
	until(t, "process 1 has no child, dead ones included", func() (bool, error) {
		all, err := procfs.List(os.Getpid())
		return !slices.ContainsFunc(all, func(st procfs.Stat) bool { return st.Parent == pid }), err
	})
}

func TestCut(t *testing.T) {
	c := pod(t)
	two, three := netip.MustParseAddr("127.0.0.2"), netip.MustParseAddr("127.0.0.3")
	if got, err := c.Dropped(t.Context()); err != nil || len(got) != 0 {
		t.Errorf("before any cut: got %v, %v", got, err)
	}
	cut := func(addrs ...netip.Addr) wire.CutResult {
		t.Helper()
		res, err := c.Cut(t.Context(), wire.CutArgs{From: addrs})
		if err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(res.Installed, addrs) {
			t.Fatalf("installed: got %v, want %v", res.Installed, addrs)
		}
		return res
	}
	grows := func(a netip.Addr, from uint64) {
		t.Helper()
		until(t, "drops of "+a.String(), func() (bool, error) {
			n, err := c.Dropped(t.Context())
			return n[a] > from+5, err
		})
	}
	cut(two)
	cut(two)
	grows(two, 0)
	res := cut(two, three)
	if res.Dropped[two] == 0 {
		t.Errorf("dropped when the second joins: got %v", res.Dropped)
	}
	grows(three, 0)
	grows(two, res.Dropped[two])
	res = cut(three) // while three is dropped, two comes through
	grows(three, res.Dropped[three])
	if n, err := c.Dropped(t.Context()); err != nil || n[two] != res.Dropped[two] {
		t.Errorf("two is healed: got %v, %v, want it to stay %d", n, err, res.Dropped[two])
	}
	before := cut().Dropped
	if before[two] == 0 || before[three] == 0 {
		t.Errorf("healed: got %v, want what was dropped until then", before)
	}
	after, err := c.Dropped(t.Context())
	if err != nil || after[two] != before[two] || after[three] != before[three] {
		t.Errorf("after it healed: got %v, %v, want %v", after, err, before)
	}
	cut(two)
	grows(two, before[two])
	silent := netip.MustParseAddr("127.0.0.4") // which sends nothing by itself
	cut(silent)
	grows(silent, 0)
	_, err = c.Cut(t.Context(), wire.CutArgs{From: []netip.Addr{netip.MustParseAddr("::1")}})
	wantKind(t, err, wire.Refused)
}

func TestRequests(t *testing.T) {
	c := pod(t)
	wantKind(t, c.Call(t.Context(), "fly", nil, nil), wire.Unknown)
	wantKind(t, c.Call(t.Context(), wire.OpCut, map[string]int{"form": 1}, nil), wire.Refused)
	wantKind(t, c.Call(t.Context(), wire.OpSignal, nil, nil), wire.Refused)
	h, err := c.Ping(t.Context())
	if err != nil || h.PID != 1 || !slices.Contains(h.Ops, wire.OpCut) || h.Kernel == "" {
		t.Errorf("ping: got %+v, %v", h, err)
	}
	capabilities, err := c.Probe(t.Context())
	if err != nil || len(capabilities) == 0 {
		t.Errorf("probe: got %v, %v", capabilities, err)
	}
}

func wantKind(t *testing.T, err error, want wire.ErrorKind) {
	t.Helper()
	if e, ok := errors.AsType[*wire.Error](err); !ok || e.Kind != want {
		t.Errorf("got %v, want an error of kind %s", err, want)
	}
}

// syncingScript writes to a disk as soon as the disk is ready.
const syncingScript = `until [ -e "$DISK/ready" ]; do sleep 0.01; done
while :; do dd if=/dev/zero of="$DISK/file" bs=1 count=1 conv=fsync 2>/dev/null; done`

// syncing returns the agent of a node that syncs a file all the time, each time for delay.
func syncing(t *testing.T, delay time.Duration) *wire.Client {
	t.Helper()
	backing, disk := t.TempDir(), t.TempDir()
	t.Setenv("DISK", disk)
	c, _ := podWithPID(t, "syncing")
	args := wire.DiskArgs{Backing: backing, Target: disk, Here: true}
	if err := c.DiskOpen(t.Context(), args); err != nil {
		t.Fatal(err)
	}
	if _, err := c.DiskSet(t.Context(), wire.DiskFaults{SyncDelay: delay}); err != nil {
		t.Skip(err)
	}
	if err := os.WriteFile(filepath.Join(backing, "ready"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if err := c.DiskMount(t.Context(), args); err != nil {
		t.Fatal(err)
	}
	until(t, "a sync", func() (bool, error) {
		d, err := c.Disk(t.Context())
		return d.Syncs > 0, err
	})
	return c
}

// A stopped process looks as if it ran when its disk responds: the thread that waited for the disk
// wakes up to stop.
func TestStoppedProcessStaysStopped(t *testing.T) {
	c := syncing(t, time.Millisecond)
	for range 300 {
		if _, err := c.Signal(t.Context(), "stop"); err != nil {
			t.Fatal(err)
		}
		for range 10 {
			if n, err := c.State(t.Context()); err != nil || n.State != wire.Stopped {
				t.Fatalf("after the stop: got %+v, %v", n, err)
			}
		}
		if n, err := c.Signal(t.Context(), "cont"); err != nil || n.State != wire.Running {
			t.Fatalf("continue: got %+v, %v", n, err)
		}
	}
}

// largeScript has so much memory that it spends much of its time in fork.
const largeScript = `memory=x; while [ ${#memory} -lt 4000000 ]; do memory=$memory$memory; done
sleep 3600 &
while :; do sleep 3600 & kill -9 $!; wait $!; done 2>/dev/null`

// A process that gets SIGSTOP in the middle of a fork completes the fork before it stops.
func TestChildOfAForkInProgressIsStopped(t *testing.T) {
	c, _ := podWithPID(t, "large")
	until(t, "the loop of forks", func() (bool, error) {
		n, err := c.State(t.Context())
		return len(n.Processes) > 1 && n.Processes[0].Name == "sh", err
	})
	for range 50 {
		n, err := c.Signal(t.Context(), "stop")
		if err != nil {
			t.Fatal(err)
		}
		until(t, "the parent has left the kernel", func() (bool, error) {
			n, err = c.State(t.Context())
			return len(n.Processes) > 0 && n.Processes[0].State == "T", err
		})
		if n.State != wire.Stopped {
			t.Fatalf("after the stop: got %+v", n)
		}
		if _, err := c.Signal(t.Context(), "cont"); err != nil {
			t.Fatal(err)
		}
	}
}

// A process that waits for its disk cannot stop before the disk has responded, but it runs no code
// until then, so it counts as stopped.
func TestProcessWaitingForDiskCountsAsStopped(t *testing.T) {
	c := syncing(t, time.Minute)
	for range 3 {
		if n, err := c.Signal(t.Context(), "stop"); err != nil || n.State != wire.Stopped {
			t.Fatalf("stop: got %+v, %v", n, err)
		}
		if n, err := c.Signal(t.Context(), "cont"); err != nil || n.State != wire.Running {
			t.Fatalf("continue: got %+v, %v", n, err)
		}
	}
	if _, err := c.DiskSet(t.Context(), wire.DiskFaults{}); err != nil { // ends the sync
		t.Fatal(err)
	}
	if n, err := c.Signal(t.Context(), "kill"); err != nil || n.State != wire.Gone {
		t.Fatalf("kill: got %+v, %v", n, err)
	}
}

// BenchmarkPause stops the processes of a node and continues them.
func BenchmarkPause(b *testing.B) {
	c := pod(b)
	for b.Loop() {
		for _, sig := range []string{"stop", "cont"} {
			if _, err := c.Signal(b.Context(), sig); err != nil {
				b.Fatal(err)
			}
		}
	}
}
