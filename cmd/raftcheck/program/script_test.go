package program

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"sync"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/setup/provision"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
)

func TestMain(m *testing.M) {
	// Scripts mostly wait, so run more of them at once. With many more than this and the race
	// detector, nodes lack the processor, and runs are unknown. A flag of go test takes precedence.
	if err := flag.Set("test.parallel", strconv.Itoa(4*runtime.GOMAXPROCS(0))); err != nil {
		panic(err)
	}
	// The test binary is raftcheck, its node or a container's launcher, depending on its name.
	testscript.Main(m, map[string]func(){"raftcheck": mainOfTests, provision.NodeName: mainOfTests,
		"gate": mainOfTests})
}

// programs returns the directory of raftcheck and its node for tests that start clusters. Both are
// the test binary, unless it contains the race detector, which does not work in containers: then
// they are compiled, once for all tests.
var programs = sync.OnceValues(func() (string, error) {
	own, err := exec.LookPath("raftcheck")
	if err != nil || !hasRaceDetector() {
		return filepath.Dir(own), err
	}
	dir := filepath.Join(filepath.Dir(own), "programs") // testscript removes it
	if err := os.Mkdir(dir, 0o755); err != nil {
		return "", err
	}
	out, err := exec.Command("go", "build", "-o", dir, "..", "../../raftnode").CombinedOutput()
	if err != nil {
		err = fmt.Errorf("build: %w\n%s", err, out)
	}
	return dir, err
})

// hasRaceDetector reports whether the test binary was built with -race.
func hasRaceDetector() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}

// testProgram returns the path of the compiled raftcheck or of its node.
func testProgram(t *testing.T, name string) string {
	t.Helper()
	dir, err := programs()
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, name)
}

// TestScripts runs the real command as a person would, in testdata/script.
//
// $FIRST is a run that was saved by the first version, and $RELEASED has other files of releases.
// Commands run in virtual time, unless a script clears $VIRTUAL_CLOCK.
func TestScripts(t *testing.T) {
	t.Parallel()
	first, err := filepath.Abs("testdata/first-format")
	if err != nil {
		t.Fatal(err)
	}
	testscript.Run(t, testscript.Params{
		Dir: "testdata/script",
		Setup: func(env *testscript.Env) error {
			env.Setenv("FIRST", first)
			env.Setenv("RELEASED", filepath.Join(first, "..", "released"))
			env.Vars = append(env.Vars, virtualEnv(filepath.Join(env.WorkDir, ".tmp"))...)
			return nil
		},
		Condition: func(name string) (bool, error) {
			if name != "long" {
				return false, fmt.Errorf("unknown condition %q", name)
			}
			return testenv.Long(), nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"exits":  exits,
			"cutoff": cutoff,
		},
	})
}

// exits runs a command and compares its exit code: exits 254 raftcheck test --nodes 0.
func exits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exits CODE COMMAND …")
	}
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	got := 0
	if err := ts.Exec(args[1], args[2:]...); err != nil {
		e, ok := errors.AsType[*exec.ExitError](err)
		if !ok {
			ts.Fatalf("%v: %v", args[1:], err)
		}
		got = e.ExitCode()
	}
	if got != want {
		ts.Fatalf("%v: exit code %d, want %d", args[1:], got, want)
	}
}

// cutoff removes bytes from the end of a file: cutoff FILE BYTES.
func cutoff(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: cutoff FILE BYTES")
	}
	n, err := strconv.ParseInt(args[1], 10, 64)
	ts.Check(err)
	path := ts.MkAbs(args[0])
	info, err := os.Stat(path)
	ts.Check(err)
	ts.Check(os.Truncate(path, info.Size()-n))
}
