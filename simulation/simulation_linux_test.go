package simulation_test

import (
	"crypto/rand"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/simulation"
	"github.com/raftcheck/raftcheck/simulation/simtest"
)

func TestMain(m *testing.M) { simtest.Main(m) }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// run carries out a simulation that must succeed.
func run(t *testing.T, cfg simulation.Config) (string, simulation.Result) {
	t.Helper()
	output, res, err := simtest.Run(cfg)
	if err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	return output, res
}

// printChance prints, each minute, what differs between any two runs of a real program.
func printChance() {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	for minute := range 3 {
		var clients sync.WaitGroup
		for name := range map[string]bool{"a": true, "b": true, "c": true, "d": true} {
			clients.Go(func() {
				conn := must(net.Dial("tcp", listener.Addr().String()))
				defer conn.Close()
				fmt.Fprint(conn, name)
			})
		}
		fmt.Print("minute ", minute, ": ")
		for range 4 {
			conn := must(listener.Accept())
			must(io.Copy(os.Stdout, conn))
			conn.Close()
		}
		clients.Wait()
		script := "head -c 8 /dev/urandom | od -x; date +%N; echo $$; ls -i /dev/shm /etc/hosts;" +
			"cat /proc/[0-9]*/stat /proc/self/statm /proc/self/limits /proc/stat /proc/meminfo " +
			"/proc/loadavg /proc/uptime"
		fmt.Printf(" %s %d %q\n", rand.Text(), time.Now().UnixNano(),
			must(exec.Command("sh", "-c", script).Output()))
		time.Sleep(time.Minute)
	}
}

func TestASeedRepeatsAndABranchParts(t *testing.T) {
	if simtest.IsInside() {
		printChance()
		return
	}
	first, res := run(t, simtest.Config(t, 1))
	if again, other := run(t, simtest.Config(t, 1)); again != first ||
		!slices.Equal(res.Hashes, other.Hashes) || res.Elapsed < 3*time.Minute {
		t.Errorf("after %v, one seed gave\n%s\nand\n%s", res.Elapsed, first, again)
	}
	if other, _ := run(t, simtest.Config(t, 2)); other == first {
		t.Errorf("two seeds gave\n%s", first)
	}
	cfg := simtest.Config(t, 1)
	cfg.Branches = []simulation.Branch{{At: 90 * time.Second, Number: 1}}
	branch, branchRes := run(t, cfg)
	before, _, _ := strings.Cut(first, "minute 2")
	if same := res.SameUntil(branchRes.Trail); !strings.HasPrefix(branch, before) || branch == first ||
		same < 90*time.Second || same > 2*time.Minute {
		t.Errorf("a branch at 90 s parted after %v:\n%s\nand\n%s", same, first, branch)
	}
}

func TestWhatCannotBeSimulatedEndsTheSimulation(t *testing.T) {
	cases := map[string]func(){
		"system call 308": func() { _ = unix.Setns(0, 0) },
		"unshare":         func() { _ = unix.Unshare(unix.CLONE_NEWNET) },
		"job control":     func() { _ = unix.Kill(unix.Getpid(), unix.SIGSTOP) },
		"signalfd of another process": func() {
			child := exec.Command("bash", "-c", "read -t 0")
			child.Stdin = os.NewFile(uintptr(must(unix.Signalfd(-1, signalMask(), 0))), "signals")
			_ = child.Run()
		},
		"hardly a system call": func() {
			for i := 0; os.Args[0] != ""; i++ {
				if os.Args[1] = ""; i%1e7 == 0 {
					_, _ = unix.Getrandom(make([]byte, 1), 0)
				}
			}
		},
		"computed or spun": func() {
			for os.Args[0] != "" {
				os.Args[1] = ""
			}
		},
	}
	if simtest.IsInside() {
		cases[string(must(io.ReadAll(os.Stdin)))]()
		fmt.Println("the program went on")
		return
	}
	for cause := range cases {
		cfg := simtest.Config(t, 1)
		cfg.Main.Input, cfg.MaxSpin = []byte(cause), time.Second
		output, _, err := simtest.Run(cfg)
		if err == nil || !strings.Contains(err.Error(), cause) || strings.Contains(output, "went on") {
			t.Errorf("got %v and %q, want an error with %q", err, output, cause)
		}
	}
}

// The kernel makes the call with which this program polls, and the tracer only lets it pass.
func TestAThreadThatPollsLetsOthersRunAndTimePass(t *testing.T) {
	if simtest.IsInside() {
		ends := must(unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0))
		writer := exec.Command("sh", "-c", "sleep 2; echo")
		if writer.Stdout = os.NewFile(uintptr(ends[1]), "socket"); writer.Start() != nil {
			t.Fatal("the shell does not start")
		}
		for range 200_000 {
			n, _, _ := unix.RawSyscall6(unix.SYS_RECVFROM, uintptr(ends[0]),
				uintptr(unsafe.Pointer(new(byte))), 1, unix.MSG_DONTWAIT, 0, 0)
			if n == 1 {
				return
			}
		}
		t.Fatal("nothing has arrived")
	}
	run(t, simtest.Config(t, 1))
}

func TestSignalsAndChildrenWorkAsInAShell(t *testing.T) {
	const script = `
		trap 'echo trapped' USR1
		(sleep 5; kill -USR1 $$) &
		sleep 100 & wait $!; echo interrupted $?
		kill -9 $!; wait $! 2>/dev/null; echo killed $?
		timeout 20 sleep 3000; echo timeout $?
		head -c 3000000 /dev/zero | cat | wc -c
		yes | head -1
		flock $TMPDIR/lock sh -c 'sleep 7; echo first' & sleep 1; flock $TMPDIR/lock echo second
		unshare --user sh -c 'test -O $TMPDIR/lock && id -u'
		sleep 9 & sleep 0.1; grep -q "(sleep) S $$ " /proc/$!/stat && kill $! && echo seen
		test -w /proc/sys/vm/swappiness || echo protected >/dev/stdout
		touch /usr/x 2>/dev/null || echo read-only`
	const want = "trapped\ninterrupted 138\nkilled 137\ntimeout 124\n" +
		"3000000\ny\nfirst\nsecond\n65534\nseen\nprotected\nread-only\n"
	if simtest.IsInside() {
		if got := string(must(exec.Command("sh", "-c", script).Output())); got != want {
			t.Errorf("got\n%swant\n%s", got, want)
		}
		return
	}
	if _, res := run(t, simtest.Config(t, 1)); res.Elapsed.Round(time.Second) != 32*time.Second {
		t.Errorf("the script took %v, want 32s", res.Elapsed)
	}
}
