// Package simulated is the runtime of a run that is recorded inside a simulation; see package
// simulation. The tracer creates the sandboxes of the nodes, and serves as the agent of each.
// Clients run in the harness itself.
package simulated

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/cluster/local"
	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
	"github.com/raftcheck/raftcheck/harness/sut/rights"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// ClientAddr returns the address of the harness.
func ClientAddr() netip.Addr { return pod.Address(sandbox.Subnet(), pod.FirstDriver) }

// Abilities returns the capabilities that faults need, and says which are missing.
func Abilities() (all []wire.Ability) {
	for _, name := range []string{wire.SignalProcesses, wire.CutLinks, wire.ResetLinks,
		wire.ShapeLinks, wire.RelayMessages, wire.SkewClocks, wire.SkewMonotonic,
		wire.FreezeProcesses} {
		all = append(all, wire.Ability{Name: name})
	}
	return append(all,
		wire.Ability{Name: wire.BreakDisks, Missing: "the runtime sim has no disk faults"},
		wire.Ability{Name: wire.LimitNodes, Missing: errNoLimits.Error()})
}

var errNoLimits = errors.New("computing takes no time in the runtime sim")

// Runtime starts clusters in the simulation of which this process is the first.
type Runtime struct {
	// Images is nil if the nodes are programs of this machine.
	Images *Images
}

var _ cluster.Runtime = Runtime{}

// Name implements [cluster.Runtime].
func (Runtime) Name() string { return rights.Simulated }

// Check implements [cluster.Runtime].
func (Runtime) Check(ctx context.Context) error { return Call(ctx, wire.OpPing, nil, nil) }

// Call sends the tracer an op that is about no node, and decodes the result into out.
func Call(ctx context.Context, op string, args, out any) error {
	conn, err := dial(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	return wire.NewClient(conn, conn).Call(ctx, op, args, out)
}

func dial(ctx context.Context) (net.Conn, error) {
	conn, err := (&net.Dialer{}).DialContext(ctx, "unix", sandbox.TracerSocket)
	if err != nil {
		return nil, fmt.Errorf("reach the tracer of the simulation: %w", err)
	}
	return conn, nil
}

// Up implements [cluster.Runtime]. Without r.Images, spec.Image is the name of a program that the
// tracer knows.
func (r Runtime) Up(ctx context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	check := local.CheckSpec
	if r.Images != nil {
		check = local.CheckNamespaces
	}
	if err := check(spec); err != nil {
		return nil, err
	}
	c := &simulatedCluster{Set: pod.NewSet(spec, sandbox.Subnet())}
	if err := c.up(ctx, spec, r.Images); err != nil {
		err = c.Refused(ctx).Explain(fmt.Errorf("bring up run %s: %w", spec.Run, err))
		return nil, errors.Join(err, c.Down(ctx))
	}
	return c, nil
}

func (c *simulatedCluster) up(ctx context.Context, spec cluster.Spec, images *Images) error {
	for _, p := range slices.Concat(c.All(), c.Services()) {
		n := &node{Pod: p}
		p.Runner, c.nodes = n, append(c.nodes, n)
	}
	if images != nil {
		if err := c.assignContainers(ctx, spec, images); err != nil {
			return err
		}
	}
	err := pod.Each(ctx, slices.Concat(c.All(), c.Services()),
		func(ctx context.Context, p *pod.Pod) error { return p.Runner.(*node).create(ctx, spec) })
	if err != nil {
		return err
	}
	return pod.Each(ctx, append(c.Pods(c.Nodes()...), c.Services()...),
		func(ctx context.Context, p *pod.Pod) error {
			if images != nil {
				return p.Runner.(*node).container.boot(ctx)
			}
			return p.Boot(ctx)
		})
}

// simulatedCluster implements [cluster.Managed].
type simulatedCluster struct {
	*pod.Set
	nodes []*node // including spares, and then the other services
	down  sync.Once
}

// Collect implements [cluster.Cluster].
func (c *simulatedCluster) Collect(context.Context, string) error {
	for _, n := range c.nodes {
		n.pipes.Drain()
	}
	return nil
}

// Down implements [cluster.Cluster].
func (c *simulatedCluster) Down(context.Context) (err error) {
	c.down.Do(func() {
		c.StopExits()
		for _, n := range c.nodes {
			err = errors.Join(err, n.remove())
		}
	})
	return err
}
