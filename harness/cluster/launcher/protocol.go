package launcher

import "time"

// DataVolume is where the volume with the node's data is mounted in the agent's container.
const DataVolume = "/disk"

// The additional ops of an agent whose pod has a resident launcher. All except OpKill require that
// the node has no running process.
const (
	// OpAdopt tells the agent about a launcher that has just started, with [AdoptArgs]. The agent
	// does not treat that process as part of the node, and records the files of its container.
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
	// PID is the launcher's process ID; see [Hello].
	PID int `json:"pid"`
	// FilesToSave lists files whose content the agent keeps, so that it can undo changes to them.
	FilesToSave []string `json:"save,omitempty"`
}

// RestoreArgs are the arguments of OpRestore.
type RestoreArgs struct {
	// AllFileSystems restores every writable file system. Otherwise only what a restart of the
	// container would lose is restored: temporary file systems, files such as /etc/hosts, and System
	// V IPC.
	AllFileSystems bool `json:"all,omitempty"`
	// ExceptMounts lists mount points that stay as they are.
	ExceptMounts []string `json:"except,omitempty"`
}

// RestoreResult is the result of OpRestore.
type RestoreResult struct {
	// Changed lists the paths that could not be restored.
	Changed []string `json:"changed,omitempty"`
}

// Program describes a process for a launcher to start. It gets the user, the limits and the working
// directory of the container.
type Program struct {
	Args []string `json:"args"`
	// Env is added to the environment of the container.
	Env map[string]string `json:"env,omitempty"`
	// StartStopped leaves the process stopped before its first instruction.
	StartStopped bool `json:"held,omitempty"`
}

// Exit describes how a process ended. OOM says that the kernel killed a process of the container
// because memory was short.
type Exit struct {
	At   time.Time `json:"at"`
	Code int       `json:"code"`
	OOM  bool      `json:"oom,omitempty"`
}

// Hello is the first message of a launcher.
type Hello struct {
	// PID is its process ID in the pod.
	PID int `json:"pid"`
	// MemoryBytes is the part of the container's memory that the launcher itself uses.
	MemoryBytes int64 `json:"memory_bytes"`
}
