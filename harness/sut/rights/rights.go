// Package rights says what raftcheck may do with a cluster, and what it may assume about it.
// General code asks for the right that it needs, and not how the cluster was started.
package rights

import (
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
)

// Set holds raftcheck's rights on a cluster. The zero Set has none, so it is safe for real data.
type Set struct {
	// CreatesNodes says that each run boots fresh nodes and removes them, so no damage outlasts it.
	CreatesNodes bool
	// SoleUser says that no other client loads the cluster, and no other tool changes its nodes.
	SoleUser bool
	// SeesProcesses says that raftcheck sees nodes exit, and can measure their load.
	SeesProcesses bool
	// KnowsBuild says that raftcheck can tell whether two runs test the same build.
	KnowsBuild bool

	// The remaining rights depend on the runtime, so only [On] grants them.

	// RealTime says that the clock of a run is the clock of the machine. A run then lasts as long as
	// its phases, and a timer that fires late shows that the machine is busy.
	RealTime bool
	// RealLoad says that the nodes use the CPUs, memory and disks of a machine as they would in
	// production, so that their usage and their waits are worth measuring.
	RealLoad bool
	// HostPrograms says that the nodes can be programs of this machine, which can read its files. The
	// path of such a program may stand for an image.
	HostPrograms bool
	// Images says that the nodes can come from the images of a Docker engine.
	Images bool
}

// For returns the rights on a cluster that raftcheck starts, and none on any other.
func For(started bool) Set {
	return Set{CreatesNodes: started, SoleUser: started, SeesProcesses: started, KnowsBuild: started}
}

// Of returns the rights on the clusters of a system.
func Of(s sut.System) Set { return For(attachspec.Of(s) == nil) }

// Simulated is the name of the runtime whose runs repeat exactly.
const Simulated = "sim"

// On returns the rights on the clusters of a runtime.
func On(runtime string) Set {
	s := For(runtime != attachspec.Runtime)
	s.RealTime = runtime != Simulated
	s.RealLoad = runtime != Simulated && runtime != "fake"
	s.HostPrograms = runtime == Simulated || runtime == "local"
	s.Images = runtime == Simulated || runtime == "docker"
	return s
}

// In returns the rights that raftcheck had in a recorded run.
func In(h *history.Header) Set { return For(h.Attached == nil) }
