package cluster

import (
	"context"
	"net/netip"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// The interfaces below are optional capabilities of a [Host], found by type assertion. A fault that
// needs a missing capability is skipped. If the kernel or the privileges of the runtime do not
// allow an operation, its method returns [Unable].

// Unable is the error of an operation that the kernel, the engine or the privileges do not allow.
// Nothing was changed.
type Unable struct {
	Err error
	// Later is true if the obstacle is temporary, so that a later attempt may succeed.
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
	// CutData drops packets from the given nodes that carry data or open a connection, and lets
	// plain acknowledgements pass. Data therefore still flows in the other direction, whereas Cut
	// stalls a TCP connection in both. Each call replaces the list of the previous call, and does
	// not affect the list passed to Cut. Dropped also counts these packets.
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

// Terminator shuts a node down with a custom timeout, for nodes that are slow to exit.
type Terminator interface {
	// Terminate sends SIGTERM to the node's processes, and kills the processes that still run after
	// timeout. It returns when all processes are gone.
	Terminate(ctx context.Context, timeout time.Duration) error
}

// UsualPatience is the default timeout for a node to exit after [Term]. It is half of Docker's
// default for a container, and plenty for a store that has already written its data.
const UsualPatience = 5 * time.Second

// Doubler starts a node's program twice.
type Doubler interface {
	// Double starts a second process with the node's command and data directory if run is true, and
	// ends that process if run is false. The first process keeps running. running is false if the
	// second process has exited by itself, and output is the end of its output.
	Double(ctx context.Context, run bool) (running bool, output string, err error)
}

// Mover gives a node another address.
type Mover interface {
	// Move changes the address of a node that has no process, and returns the new address: an
	// alternate address if away is true, and otherwise the original address. From then on the node
	// is started with the new address in its command. Other nodes, clients and faults keep using
	// the original address.
	Move(ctx context.Context, away bool) (netip.Addr, error)
}

// Freezer stops a node's processes without a signal.
type Freezer interface {
	// Freeze suspends all processes at once without their noticing; State is then Stopped. Unlike
	// SIGSTOP, a freeze cannot be undone by another process of the node.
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
	// Shape replaces the faults of the node's outgoing links. The map is keyed by receiver: links
	// without an entry work normally, so an empty map heals all links. The seed decides which
	// packets are affected.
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
