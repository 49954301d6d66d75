package doctor

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/observe/footprint"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// inspectLimit bounds the inspection of the nodes at the end of a run.
const inspectLimit = 30 * time.Second

// node holds the results of inspecting a node.
type node struct {
	sut.Node
	footprint.Footprint
	service      string  // in the Compose file, or ""
	exposedPorts []int   // the ports that the Compose file names
	dataDir      string  // the directory that disk faults affect, or ""
	syncs        *uint64 // the number of fsyncs in dataDir; nil if they cannot be counted
	storeID      string  // what the node calls itself, or ""
	// trial is the best result that [SystemCheck.tryPorts] got from the nodes of this node's kind, and
	// trialPort is the port that gave it.
	trial     trialResult
	trialPort uint16
	refusals  []string // the first lines of its log about files that it could not use
}

// ports returns, in order, the ports that other containers can reach.
func (n node) ports() (ports []uint16) {
	for _, l := range n.Listens {
		if !l.Addr().IsLoopback() {
			ports = append(ports, l.Port())
		}
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}

// inspect returns the ports and the written files of all nodes.
func inspect(ctx context.Context, c cluster.Cluster, system sut.System) []node {
	ctx, cancel := context.WithTimeout(ctx, inspectLimit)
	defer cancel()
	all := c.Nodes()
	nodes := make([]node, len(all))
	var wg sync.WaitGroup
	for i, self := range all {
		n := &nodes[i]
		n.Node = self
		n.dataDir = system.Command(self, all).DataDir
		if d := deploy.Of(system); d != nil {
			n.service, n.dataDir, n.exposedPorts = d.Nodes[i].Origin, d.Nodes[i].Data, d.Nodes[i].Ports
		}
		wg.Go(func() {
			n.syncs = n.readFootprint(ctx, c.Host(n.ID),
				footprint.Args{Data: n.dataDir, Elsewhere: true}).Syncs
		})
	}
	wg.Wait()
	return nodes
}

// readFootprint records the ports and the written files of a node, and returns its resource usage.
// If that fails, it records the reason in the footprint.
func (n *node) readFootprint(
	ctx context.Context, host cluster.Host, args footprint.Args,
) (u wire.UsageResult) {
	h, ok := host.(cluster.Pod)
	if !ok {
		n.Unseen = "this runtime cannot inspect nodes"
		return u
	}
	var err error
	if n.Footprint, err = h.Footprint(ctx, args); err == nil {
		u, err = h.Usage(ctx)
	}
	if err != nil {
		n.Unseen = err.Error()
	}
	return u
}

// awaitStall waits until the boot has stalled, and returns false if ctx ends first. The boot has
// stalled if all of this holds for a whole period: some node listens on a port, no port opens or
// closes, no node is busy, and mayIdle returns false.
func awaitStall(
	ctx context.Context, c cluster.Cluster, period time.Duration, mayIdle func() bool,
) bool {
	var (
		idleSince time.Time
		ports     map[sut.NodeID][]uint16             // the open ports at idleSince
		used      = map[sut.NodeID]wire.UsageResult{} // the usage at idleSince
	)
	for ; ctx.Err() == nil; wait.Sleep(ctx, period/10) {
		portsNow, usedNow := map[sut.NodeID][]uint16{}, map[sut.NodeID]wire.UsageResult{}
		var listens, busy bool
		for _, self := range c.Nodes() {
			var n node
			usedNow[self.ID] = n.readFootprint(ctx, c.Host(self.ID), footprint.Args{})
			portsNow[self.ID] = n.ports()
			listens = listens || len(n.ports()) > 0
			busy = busy || hasWorked(used[self.ID], usedNow[self.ID], period)
		}
		looksStalled := listens && !busy && maps.EqualFunc(portsNow, ports, slices.Equal)
		if !looksStalled || mayIdle() {
			idleSince, ports, used = time.Now(), portsNow, usedNow
		} else if time.Since(idleSince) >= period {
			return ctx.Err() == nil
		}
	}
	return false
}

// hasWorked reports whether a node did enough between two samples to be busy for a period. Waiting
// counts too, since on a busy machine a node gets little CPU time, and mostly waits for a CPU or
// for its disk.
func hasWorked(a, b wire.UsageResult, period time.Duration) bool {
	return b.CPU-a.CPU > period/10 || b.Waited-a.Waited+b.DiskBusy-a.DiskBusy > period/2
}
