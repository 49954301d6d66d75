// Package harness carries out a run. The caller passes in the workload, the faults, the system and
// the runtime. Of workloads it knows only the standbys of a SQL database, and the interface
// [Requests].
//
// A run starts the cluster and waits until every node knows a leader. Clients work, at first
// without faults, then while the nemesis injects them. When the time is over the clients stop, all
// faults are healed, and the harness waits for the cluster to recover. It then reads every key on
// every node, and asks the nodes for the digests of their states. Last, it may start each node
// alone on states that crashes could have left. Everything is written to the history as it happens.
// Checkers need nothing but that history; they are not part of this package.
package harness

import (
	"context"
	"io"
	"log/slog"
	"time"

	"github.com/raftcheck/raftcheck/harness/clientdriver"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timing"
)

// Clients carries out operations. [clientdriver.Local] and [clientdriver.Remote] implement it.
type Clients interface {
	// Do carries out op on op.Node and returns its result, at the latest when the operation's
	// time is over. Calls for different processes may overlap.
	Do(ctx context.Context, op history.Op) clientdriver.Done
	// Status asks a node for its status.
	Status(ctx context.Context, id sut.NodeID) (sut.Status, error)
	// The next five methods call those of [sut.Membership], [sut.Learning], [sut.Transferring] and
	// [sut.Maintained]. They return [errors.ErrUnsupported] if the system lacks the method.
	Members(ctx context.Context, via sut.NodeID) ([]sut.NodeID, error)
	SetMembers(ctx context.Context, via sut.NodeID, want []sut.NodeID) error
	ChangeMembers(ctx context.Context, via sut.NodeID, voters, learners []sut.NodeID) error
	Transfer(ctx context.Context, via, to sut.NodeID) error
	Maintain(ctx context.Context, id sut.NodeID, work string) error
	// Gone returns a channel that is closed when the process of the clients has exited, and Err
	// returns why it has.
	Gone() <-chan struct{}
	Err() error
	Close() error
}

// Nemesis injects faults. As a [generator.Generator] it says when the next step is due. One
// goroutine calls its methods, except for Do, of which up to [Test.FaultsAtOnce] calls run at the
// same time.
type Nemesis interface {
	generator.Generator
	// Do injects or heals a fault and returns op with the result in Value.
	Do(ctx context.Context, op history.Op) history.Op
	// Active describes the faults that are active.
	Active() []string
	// Activity describes what the nemesis is waiting for. planned is true if it is on schedule, and
	// only waits for the time of its next step.
	Activity() (text string, planned bool)
	// Members lists the current members, which clients should use; nil while the nemesis has not
	// changed them.
	Members() []sut.NodeID
	// Heal heals all faults, from any state, and returns what it did. It is idempotent.
	Heal(ctx context.Context) history.Op
}

// Recorder writes the operations of a run in order. One goroutine calls it.
type Recorder interface {
	Append(op history.Op) error
	Flush() error
}

