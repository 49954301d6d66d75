package history

import (
	"encoding/json"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

// History is the operations of a run in order, with the header of the file.
type History struct {
	Header Header
	Ops    Ops
	// Complete says that the file has its end mark. A file that was cut short can still be checked:
	// operations that had not ended are [Info].
	Complete bool

	calls callsOnce
	lines lineNumbers
}

const (
	// Format identifies the header of a history file.
	Format = "raftcheck-history"
	// Version is the current version of the format. A [Reader] upgrades files of version 1.
	Version = 2
	// MaxLine bounds a line of a history file, in bytes. Longer lines are neither written nor read, so
	// a damaged file cannot fill the memory.
	MaxLine = 16 << 20
)

// Kinds lists the kinds of node of a cluster. Each has the fields Name, Nodes, Votes, Serves and
// Needed; see FORMAT.md.
type Kinds = topology.Kinds[string]

// Groups lists the Raft groups of a store. Each has the fields Name and Members; see FORMAT.md.
type Groups = topology.Groups[string]

// Header is the first line of a history file. It describes the run and what the run intended to
// test, so that the file can be checked by itself. See FORMAT.md.
type Header struct {
	// Format and Version are set by the recorder.
	Format  string `json:"format"`
	Version int    `json:"version"`
	// Planted describes the bug that raftcheck injected on purpose, to test that the checkers detect
	// it. It is empty for an ordinary run, and does not affect the verdict.
	Planted string `json:"planted,omitempty"`
	// Run is the ID of the run.
	Run string `json:"run,omitempty"`
	// Raftcheck is the version of the program that wrote the file.
	Raftcheck string `json:"raftcheck,omitempty"`
	// Started is the time of day at which the run's clock was zero.
	Started time.Time `json:"started,omitzero"`
	// Workload is the name of the workload, and Model is the name of its model.
	Workload string `json:"workload,omitempty"`
	Model    string `json:"model,omitempty"`
	// System is the name of the system under test.
	System string `json:"system,omitempty"`
	// Seed is the random seed of the operations and the faults.
	Seed uint64 `json:"seed"`
	// Nodes are the members at the start, by name. Images are the IDs of their images, by node.
	Nodes  []string          `json:"nodes,omitempty"`
	Images map[string]string `json:"images,omitempty"`
	// ReusedContainers says that an earlier run of the same command ran in the nodes' containers.
	ReusedContainers bool `json:"reused_containers,omitempty"`
	// Attached describes a cluster that was already running; nil if raftcheck started the nodes.
	Attached *Attached `json:"attached,omitempty"`
	// Kinds divides Nodes into kinds. If it is empty, every node votes and serves.
	Kinds Kinds `json:"kinds,omitempty"`
	// Sharded says that the nodes form several Raft groups. Groups lists them, if they are known.
	Sharded bool   `json:"sharded,omitempty"`
	Groups  Groups `json:"raft_groups,omitempty"`
	// StandbyTime is set if only a synchronous standby can replace the leader. It is how long a
	// healthy cluster may take to establish such a standby.
	StandbyTime time.Duration `json:"standby_time_ns,omitempty"`
	// StandbySetup is added to StandbyTime for the first standby after the boot.
	StandbySetup time.Duration `json:"standby_setup_ns,omitempty"`
	// Builds are the builds of the nodes: the first build, and the build to which the nodes were
	// upgraded, if any. Older histories have no builds.
	Builds []Build `json:"builds,omitempty"`
	// Setup is a digest of the inputs of which a run saves no copy: the services of a Compose file,
	// the file of the client program, and scripts. It is empty if there is no system file.
	Setup string `json:"setup,omitempty"`
	// Members are the members at the end, as far as checkers know them. The file does not contain
	// them. nil means all Nodes.
	Members []string `json:"-"`
	// Functions and Faults list what the run must cover to be valid. Each function must have
	// succeeded, and each fault must have been active while clients worked.
	Functions []string `json:"functions,omitempty"`
	Faults    []string `json:"faults,omitempty"`
	// Drawn lists the Faults that were sampled from a group instead of being requested by name. The
	// run injects only as many of them as it has time for.
	Drawn []string `json:"drawn_faults,omitempty"`
	// Optional lists the Faults that need not take effect, provided that some other fault does. A
	// search can allow that because it has many runs.
	Optional []string `json:"optional_faults,omitempty"`
	// Restart and LeaderChange say that the faults must cause a restart and a leader change.
	Restart      bool `json:"restart,omitempty"`
	LeaderChange bool `json:"leader_change,omitempty"`
	// RecoveryLimit bounds the time without a success on each node and key while no fault is active.
	// AvailabilityLimit bounds the time without any success while a majority can communicate. Zero
	// means no limit.
	RecoveryLimit     time.Duration `json:"recovery_limit_ns,omitempty"`
	AvailabilityLimit time.Duration `json:"availability_limit_ns,omitempty"`
	// MinOps is the number of successful operations that the run needs.
	MinOps int `json:"min_ops,omitempty"`
	// MustServe says that it is a violation if the store never accepts a write. A standalone run does
	// not set it, since the cause may be an error in the system file.
	MustServe bool `json:"must_serve,omitempty"`
	// CrashStates says that the run includes a last phase in which nodes are started on the files
	// that simulated crashes left.
	CrashStates bool `json:"crash_states,omitempty"`
	// Serves says which nodes serve clients: "leader", or "" for all.
	Serves string `json:"serves,omitempty"`
	// After maps a node to the nodes that it depends on: it may fail to start without them.
	After map[string][]string `json:"after,omitempty"`
	// Standbys says that the cluster may have read-only standbys, and that their checkers apply.
	Standbys bool `json:"standbys,omitempty"`
	// APIWrites and APIReads name the store's own requests, if the run sends them.
	APIWrites []string `json:"api_writes,omitempty"`
	APIReads  []string `json:"api_reads,omitempty"`
	// APIPromises has the promises that the system file states, by request and by their keys.
	APIPromises map[string]map[string]string `json:"api_promises,omitempty"`
	// APIInitSteps is the number of steps under "init" that come before those requests.
	APIInitSteps int `json:"api_init_steps,omitempty"`
	// AllWritable says that the fault plan targets a leader or a primary, but every serving node
	// turned out to accept writes. Faults aimed at that role therefore hit any serving node.
	AllWritable bool `json:"all_writable,omitempty"`
	// Traced says that each node must print a trace.
	Traced bool `json:"traced,omitempty"`
	// AtomicRanges says that a range read is atomic.
	AtomicRanges bool `json:"atomic_ranges,omitempty"`
	// Reads is "sequential" or "eventual" if reads may be stale, and Consistency is the isolation of
	// transactions if it is weaker than strict serializability. Waived lists the checkers and the
	// kinds of promise that do not affect the verdict.
	Reads       string   `json:"reads,omitempty"`
	Consistency string   `json:"consistency,omitempty"`
	Waived      []string `json:"waived,omitempty"`
	// FinalReads says that every successful read is final: it happened when all nodes should agree.
	// Other reads do not count, and are not in the history.
	FinalReads bool `json:"final_reads,omitempty"`
	// Checker names the only checker to run on the history, or is empty for all checkers. It is set
	// if the history is not a whole run, but only the few operations that show a finding of this
	// checker.
	Checker string `json:"checker,omitempty"`
	// Imported says that another tool recorded the history, so its faults are not known.
	Imported bool `json:"imported,omitempty"`
	// Times is empty if the times were measured. It is "order" if the other tool recorded no times, or
	// not all, and "no unit" if it recorded numbers of an unknown unit. Such times show only order.
	Times string `json:"times,omitempty"`
	// Alarms holds the system's changes to the log patterns that checkers treat as failures.
	Alarms json.RawMessage `json:"alarms,omitempty"`
	// Installing is the system's pattern for the log line that a node prints when it installs a
	// snapshot.
	Installing string `json:"installing,omitempty"`
	// Config is the saved configuration of the run.
	Config json.RawMessage `json:"config,omitempty"`
	// Plan is the fault plan of the run. Older histories have none.
	Plan json.RawMessage `json:"plan,omitempty"`
	// Extra has the fields that this version does not know.
	Extra map[string]json.RawMessage `json:"-"`
}
