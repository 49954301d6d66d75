// Package resident defines how the harness controls a pod whose containers serve many runs.
//
// The node's container runs a gate that stays alive, and starts the node's program as its child on
// request; see [Gate]. The agent serves each run on a new connection, and removes what the run has
// left; see the ops below. Neither needs the container engine.
package launcher

import "time"

// The sockets of the harness, as they are mounted in the containers of a pod.
const (
	AgentSocket = "/.raftcheck-agent"
	GateSocket  = "/.raftcheck-gate"
)

// Flag is the only argument of a gate that stays alive.
const Flag = "--stay"

// DataVolume is where the volume with the node's data is mounted in the agent's container.
const DataVolume = "/disk"

// The ops that the agent of such a pod has in addition to those of the faults. Except for OpKill
// they need a node without processes.
const (
	// OpAdopt tells the agent about a gate that has just started, with [AdoptArgs]. The agent leaves
	// that process alone, and records the files of its container.
	OpAdopt = "adopt-gate"
	// OpKill sends SIGKILL to the node's processes and does not wait, since they may be frozen.
	OpKill = "send-kill"
	// OpRestore returns the node's container to the state that OpAdopt recorded. It takes
	// [RestoreArgs], and returns a [RestoreResult].
	OpRestore = "restore-files"
	// OpEmptyData makes the DataVolume like a new volume.
	OpEmptyData = "empty-data"
	// OpResetNetwork removes what earlier connections have left in the pod's network namespace. It
	// also fails if a fault of an earlier run could not be undone.
	OpResetNetwork = "reset-network"
)

// AdoptArgs are the arguments of OpAdopt.
type AdoptArgs struct {
	PID int `json:"pid"`
	// Save lists files whose content the agent keeps, so that it can undo changes to them.
	Save []string `json:"save,omitempty"`
}

// RestoreArgs are the arguments of OpRestore.
type RestoreArgs struct {
	// All restores every writable file system. Otherwise only what a restart of the container would
	// lose is restored: temporary file systems, files such as /etc/hosts, and System V IPC.
	All bool `json:"all,omitempty"`
	// Except lists mount points that stay as they are.
	Except []string `json:"except,omitempty"`
}

// RestoreResult is the result of OpRestore.
type RestoreResult struct {
	// Changed lists the paths that could not be restored.
	Changed []string `json:"changed,omitempty"`
}

// Program describes a process for a gate to start. It gets the user, the limits and the working
// directory of the container.
type Program struct {
	Args []string `json:"args"`
	// Env is added to the environment of the container.
	Env map[string]string `json:"env,omitempty"`
	// Held leaves the process stopped before its first instruction.
	Held bool `json:"held,omitempty"`
}

// Exit describes how a process ended. OOM says that the kernel killed a process of the container
// because memory was short.
type Exit struct {
	At   time.Time `json:"at"`
	Code int       `json:"code"`
	OOM  bool      `json:"oom,omitempty"`
}

// Hello is the first message of a gate.
type Hello struct {
	// PID is its process ID in the pod.
	PID int `json:"pid"`
	// MemoryBytes is the part of the container's memory that the gate itself uses.
	MemoryBytes int64 `json:"memory_bytes"`
}
