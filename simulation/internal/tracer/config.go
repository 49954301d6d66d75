// Package tracer is the process that carries out a simulation. It traces all threads, and lets one
// of them run at a time, until its next system call that matters.
//
// A seccomp filter decides which calls those are; see filter.go. The kernel makes most of them too,
// but never waits: a thread whose call would block stays stopped until the call can return at once.
// When all threads wait, time jumps to the next timer. Pipes, Unix sockets and epoll are therefore
// the kernel's own. An IP socket is one end of a Unix connection, whose other end the tracer joins
// to its model of the network. So a program that never blocks on a descriptor reads and writes
// without a trap.
//
// Each family of calls has a file call_*.go. The ops of the agents are in agent*.go.
package tracer

import (
	"net/netip"
	"syscall"
	"time"
)

// Config describes a simulation.
type Config struct {
	// Seed decides all random choices, and Branches change them from some moments on.
	Seed     uint64
	Branches []Branch
	// Start is the time of day at which the simulation begins.
	Start time.Time
	// Subnet is the network, and Addr the address of the first process.
	Subnet netip.Prefix
	Addr   netip.Addr
	Main   Main
	// Programs has the files of the programs that sandboxes may name.
	Programs map[string]string
	// ImagesDir has a directory with the files of each image that containers may name.
	ImagesDir string
	// MaxSpin bounds the real CPU time of a thread while almost no virtual time passes.
	MaxSpin time.Duration
	// Interrupt repeats [Trail.Interrupt]. It may be nil.
	Interrupt *Interrupt
}

// Branch makes a simulation choose anew from a moment on. Up to then it is as without the branch.
type Branch struct {
	At time.Duration `json:"at_ns"`
	// Number tells the branches of one moment apart.
	Number uint64 `json:"number"`
}

// Main is the first process, with which the simulation ends. It can read the files of this machine,
// and creates the other machines through sandbox.TracerSocket. It starts in the root directory: the
// name of the caller's would change its heap, and sooner or later the schedule.
type Main struct {
	Program   string
	Argv, Env []string
	// Input is its standard input. Its other streams are those of the tracer.
	Input []byte
	// Dir is the directory to which it can write, and which it sees at DirInside.
	Dir, DirInside string
}

// Interrupt is a signal that the first process has got from outside.
type Interrupt struct {
	// Turn counts the decisions of the scheduler before the signal.
	Turn   uint64         `json:"turn"`
	Signal syscall.Signal `json:"signal"`
}

// Result says how a simulation went.
type Result struct {
	// Problem says why it ended before its first process did, or is empty.
	Problem  string
	ExitCode int
	// Elapsed is the virtual time, and Traps the number of system calls that the tracer has seen.
	Elapsed time.Duration
	Traps   uint64
	Trail
	// CPU is the real CPU time of the tracer and all programs. The tracer's parent sets it.
	CPU time.Duration
}

// Trail is the digest of what a simulation has done.
type Trail struct {
	// Hashes cover all system calls and all data up to the end of each second, and at last up to the
	// end of the trail.
	Hashes []uint32 `json:"hashes"`
	// Interrupt is nil if there was none.
	Interrupt *Interrupt `json:"interrupt,omitempty"`
}

// The ops that need no sandbox.
const (
	// OpTrail returns the [Trail] so far.
	OpTrail = "trail"
	// OpServing says that the nodes have started, and work.
	OpServing = "serving"
)

// hashInterval is the virtual time between two of [Trail.Hashes].
const hashInterval = time.Second

// SameUntil returns the last whole second up to which two simulations did the same.
func (t Trail) SameUntil(other Trail) time.Duration {
	n := 0
	for n < min(len(t.Hashes), len(other.Hashes))-1 && t.Hashes[n] == other.Hashes[n] {
		n++
	}
	return time.Duration(n) * hashInterval
}
