// Command raftcheck injects faults into a cluster of Raft nodes and checks, with proof, whether it
// kept its promises.
package main

import (
	"os"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/program"
)

func main() { os.Exit(program.Main(program.With{})) }
