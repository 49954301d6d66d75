package cluster

import (
	"context"
	"io"
	"net/netip"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/outside"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// Runtimes differ in the interfaces below, which callers find by type assertion:
//
//	runtime         its Cluster is a         its Hosts are
//	attach          [Attached]               [ClockSkewer]s
//	fake            [Managed]                [ManagedHost]s
//	docker, local   [Managed], [DriverHost]  [Pod]s
//
// A fault that needs a missing interface is skipped. If the kernel or the privileges of the runtime
// do not allow an operation, its method returns [Unable].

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

// Attached is a [Cluster] that was already running, and that the commands of a system file control.
type Attached interface {
	Cluster
	// Maintain injects or heals a custom fault of the system file. task names the fault's action.
	Maintain(ctx context.Context, id sut.NodeID, task string) error
	// ReportExit sends the exit of a node to the channel of Exits, unless the run has ended.
	ReportExit(x Exit)
	// Fail ends the run with err. It is called when a command reported success but had no effect.
	Fail(err error)
	// Gone returns a channel that is closed when a command has failed or the run has ended.
	Gone() <-chan struct{}
	// Err returns why the channel of Gone was closed, or nil while the channel is open.
	Err() error
}

// Managed is a [Cluster] that raftcheck has created.
type Managed interface {
	Cluster
	// Spares returns the nodes that were not started, in order. The caller owns the slice. Their
	// state is Gone until [ManagedHost.Join].
	Spares() []sut.Node
	// Refused returns the other hosts that the cluster has tried to reach.
	Refused(ctx context.Context) outside.Attempts
}

// AllNodes returns the nodes of a cluster, followed by its spares. The caller owns the slice.
func AllNodes(c Cluster) []sut.Node {
	if managed, ok := c.(Managed); ok {
		return append(c.Nodes(), managed.Spares()...)
	}
	return c.Nodes()
}

// DriverHost is a [Cluster] that can run the client driver inside its network. Clients of any
// other Cluster run in the harness itself.
type DriverHost interface {
	// Driver starts the client driver and returns its standard input and output. Closing the
	// stream ends the driver.
	Driver(ctx context.Context) (io.ReadWriteCloser, error)
}

// ClockSkewer skews the clocks that a node's processes read; no other process is affected. The skew
// also applies to processes that are started later, from their first instruction on, until it is
// removed.
type ClockSkewer interface {
	// SkewClocks replaces the skews of both clocks. nil removes a skew: the wall clock shows true
	// time, and the monotonic clock continues at true speed. It returns an error for a skew that the
	// node's program does not support: only Go programs support a skewed monotonic clock.
	SkewClocks(ctx context.Context, wall, monotonic *wire.Skew) error
	// ReadClocks makes the processes read their own clocks, and returns how far the clocks of the
	// first process are ahead of true time.
	ReadClocks(ctx context.Context) (wall, monotonic time.Duration, err error)
}

// ManagedHost is a host of a [Managed] cluster.
type ManagedHost interface {
	Host
	ClockSkewer

	// CutData drops packets from the given nodes that carry data or open a connection, and lets
	// plain acknowledgements pass. Data therefore still flows in the other direction, whereas Cut
	// stalls a TCP connection in both. Each call replaces the list of the previous call, and does
	// not affect the list passed to Cut. Dropped also counts these packets.
	CutData(ctx context.Context, from []sut.NodeID) error
	// CutClients starts or stops dropping packets from clients. It is independent of Cut.
	CutClients(ctx context.Context, cut bool) error
	// Reset resets all TCP connections with the given nodes, on both sides, and returns how many
	// there were. Nodes can reconnect at once, so there is nothing to heal.
	Reset(ctx context.Context, peers []sut.NodeID) (int, error)
	// Shape replaces the faults of the node's outgoing links. The map is keyed by receiver: links
	// without an entry work normally, so an empty map heals all links. The seed decides which
	// packets are affected.
	Shape(ctx context.Context, to map[sut.NodeID]wire.Link, seed uint64) error
	// Shaped returns the counts of every link that was ever shaped.
	Shaped(ctx context.Context) (map[sut.NodeID]wire.LinkCount, error)

	// Freeze suspends all processes at once without their noticing; State is then Stopped. Unlike
	// SIGSTOP, a freeze cannot be undone by another process of the node.
	Freeze(ctx context.Context) error
	// Thaw lets the processes run again.
	Thaw(ctx context.Context) error
	// Limit replaces the limits; the zero value removes them. It returns EBUSY if the node already
	// uses more memory than the limit and the kernel can neither reclaim it nor kill the node.
	Limit(ctx context.Context, l Limits) error
	// Double starts a second process with the node's command and data directory if run is true, and
	// ends that process if run is false. The first process keeps running. running is false if the
	// second process has exited by itself, and output is the end of its output.
	Double(ctx context.Context, run bool) (running bool, output string, err error)
	// Crash kills the node's processes without recording the kill, so that the exit is reported like
	// the exit of a node that died by itself.
	Crash(ctx context.Context) error

	// Move changes the address of a node that has no process, and returns the new address: an
	// alternate address if away is true, and otherwise the original address. From then on the node
	// is started with the new address in its command. Other nodes, clients and faults keep using
	// the original address.
	Move(ctx context.Context, away bool) (netip.Addr, error)
	// Join kills the node's process if there is one, deletes its data, and starts it with cmd. It
	// returns when the process runs. From then on Start uses cmd, too.
	Join(ctx context.Context, cmd sut.Command) error
	// Wipe kills the node's process if there is one, and deletes its data. The node is then like a
	// spare that never joined.
	Wipe(ctx context.Context) error
	// Upgrade makes the node run the image of [Spec.Next] from its next start on, with its existing
	// data. It returns false if there is no such image or the node was upgraded before.
	Upgrade() bool
}

// Limits bounds the resources of a node. Zero means no limit.
type Limits struct {
	// CPU is a number of CPUs: 0.1 is a tenth of a CPU.
	CPU float64
	// Memory is in bytes. The kernel kills a node that needs more, see [Exit.OOM].
	Memory int64
}
