// Command ownstore is raftcheck with an adapter, a workload, a checker and a fault of its own, as a
// store's repository would have it. raftnode stands in for that store. docs/reference/EXTENDING.md
// walks through the files.
package main

import (
	"os"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/program"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/workloads"
)

func main() {
	os.Exit(program.Main(program.With{
		Systems:   []program.System{{Name: "ownstore", Doc: "a store of tickets", Open: open}},
		Workloads: []workloads.Workload{tickets()},
		Faults:    []nemesis.Fault{deaf{}},
	}))
}
