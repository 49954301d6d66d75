// Package program is the command raftcheck as a library. With it a store's own repository builds a
// raftcheck that also has the store's adapter, workloads and faults:
//
//	func main() {
//		os.Exit(program.Main(program.With{
//			Systems: []program.System{{Name: "ours", Doc: "our store", Open: openOurs}},
//		}))
//	}
//
// The result has all commands of raftcheck, on both runtimes. docs/reference/EXTENDING.md walks
// through an example.
//
// This package is for users. It contains only the command line: flags, output and exit codes.
package program

import (
	"context"
	"os"
	"path/filepath"

	raftnode "github.com/raftcheck/raftcheck/cmd/raftnode/program"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/provision"
	"github.com/raftcheck/raftcheck/workloads"
)

// With lists what a program adds to the built-in systems, workloads and faults. Names must differ
// from the built-in names.
type With struct {
	// Systems are more values for --system.
	Systems []System
	// Workloads are more values for --workload. Each brings its checkers; see [workloads.New].
	Workloads []workloads.Workload
	// Faults are more values for --faults and for plans. Each must declare its harms, see
	// [nemesis.Fault].
	Faults []nemesis.Fault

	simulate func(context.Context, run.Request) run.Result // for tests; see [run.Env.Simulate]
}

// System is a kind of store that --system can name.
type System struct {
	// Name is the value of --system, and must be the name of the systems that Open returns. Doc is a
	// one-line description for `raftcheck list`.
	Name, Doc string
	// Open returns the adapter for the values of --system-option, or an error for an option that it
	// does not know. It is also called in the client driver, which is another process.
	Open func(options map[string]string) (sut.System, error)
}

// Main runs raftcheck with the arguments and the standard streams of the process, and returns its
// exit code. It handles SIGINT, SIGTERM and SIGHUP.
//
// raftcheck starts its own executable again as the client driver and as the agents beside the
// nodes, in containers or namespaces that have no other files. So the function main must do nothing
// but call Main, and always with the same argument.
func Main(with With) int {
	if filepath.Base(os.Args[0]) == provision.NodeName { // in node images made from raftcheck
		return raftnode.Main(os.Args[1:], os.Stdout, os.Stderr)
	}
	return with.execute(untilSignal(), os.Args[1:], os.Stdin, os.Stdout, os.Stderr)
}

func (w With) catalog() (catalog.Catalog, error) {
	var systems []catalog.System
	for _, s := range w.Systems {
		systems = append(systems, catalog.System(s))
	}
	return catalog.New(systems, w.Workloads, w.Faults)
}
