// Package simulation runs unmodified Linux programs so that they do exactly the same each time. One
// thread runs at a time, and a seed decides the order of the threads, the delays of the network and
// the disks, and all random bytes. Time is virtual: it jumps ahead whenever all threads wait.
//
//	caller ── Config ─▶ tracer: process 1 of new namespaces; see [Serve]
//	   ▲                  ├─ the first process ── sandbox.TracerSocket: creates and breaks machines
//	   └───── output ─────┤
//	                      └─ machines, each with its programs, address, clocks and files
//
// The package knows nothing of what the programs are for. It needs Linux on amd64.
package simulation

import "github.com/raftcheck/raftcheck/simulation/internal/tracer"

type (
	// Config describes a simulation.
	Config = tracer.Config
	// Main is its first process, with which it ends.
	Main = tracer.Main
	// Branch makes a simulation choose anew from a moment on.
	Branch = tracer.Branch
	// Trail is the digest of what a simulation has done, from which a repetition can be checked.
	Trail = tracer.Trail
	// Result says how a simulation went.
	Result = tracer.Result
)

// The ops that the first process can send to the tracer.
const (
	// OpTrail asks for the [Trail] so far.
	OpTrail = tracer.OpTrail
	// OpServing says that the nodes work, even without the files of /proc that they have missed. If
	// one misses another file later, the simulation ends.
	OpServing = tracer.OpServing
)
