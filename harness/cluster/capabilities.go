package cluster

import (
	"context"
	"net/netip"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// The interfaces below are optional capabilities of a [Host], found by type assertion. A fault that
// needs a missing capability is skipped. If the kernel or the privileges of the runtime do not
// allow an operation, its method returns [Unable].

// Unable is the error of an operation that the kernel, the engine or the privileges do not allow.
// Nothing was changed.
type Unable struct {
	Err error
	// Later says that the operation may work at another time.
	Later bool
}

func (u Unable) Error() string { return u.Err.Error() }

// Unwrap returns the cause.
func (u Unable) Unwrap() error { return u.Err }

// Attended is a [Host] with an agent, a helper process of raftcheck beside the node. If that
// process fails, the node may end with it.
type Attended interface {
	// Unattended returns a channel that is closed when the helper process has ended.
	Unattended() <-chan struct{}
	// AgentErr returns why the helper process ended, or nil while it runs.
	AgentErr() error
}

// DataCutter cuts links for data only.
type DataCutter interface {
	// CutData drops packets from the given nodes that carry data or open a connection; plain
	// acknowledgements pass. So a link is cut in one direction only, which Cut cannot do with TCP.
	// The nodes replace the nodes of the last call, and are independent of the nodes passed to Cut.
	// Dropped also counts these packets.
	CutData(ctx context.Context, from []sut.NodeID) error
}

// ClientCutter cuts clients off.
type ClientCutter interface {
	// CutClients starts or stops dropping packets from clients. It is independent of Cut.
	CutClients(ctx context.Context, cut bool) error
}

// Resetter resets connections.
type Resetter interface {
	// Reset resets all TCP connections with the given nodes, on both sides, and returns how many
	// there were. Nodes can reconnect at once, so there is nothing to heal.
	Reset(ctx context.Context, peers []sut.NodeID) (int, error)
}

// Terminator gives a slow node more time to exit.
type Terminator interface {
	// Terminate sends SIGTERM to the node's processes, and kills the processes that still run after
	// patience.
	// It returns when all are gone.
	Terminate(ctx context.Context, patience time.Duration) error
}

// UsualPatience is how long a node may take to exit after [Term]: half of what Docker allows a
// container, and plenty for a store that has already written everything.
const UsualPatience = 5 * time.Second

// Doubler starts a node's program twice.
type Doubler interface {
	// Double starts the node's program a second time with the same command and data while the first
	// process runs, or ends that second process. runs says whether it had not exited by itself, and
	// said is the end of its output.
	Double(ctx context.Context, run bool) (runs bool, said string, err error)
}

// Mover gives a node another address.
type Mover interface {
	// Move changes the address of a node that has no process, and returns the new address: the second
	// address of the node if away is set, and otherwise its first address. From then on the node is
	// started with that address in its command. The commands of other nodes, clients and faults keep
	// the first address.
	Move(ctx context.Context, away bool) (netip.Addr, error)
}

// Freezer stops a node's processes without a signal.
type Freezer interface {
	// Freeze suspends all processes at once without their noticing; State is then Stopped. Unlike
	// after Signal, no other process of the node can continue them.
	Freeze(ctx context.Context) error
	// Thaw lets the processes run again.
	Thaw(ctx context.Context) error
}

// The parameters and counts of faults are defined in the protocol of the agents.

// Link describes the faults of the packets from one node to another.
type Link = wire.Link

// LinkCount counts the packets sent over a shaped link.
type LinkCount = wire.LinkCount

// Skew describes how a clock differs from true time.
type Skew = wire.Skew

// Shaper makes the outgoing links of a node slow, lossy or jammed. Existing connections continue.
type Shaper interface {
	// Shape replaces all shaped links of the node; links to nodes that are not in to are not shaped,
	// and an empty map heals all. The seed decides which packets are affected.
	Shape(ctx context.Context, to map[sut.NodeID]Link, seed uint64) error
	// Shaped returns the counts of every link that was ever shaped.
	Shaped(ctx context.Context) (map[sut.NodeID]LinkCount, error)
}

// ClockSkewer skews the clocks that a node's processes read; no other process is affected. The skew
// also applies to processes that are started later, from their first instruction on, until it is
// removed.
type ClockSkewer interface {
	// SkewClocks replaces the skews of both clocks. nil removes a skew: the wall clock shows true
	// time, and the monotonic clock continues at true speed. It returns an error for a skew that the
	// node's program does not support: only Go programs support a skewed monotonic clock.
	SkewClocks(ctx context.Context, wall, monotonic *Skew) error
	// ReadClocks makes the processes read their own clocks, and returns how far the clocks of the
	// first process are ahead of true time.
	ReadClocks(ctx context.Context) (wall, monotonic time.Duration, err error)
}

// Limits bounds the resources of a node. Zero means no limit.
type Limits struct {
	// CPU is a number of CPUs: 0.1 is a tenth of a CPU.
	CPU float64
	// Memory is in bytes. The kernel kills a node that needs more, see [Exit.OOM].
	Memory int64
}

// Limiter limits the resources of a node's processes, across restarts.
type Limiter interface {
	// Limit replaces the limits; the zero value removes them. It returns EBUSY if the node already
	// uses more memory than the limit and the kernel can neither reclaim it nor kill the node.
	Limit(ctx context.Context, l Limits) error
}

// Joiner starts a node as a new member, with an empty disk.
type Joiner interface {
	// Join kills the node's process if there is one, deletes its data, and starts it with cmd. It
	// returns when the process runs. From then on Start uses cmd, too.
	Join(ctx context.Context, cmd sut.Command) error
	// Wipe kills the node's process if there is one, and deletes its data. The node is then like a
	// spare that never joined.
	Wipe(ctx context.Context) error
}

// Upgrader is a node that can switch to the other build of the cluster.
type Upgrader interface {
	// Upgrade makes the node run the image of [Spec.Next] from its next start on, with its existing
	// data. It returns false if there is no such image or the node was upgraded before.
	Upgrade() bool
}