// Test describes a run. The caller still owns the values that it passes in, except where a field
// says otherwise.
type Test struct {
	Runtime cluster.Runtime
	Spec    cluster.Spec
	// Clients creates the clients of a running cluster; now is the clock of the run.
	Clients func(ctx context.Context, c cluster.Cluster, now func() time.Duration) (Clients, error)
	// Nemesis creates the nemesis; nil for a run without faults.
	Nemesis func(at Site) (Nemesis, error)
	// FaultsAtOnce is how many steps of the nemesis may run at once; 0 means 1.
	FaultsAtOnce int
	// Booted is called before Begin, and may be nil. onlyLeader is true if only the leader or the
	// primary serves clients in this run. For some systems that is known only after the boot.
	Booted func(onlyLeader bool)
	// FoundGroups is called before Begin with the Raft groups and their members. It may be nil.
	FoundGroups func(history.Groups)
	// Begin opens the recorder once the nodes are known. The caller closes it after Run.
	Begin func(nodes []sut.Node) (Recorder, error)

	// Operations generates the operations of the clients. It must not end before the time limit.
	Operations generator.Generator
	// Unpaced is Operations without the rate limit. It supplies probes: extra operations that try a
	// function on every node after it has stopped succeeding. Unpaced may be nil.
	Unpaced generator.Generator
	// HasRequired reports whether the next operation of Operations is required: the checkers need it
	// to succeed, so it is sent even during a write pause or after the time limit. It may be nil.
	HasRequired func() bool
	// MustWrite extends the work if no write has succeeded by the time limit. Clients then go on for
	// long enough to show that the store accepts no writes.
	MustWrite bool
	// Final returns the reads for every node once all faults are healed.
	Final func() []history.Op
	// Requests is set if Operations sends the store's own requests.
	Requests func(Live) Requests
	// OnlyWork marks a quick run that is never valid. It ends with the work, or at a crash.
	OnlyWork bool
	// Skips has the phases to leave out. Spec says whether there are crash states.
	Skips timing.Skips
	// Converged is set if reads may be stale. It reports whether the latest round of final reads,
	// which has been flushed to the recorder, found every acknowledged write.
	Converged func(ctx context.Context) bool
	// LostKeys returns the keys that seem to have lost a write, according to the flushed history. They
	// are read again, since their final reads may only have been stale. It may be nil.
	LostKeys func(ctx context.Context) []string
	// CertainFailure returns the name of a failure that should end the work early, or "". The
	// goroutine that writes the history polls it until it returns a name. The history has the result
	// of every nemesis step that began before completeUntil. hasCrashed says that a node is down after
	// a crash. CertainFailure may be nil.
	CertainFailure func(completeUntil time.Time, hasCrashed bool) string
	// Degradations returns the kinds of degraded service that the flushed history already proves, so
	// that the run does not wait to observe them again after the final heal. It may be nil.
	Degradations func(ctx context.Context) []class.Class

	// TimeLimit is how long clients work. Overtime is how much longer they may go on while the
	// nemesis has steps left: on a busy machine faults come late or need a second attempt.
	// Concurrency is how many clients work at once.
	TimeLimit, Overtime time.Duration
	Concurrency         int
	// FinalConcurrency is how many clients work once all faults are healed. It has no effect unless
	// it is larger than Concurrency.
	FinalConcurrency int
	// Lull is the length of a write pause, a period in which clients skip their writes; 0 for none.
	// Pauses alternate with normal periods of the same length, and require Operations to have a rate
	// limit.
	Lull time.Duration
	// Roaming says which clients may change their node.
	Roaming Roaming
	// Readers configures additional clients that only read.
	Readers Readers
	// BootLimit bounds the time until every node knows a leader. RecoverLimit is how long the cluster
	// may take to recover after the last heal; the limits of the final reads and the final status
	// follow from it.
	BootLimit, RecoverLimit time.Duration
	// Timing returns the times of the run; it is called after Begin. Unless it is nil, it replaces
	// TimeLimit, Overtime and RecoverLimit.
	Timing func() timing.Timing
	// Stopwatch measures the phases of the run, and may be nil.
	Stopwatch *timing.Stopwatch

	// Usage receives a line of JSON about once per second for each node, with the node's resource
	// usage. Usage may be nil.
	Usage io.Writer
	// Inspect is called after the nodes start. The function that it returns is called before the
	// nodes are removed, even if they never served. Inspect may be nil.
	Inspect func(cluster.Cluster) (last func())
	// Progress is called several times per second. It must not block, and may be nil.
	Progress func(Progress)
	Log      *slog.Logger
}

// times returns the times of a run whose cluster has booted.
func (t *Test) times() timing.Timing {
	if t.Timing != nil {
		return t.Timing()
	}
	return timing.Timing{Work: t.TimeLimit, Overtime: t.Overtime, RecoveryLimit: t.RecoverLimit}
}

// Site is the environment of a nemesis: the running cluster, and callbacks into the run.
type Site struct {
	Cluster cluster.Cluster
	Clients Clients
	// Note writes an observation to the history; see FORMAT.md of package history.
	Note func(f string, node sut.NodeID, value any)
	// Start is when clients start, on the clock of the run.
	Start time.Duration
	// Works reports whether every function that succeeded before the first fault has succeeded again
	// since a fault was last injected or healed. Recovered reports whether that holds on each node
	// too. [Nemesis.Next] may call both.
	Works, Recovered func() bool
	// Crashed returns the members that have crashed and are still down. [Nemesis.Next] may call it.
	Crashed func() []sut.NodeID
}

// Progress is the current state of a run.
type Progress struct {
	Phase          string
	At             time.Duration // on the clock of the run
	TimeLimit      time.Duration // how long clients work; 0 if that is not known yet
	Ok, Fail, Info int64         // operations ended so far
	Broken         []string      // faults that are active
	Nodes          []sut.Node
	Leader         sut.NodeID
	Term           uint64
	Leaderless     bool // the nodes do not report who leads
	// HasPrimary is true if clients are served by a single primary that is not a voter. Primary is
	// that node, if it is known.
	HasPrimary bool
	Primary    sut.NodeID
}

// Outcome is the result of Run besides the history.
type Outcome struct {
	// Interrupted reports that ctx ended the run early.
	Interrupted bool
	// TornDown receives one value: nil once the cluster is removed, or the error that prevented its
	// removal.
	TornDown <-chan error
}

// Roaming says which clients switch to another node when an operation does not succeed. They switch
// to the leader if their node names it. The other clients never leave their node.
type Roaming string

// Which clients roam. The zero value means half.
const (
	RoamHalf Roaming = "half"
	RoamNone Roaming = "pinned"
	RoamAll  Roaming = "roaming"
	// RoamInTurn makes all clients roam, and use every node in turn while no fault is active.
	RoamInTurn Roaming = "rotating"
)

// roams reports whether client i roams. By default, groups of pinned clients alternate with groups
// of roaming clients, and each group has one client per node. With few clients the groups are
// smaller, and if there is only one client, it roams.
func (r Roaming) roams(i, clients, nodes int) bool {
	switch r {
	case RoamNone:
		return false
	case RoamAll, RoamInTurn:
		return true
	}
	group := min(nodes, clients/2)
	return group == 0 || (i/group)%2 == 1
}
