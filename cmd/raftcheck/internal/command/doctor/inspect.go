package doctor

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/observe/footprint"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/internal/system/deploy"
)

// inspectLimit bounds the last look at the nodes.
const inspectLimit = 30 * time.Second

// node holds the results of inspecting a node.
type node struct {
	sut.Node
	footprint.Footprint
	service string  // in the Compose file, or ""
	exposed []int   // the ports that the Compose file names
	data    string  // the directory that disk faults affect, or ""
	syncs   *uint64 // in data; nil if they cannot be counted here
	storeID string  // what the node calls itself, or ""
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

// inspect looks at all nodes. If elsewhere is set, each node has a separate file system, which can
// be searched.
func inspect(ctx context.Context, c cluster.Cluster, system sut.System, elsewhere bool) []node {
	ctx, cancel := context.WithTimeout(ctx, inspectLimit)
	defer cancel()
	all := c.Nodes()
	nodes := make([]node, len(all))
	var looks sync.WaitGroup
	for i, self := range all {
		n := &nodes[i]
		n.Node, n.data = self, system.Command(self, all).DataDir
		if d := deploy.Of(system); d != nil {
			n.service, n.data, n.exposed = d.Nodes[i].Origin, d.Nodes[i].Data, d.Nodes[i].Ports
		}
		looks.Go(func() {
			n.syncs = n.look(ctx, c.Host(n.ID), footprint.Args{Data: n.data, Elsewhere: elsewhere}).Syncs
		})
	}
	looks.Wait()
	return nodes
}

// look sets the footprint of a node, and returns its usage.
func (n *node) look(ctx context.Context, host cluster.Host, args footprint.Args) (u cluster.Usage) {
	h, ok := host.(interface {
		footprint.Host
		cluster.Metered
	})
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

// awaitStall waits until the nodes have ports, and for a whole period have opened no other port and
// have not worked. It returns false if ctx ends first.
func awaitStall(ctx context.Context, c cluster.Cluster, period time.Duration) bool {
	var (
		since time.Time
		ports string                           // at that time
		used  = map[sut.NodeID]cluster.Usage{} // likewise
	)
	for ; ctx.Err() == nil; wait.Sleep(ctx, period/10) {
		portsNow, usedNow, listens, busy := "", map[sut.NodeID]cluster.Usage{}, false, false
		for _, self := range c.Nodes() {
			var n node
			usedNow[self.ID] = n.look(ctx, c.Host(self.ID), footprint.Args{})
			portsNow += fmt.Sprint(n.ports())
			listens = listens || len(n.ports()) > 0
			busy = busy || hasWorked(used[self.ID], usedNow[self.ID], period)
		}
		if !listens || busy || portsNow != ports {
			since, ports, used = time.Now(), portsNow, usedNow
		} else if time.Since(since) >= period {
			return ctx.Err() == nil
		}
	}
	return false
}

// hasWorked reports whether a node did enough between two samples to be busy for a period. On a
// busy machine it gets little CPU time, and mostly waits for a CPU or for its disk.
func hasWorked(a, b cluster.Usage, period time.Duration) bool {
	return b.CPU-a.CPU > period/10 || b.Waited-a.Waited+b.DiskBusy-a.DiskBusy > period/2
}
