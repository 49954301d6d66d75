package program

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/provision"
	"github.com/raftcheck/raftcheck/run/runtest"
)

// The environment variables with which a test runs raftcheck in virtual time. There a run on the
// fake runtime has only one possible outcome, however busy the machine is.
const (
	// clockVariable names the file that holds the time between two commands.
	clockVariable = "VIRTUAL_CLOCK"
	// interruptVariable is a duration after which the command is interrupted, as by a signal.
	interruptVariable = "VIRTUAL_INTERRUPT"
	// scriptedVariable replaces each run by a valid [runtest.Run] if it is not empty. Such a run costs
	// almost no CPU time and saves no files, so use it to test what a command decides.
	scriptedVariable = "SCRIPTED_RUNS"
)

// virtualEnv returns the variables of a raftcheck in virtual time, whose clock is in dir.
func virtualEnv(dir string) []string {
	return []string{
		clockVariable + "=" + filepath.Join(dir, "clock"),
		// Tests start hundreds of short commands. Each would collect its small heap many times, and
		// testcontainers-go would read all processes of the machine before main begins.
		"GOGC=400", "HOST_PROC=" + filepath.Join(dir, "no-proc"),
		// By default the race detector waits a second at the end, and changes only the exit code 0.
		"GORACE=atexit_sleep_ms=0 halt_on_error=1",
	}
}

// virtualCommand returns a command that runs raftcheck in dir, in virtual time. It begins after the
// last such command in dir has ended.
func virtualCommand(t *testing.T, dir string, args ...string) *exec.Cmd {
	t.Helper()
	if testing.Short() {
		t.Skip("with -short, the script concurrency.txt stands for all commands")
	}
	cmd := exec.CommandContext(t.Context(), "raftcheck", args...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), virtualEnv(dir)...)
	return cmd
}

// TestARunInVirtualTimeHasOneOutcome guards what all other tests in virtual time rely on.
func TestARunInVirtualTimeHasOneOutcome(t *testing.T) {
	t.Parallel()
	history := func() string {
		dir := t.TempDir()
		out, err := virtualCommand(t, dir, "test", "--runtime", "fake", "--fake", "early-ack",
			"--time-limit", "6s", "--fault-interval", "500ms", "--rate", "500").CombinedOutput()
		if e, ok := errors.AsType[*exec.ExitError](err); !ok || e.ExitCode() != exit.Invalid {
			t.Fatalf("got %v, want an invalid run:\n%s", err, out)
		}
		raw, err := os.ReadFile(filepath.Join(dir, "store", "latest", "history.jsonl"))
		if err != nil {
			t.Fatal(err)
		}
		return string(raw)
	}
	first := history()
	for range 2 {
		if d := cmp.Diff(first, history()); d != "" {
			t.Fatalf("the histories differ (-first +later)\n%.3000s", d)
		}
	}
}

// mainOfTests is the main function of the raftcheck that tests start.
func mainOfTests() {
	clock := os.Getenv(clockVariable)
	if clock == "" || filepath.Base(os.Args[0]) == provision.NodeName {
		os.Exit(Main(With{})) //nolint:revive // this is the main function of the process
	}
	// Only a test can have virtual time, so the command runs as one. It exits before package testing
	// prints a result.
	args := os.Args[1:]
	os.Args = os.Args[:1]
	var with With
	if os.Getenv(scriptedVariable) != "" {
		outage := func(nemesis.Step) time.Duration { return 500 * time.Millisecond }
		with.simulate = runtest.Run{Outage: outage}.Simulate
	}
	all := func(_, _ string) (bool, error) { return true, nil }
	printed := watchCommands(args)
	testing.Main(all, []testing.InternalTest{{Name: "raftcheck", F: func(t *testing.T) {
		start := readClock(t, clock)
		cryptotest.SetGlobalRandom(t, uint64(start.UnixNano()))
		synctest.Test(t, func(t *testing.T) {
			time.Sleep(time.Until(start))
			code := with.execute(untilVirtualInterrupt(t), args, os.Stdin, printed.tee(os.Stdout),
				printed.tee(os.Stderr))
			writeClock(t, clock, time.Now().Add(time.Minute).Truncate(time.Minute))
			if err := printed.check(t.Context()); err != nil {
				fmt.Fprintln(os.Stderr, err)
				code = brokenCommandCode
			}
			os.Exit(code) //nolint:revive // this is the main function of the process
		})
	}}}, nil, nil)
}

// untilVirtualInterrupt returns a context that ends when interruptVariable says.
func untilVirtualInterrupt(t *testing.T) context.Context {
	text := os.Getenv(interruptVariable)
	if text == "" {
		return t.Context()
	}
	after, err := time.ParseDuration(text)
	if err != nil {
		t.Fatal(err)
	}
	ctx, interrupt := context.WithCancel(t.Context())
	time.AfterFunc(after, interrupt)
	return ctx
}

// readClock returns the time in a clock file, or a fixed time if there is no file yet.
func readClock(t *testing.T, path string) time.Time {
	now := time.Date(2026, time.March, 2, 12, 0, 0, 0, time.UTC)
	text, err := os.ReadFile(path)
	if err == nil {
		err = now.UnmarshalText(text)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	return now
}

// writeClock replaces a clock file in one step, since another command may be reading it.
func writeClock(t *testing.T, path string, now time.Time) {
	own := path + "." + strconv.Itoa(os.Getpid())
	err := os.WriteFile(own, now.AppendFormat(nil, time.RFC3339Nano), 0o644)
	if err := errors.Join(err, os.Rename(own, path)); err != nil {
		t.Fatal(err)
	}
}
