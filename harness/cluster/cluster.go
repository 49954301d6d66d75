// Package cluster defines how a system under test is started and broken: a [Runtime] creates a
// [Cluster], which consists of [Host]s. There is one folder per runtime, and clustertest contains
// the tests that every runtime must pass.
//
// Custom faults (see package nemesis) act on nodes through [Cluster] and [Host].
package cluster

import (
	"context"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// Spec describes the cluster to start.
type Spec struct {
	// Run identifies the run. Every resource that the runtime creates is labelled with it.
	Run string
	// System defines how nodes are started.
	System sut.System
	// Image is the image of the nodes; for runtimes without images it is the path of a program.
	Image string
	// Next is the image to which nodes can be upgraded, in the form of Image; empty for none. See
	// [ManagedHost.Upgrade].
	Next string
	// Images overrides Image for the nodes that do not run the build under test. An upgrade leaves
	// their images unchanged. Nodes from a Compose file need no entry.
	Images map[sut.NodeID]string
	// Nodes is the number of nodes, named n1, n2, …
	Nodes int
	// Spares is the number of further nodes that are prepared but not started. Their numbers follow
	// the numbers of the nodes. They are not members until a fault adds them: see [Managed].
	Spares int
	// Disk gives each node a disk that supports the disk faults of a [Pod]. Otherwise the
	// runtime stores the node's files wherever that works best.
	Disk bool
	// CrashStates makes the agents capture crash states: the files that a power failure could leave
	// on a node's disk. It needs Disk; nil captures none.
	CrashStates *crashstate.Options
	// LogDir receives one file per node, <id>.log, with everything the node writes, across restarts.
	LogDir string
	// LogLimit is the maximum size of each log file in bytes; 0 for no limit. If a node writes
	// more, the middle of its log is dropped.
	LogLimit int64
	// Lines is called with each complete line that a node writes, as soon as it is read; it may be
	// nil. Several goroutines call it. It must not keep the line, and must not block.
	Lines func(id sut.NodeID, line []byte)
	// FileLines is like Lines for the text logs that a node writes to files. It reports whether the
	// line is part of an alarm; the text around it is then saved in LogDir.
	FileLines func(id sut.NodeID, path string, line []byte) (isAlarm bool)
	// Hide removes secrets from what nodes write, before it is stored or passed on; nil for none.
	Hide func(text []byte) []byte
	// Keep leaves the nodes running when the cluster is taken down. Automatic cleanups skip them: the
	// user must ask for their removal.
	Keep bool
}

// Runtime starts clusters: in containers, in namespaces, or in memory.
type Runtime interface {
	// Name is the name for --runtime.
	Name() string
	// Check returns an error if the runtime does not work on this machine. The error says what is
	// missing and contains a hint. Check leaves nothing behind.
	Check(ctx context.Context) error
	// Up starts all nodes concurrently and returns when their processes run; the caller checks
	// whether they serve, and starts the nodes that have [sut.Command.After]. After an error nothing
	// is left behind. The caller must call Down on the Cluster.
	Up(ctx context.Context, spec Spec) (Cluster, error)
}

// Cluster is a running system. Its methods may be called concurrently.
type Cluster interface {
	// Nodes returns the nodes that were started initially, in order. The caller owns the slice.
	Nodes() []sut.Node
	// Host returns the Host of a node or a spare, or nil if there is no such node.
	Host(id sut.NodeID) Host
	// Exits returns a channel that receives each exit of a node's process. Down closes it. Its
	// buffer is large enough for a run; if it is full, the oldest event is dropped.
	Exits() <-chan Exit
	// Collect completes the logs and writes other useful files to dir.
	Collect(ctx context.Context, dir string) error
	// Down removes everything that Up created. It is idempotent and works in any state.
	Down(ctx context.Context) error
}

// Exit is the end of a node's process.
type Exit struct {
	Node sut.NodeID
	At   time.Time
	Code int
	// Asked is true if the exit was expected: the harness ended the process, or injected a disk
	// fault that can make it exit. Any other exit is a finding.
	Asked bool
	// OOM says that the kernel killed one of its processes because memory was short.
	OOM bool
	// BadDisk is true if a disk fault of the harness had just hit the process. The fault can explain a
	// crash even if the harness killed the process while it was crashing.
	BadDisk bool
	// DiskWorked is true if it is known that no disk fault ever hit the process.
	DiskWorked bool
	// Terminated says that the process exited after the harness had sent it [Term].
	Terminated bool
	// Actions describes what the harness had done to the processes that ended.
	Actions Actions
}

// Actions describes what the harness has done to the processes of a node since they were started.
// It lists only actions that can make a process exit, including a wrapper script that exits when
// its child does.
type Actions struct {
	// Killed says that at least one process was killed, by [Kill] or by a power failure.
	Killed bool `json:"killed,omitempty"`
	// Terminated says that the harness sent them [Term].
	Terminated bool `json:"terminated,omitempty"`
	// PowerFailed says that a power failure killed them.
	PowerFailed bool `json:"power_failed,omitempty"`
	// DiskBroken says that their disk returned errors or had damaged files when they ended or shortly
	// before.
	DiskBroken bool `json:"disk_broken,omitempty"`
	// MemoryLimited says that their memory was limited and the kernel killed a process that needed
	// more.
	MemoryLimited bool `json:"memory_limited,omitempty"`
}

// Clients stands for all clients together in the map that the Dropped method of a [Host] returns.
const Clients sut.NodeID = "clients"

// Host controls one node; faults use its methods. The methods may be called concurrently, return
// when their effect has been verified, and are idempotent.
type Host interface {
	// Cut drops every packet from the given nodes, also on established connections. Each call
	// replaces the list of the previous call; an empty list heals the links.
	Cut(ctx context.Context, from []sut.NodeID) error
	// Dropped returns the number of packets that cuts have dropped since Up, by sender, which may be
	// [Clients]. The counts only grow.
	Dropped(ctx context.Context) (map[sut.NodeID]uint64, error)
	// Signal stops, continues or ends the node's process. After Term and Kill the process is gone when
	// Signal returns: a process that ignores Term is killed after a while.
	Signal(ctx context.Context, sig Signal) error
	// State returns the state of the node's process.
	State(ctx context.Context) (State, error)
	// Start starts the node's process again with its existing data. It returns when the process runs.
	// If the process already runs, Start does nothing.
	Start(ctx context.Context) error
}

// Signal is a signal for a node's process.
type Signal string

// The signals.
const (
	Stop Signal = "stop" // SIGSTOP
	Cont Signal = "cont" // SIGCONT
	Kill Signal = "kill" // SIGKILL
	Term Signal = "term" // SIGTERM
)

// State is the state of a node's process.
type State string

// The states.
const (
	Running State = "running"
	Stopped State = "stopped" // by SIGSTOP
	Gone    State = "gone"    // no process
)
