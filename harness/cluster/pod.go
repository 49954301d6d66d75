package cluster

import (
	"context"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/action"
	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/faultinfo/failpoint"
	"github.com/raftcheck/raftcheck/harness/observe/footprint"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// Pod is a host with real processes, and with an agent: a helper process of raftcheck beside the
// node. If the agent fails, the node may end with it.
type Pod interface {
	ManagedHost

	// Unattended returns a channel that is closed when the agent has ended.
	Unattended() <-chan struct{}
	// AgentErr returns why the agent ended, or nil while it runs.
	AgentErr() error
	// CallAgent sends an op to the agent, and decodes the result into out unless that is nil.
	CallAgent(ctx context.Context, op string, args, out any) error

	// StartFirst is like Start, for a node that has never served. It honours [sut.Command.FirstArgs].
	StartFirst(ctx context.Context) error
	// Terminate sends SIGTERM to the node's processes, and kills the processes that still run after
	// timeout. It returns when all processes are gone.
	Terminate(ctx context.Context, timeout time.Duration) error
	// Act carries out an action of the kind Exec, Signal or Start, and returns when it is done. It
	// kills a command that still runs when ctx ends.
	Act(ctx context.Context, a action.Action) error
	// Mail replaces the faults of the messages that the node sends. The map is keyed by receiver:
	// messages to other nodes are not changed, so an empty map heals all faults. Affected messages
	// pass through a relay, so adding or removing a receiver resets the connections to that
	// receiver. The seed decides which messages are affected.
	Mail(ctx context.Context, f sut.Framing, to map[sut.NodeID]wire.MessageFaults, seed uint64) error
	// Mailed returns the message counts by receiver.
	Mailed(ctx context.Context) (map[sut.NodeID]wire.MessageCount, error)

	// Usage returns the resources that the node's processes have used, across restarts. It does not
	// disturb the node, and works while the node is stopped.
	Usage(ctx context.Context) (wire.UsageResult, error)
	// Observe waits until the event happens or ctx ends, and reports whether the event happened.
	// [wire.ObserveArgs] lists the events.
	Observe(ctx context.Context, event string) (seen bool, err error)
	// Footprint returns the ports and the files that the node uses now.
	Footprint(ctx context.Context, args footprint.Args) (footprint.Footprint, error)
	// WhyChildrenUnwatched returns why the agent cannot watch the node's child processes, or "".
	WhyChildrenUnwatched() string
	// LogFiles returns the paths of the files to which the node has logged, each with the reason why
	// some of its lines were not read, or "".
	LogFiles() map[string]string
	// LinesBeforeRestart returns the last lines of the process that crashed at the given time, and
	// whether the node has been started again since then.
	LinesBeforeRestart(exitedAt time.Time) (lines []string, restarted bool)
	// DiskWorked is [Exit.DiskWorked] for the process that is running.
	DiskWorked() bool

	// The methods below need a [Spec] with Disk.

	// BreakDisk replaces the faults of the disk, and returns its counts. The zero DiskFaults heals
	// the disk. Until then, the node is allowed to exit.
	BreakDisk(ctx context.Context, faults wire.DiskFaults) (DiskCounts, error)
	// DiskCounts returns the current counts of the disk.
	DiskCounts(ctx context.Context) (DiskCounts, error)
	// FailPower kills the node's process, and undoes everything that it had not synced.
	FailPower(ctx context.Context, failure wire.CrashArgs) (wire.CrashResult, error)
	// DamageDisk damages the files of a node that is [Gone]. kind is "flip" to invert one bit,
	// "truncate" to shorten one file, or "empty" to remove all files. Until RestoreDisk, the node
	// is allowed to exit.
	DamageDisk(ctx context.Context, kind string, seed uint64) (wire.DamageResult, error)
	// RestoreDisk undoes the damage, if there is any. The node must be [Gone]. All writes since the
	// damage are lost, so the node must not have acknowledged any of them to a client.
	RestoreDisk(ctx context.Context) error
	// CopyDisk returns a consistent snapshot of all files. The node may be running.
	CopyDisk(ctx context.Context) (wire.DiskCopy, error)
	// ReplaceDisk replaces all files of a node that is Gone by the files of a copy, which may be
	// another node's. It is damage like that of DamageDisk.
	ReplaceDisk(ctx context.Context, files wire.DiskCopy) (wire.DamageResult, error)
	// TrapDisk sets a failpoint on the disk, or removes the failpoint if t has no action. It returns
	// the disk operation that hit the failpoint, if any.
	TrapDisk(ctx context.Context, t failpoint.Trap) (failpoint.Hit, error)

	// The methods below serve to start the node on its crash states.

	// Divert ends the node's log, and passes all later lines to onLine.
	Divert(ctx context.Context, onLine func(line []byte)) error
	// Finish kills the node unless it has exited, waits for its last output, and returns its exit.
	Finish(ctx context.Context) (Exit, error)
	// Launched returns the build and the kind of command with which the node currently starts.
	Launched() crashstate.Launch
	// IsWiped reports whether the node has no data, and so cannot start until it joins the cluster.
	IsWiped() bool
}

// UsualPatience is the default timeout for a node to exit after [Term]. It is half of Docker's
// default for a container, and plenty for a store that has already written its data.
const UsualPatience = 5 * time.Second

// DiskCounts counts the operations of a disk. The counts only grow.
type DiskCounts struct{ Writes, Syncs, Errors, Delayed uint64 }
