// Package simtest lets a test run itself inside a simulation.
package simtest

import (
	"bytes"
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
	"github.com/raftcheck/raftcheck/harness/cluster/simulated"
	"github.com/raftcheck/raftcheck/simulation"
)

// The values of os.Args[0] in the tracer, and in the first process.
const tracerName, insideName = "tracer", "inside"

// Main is the TestMain of a package that calls [Run]. With the argument "simulator", the program
// calls [simulation.Host].
func Main(m *testing.M) {
	var err error
	switch {
	case os.Args[0] == tracerName:
		err = simulation.Serve()
	case slices.Equal(os.Args[1:], []string{"simulator"}):
		err = simulation.Host([]string{tracerName}, "/dev/shm", os.Stdin, os.Stdout)
	default:
		m.Run()
	}
	if err != nil {
		panic(err)
	}
}

// IsInside reports whether this process is the first of a simulation.
func IsInside() bool { return os.Args[0] == insideName }

// Config returns a simulation in which the top-level test of t runs again. It skips t if there
// can be none.
func Config(t *testing.T, seed uint64) simulation.Config {
	t.Helper()
	if info, _ := debug.ReadBuildInfo(); slices.Contains(info.Settings,
		debug.BuildSetting{Key: "-race", Value: "true"}) {
		t.Skip("the race detector sees nothing where one thread runs at a time")
	}
	if err := simulation.Check(); err != nil || os.Geteuid() != 0 {
		t.Skip("needs Linux on amd64, and root")
	}
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	return ConfigFor(t, program, seed)
}

// ConfigFor is [Config] for another build of the test's program. It never skips t.
func ConfigFor(t *testing.T, program string, seed uint64) simulation.Config {
	name, _, _ := strings.Cut(t.Name(), "/")
	return simulation.Config{Seed: seed, Start: time.Unix(2e9, 0), Subnet: sandbox.Subnet(),
		Addr: simulated.ClientAddr(), MaxSpin: time.Minute,
		Main: simulation.Main{Program: program, Dir: t.TempDir(), DirInside: sandbox.Dir + "/test",
			Argv: []string{insideName, "-test.v", fmt.Sprintf("-test.run=^%s$", name)},
			Env:  append(sandbox.HelperEnvironment("test"), "TMPDIR=/dev/shm")}}
}

// Run carries out a simulation, and returns the output of its first process.
func Run(cfg simulation.Config) (string, simulation.Result, error) {
	var output bytes.Buffer
	res, err := simulation.Run([]string{tracerName}, cfg, &output, nil)
	return output.String(), res, err
}
