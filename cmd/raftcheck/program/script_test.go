package program

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/run/provision"
)

func TestMain(m *testing.M) {
	// The test binary is raftcheck, its node or a container's launcher, depending on its name.
	testscript.Main(m, map[string]func(){"raftcheck": mainOfTests, provision.NodeName: mainOfTests,
		"gate": mainOfTests, "recorder": mainOfRecorder})
}

// TestScripts runs the real command as a person would, in testdata/script.
//
// $FIRST is a run that was saved by the first version, and $RELEASED has other files of releases.
// Commands run in virtual time, unless a script clears $VIRTUAL_CLOCK. They fail if they print a
// command that cannot be pasted; see [printedCommands].
func TestScripts(t *testing.T) {
	t.Parallel()
	first, err := filepath.Abs("testdata/first-format")
	if err != nil {
		t.Fatal(err)
	}
	dir, files := "testdata/script", []string(nil)
	if testing.Short() {
		dir, files = "", []string{"testdata/script/concurrency.txt"}
	}
	testscript.Run(t, testscript.Params{
		Dir: dir, Files: files,
		Setup: func(env *testscript.Env) error {
			env.Setenv("FIRST", first)
			env.Setenv(pasteVariable, "1")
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
