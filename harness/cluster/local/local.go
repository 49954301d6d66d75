// Package local runs clusters in Linux namespaces, without Docker. The nodes are the same programs,
// and the agents beside them inject the same faults.
//
//	raftcheck ── control socket ══ supervisor: new user (if necessary), pid, mount, network, ipc
//	    │                            │      and uts namespaces; it is process 1 of the run
//	    │                            ├─ pod n1: the agent, process 1 of the pod's own namespaces
//	    │                            │      └ the node, in the same namespaces, unprivileged
//	    │                            ├─ pod n2 …
//	    │                            └─ client driver, on the same bridge
//	    └─ reaper: removes directories and control groups if raftcheck dies
//
// Each pod has an address on the supervisor's bridge, its own root directory with read access to
// the host's programs, and a data directory. The network exists only within the run, so any number
// of runs can use the same addresses at the same time. When raftcheck dies, the kernel kills the
// supervisor and everything in its process namespace; mounts and networks disappear with their last
// process.
//
// The supervisor, the pods and the reaper are processes in which raftcheck executes itself: see
// [Fabric], [Pod] and [Guard].
package local

import (
	"fmt"
	"log/slog"
	"net/netip"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// Config configures local clusters.
type Config struct {
	// Fabric is the command of the supervisor, which calls [Fabric]. Pod is the command that calls
	// [Pod] and then runs the agent. The runtime appends one argument to each of the two. Driver is
	// the command of the client driver.
	Fabric, Pod, Driver []string
	// DriverProgram is the file that Driver is executed from; empty for this program.
	DriverProgram string
	// Guardian is the command of the reaper, which calls [Guard]. The runtime appends the run's ID.
	// If Guardian is empty and raftcheck dies, the run's directory and control groups stay until
	// the next [ReapDead].
	Guardian []string
	// Dir is the parent of the runs' directories; empty for a directory in the user's cache.
	Dir string
	// Log receives what the runtime does; nil discards it.
	Log *slog.Logger
}

// Error is a problem with advice on how to solve it.
type Error struct {
	// Problem says what is wrong, Advice what to do.
	Problem, Advice string
	// Err is the cause; it may be nil.
	Err error
}

func (e *Error) Error() string {
	if e.Err == nil {
		return e.Problem
	}
	return fmt.Sprintf("%s: %v", e.Problem, e.Err)
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// Hint returns the advice.
func (e *Error) Hint() string { return e.Advice }

// CheckSpec returns an error if a cluster cannot run programs of this machine in sandboxes.
func CheckSpec(spec cluster.Spec) error {
	if err := CheckNamespaces(spec); err != nil {
		return err
	}
	example := sut.Node{ID: "n1", Addr: hostAddr(pod.FirstNode)}
	cmd := spec.System.Command(example, []sut.Node{example})
	if cmd.User != "" || cmd.Unconfined || len(cmd.Writable) > 0 {
		return &Error{Problem: "the system uses node settings that work only in containers",
			Advice: "use --runtime docker, or remove node.user, node.writable and node.unconfined"}
	}
	return nil
}

// CheckNamespaces returns an error if a cluster cannot run in namespaces that raftcheck holds.
func CheckNamespaces(spec cluster.Spec) error {
	if err := pod.Validate(spec); err != nil {
		return err
	}
	if spec.Keep {
		return &Error{Problem: "a local cluster cannot be kept: it stops when raftcheck exits",
			Advice: "leave out --keep, or use --runtime docker"}
	}
	if !pod.IsClosed(spec) {
		return &Error{Problem: "nodes in namespaces cannot reach other hosts",
			Advice: `use --runtime docker, or remove "network: open"`}
	}
	return nil
}

// hostAddr returns the nth address in the network of a run.
func hostAddr(n int) netip.Addr { return pod.Address(sandbox.Subnet(), n) }
