//go:build linux && amd64

package tracer

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
	"github.com/raftcheck/raftcheck/harness/observe/outside"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/netem"
	"github.com/raftcheck/raftcheck/simulation/internal/network"
)

func (m *machine) networkOps() map[string]op {
	return map[string]op{
		wire.OpCut: atOnce(func(args wire.CutArgs) (wire.CutResult, error) {
			m.host.Cut(args)
			return wire.CutResult{Installed: args.From, Data: args.Data, Dropped: m.host.Dropped()}, nil
		}),
		wire.OpDropped: query(func() wire.DroppedResult {
			return wire.DroppedResult{Dropped: m.host.Dropped()}
		}),
		wire.OpShape: atOnce(func(args wire.ShapeArgs) (wire.ShapeResult, error) {
			if err := netem.CheckLinks(args.To); err != nil {
				return wire.ShapeResult{}, err
			}
			m.host.Shape(args)
			return m.host.Shaped(), nil
		}),
		wire.OpShaped: query(m.host.Shaped),
		wire.OpReset: atOnce(func(args wire.ResetArgs) (wire.ResetResult, error) {
			return wire.ResetResult{Broken: m.host.Reset(args.Peers)}, nil
		}),
		sandbox.OpRedirect: command(func(args sandbox.RedirectArgs) {
			m.host.Redirect(network.Redirection{Peers: args.Peers, Port: args.Port,
				ListenerPort: args.ListenerPort}, args.Reset)
		}),
		wire.OpMove:     command(func(args wire.MoveArgs) { m.move(args.To) }),
		outside.OpClose: command(func(outside.Network) {}), // it is never open
		outside.OpRefused: query(func() []netip.Addr {
			return slices.SortedFunc(maps.Keys(m.host.Refused), netip.Addr.Compare)
		}),
	}
}

func (m *machine) clockOps() map[string]op {
	return map[string]op{
		wire.OpSkew: atOnce(m.skew), wire.OpClocks: query(m.clocks),
		wire.OpBoot: query(m.clocks), // the clocks belong to the machine, so they are still skewed
	}
}

func (m *machine) skew(args wire.SkewArgs) (wire.ClocksResult, error) {
	var wall, monotonic wire.Skew
	if args.Realtime != nil {
		wall = *args.Realtime
	}
	if args.Monotonic != nil {
		monotonic = *args.Monotonic
	}
	if monotonic.Offset < 0 || wall.Rate < 0 || monotonic.Rate < 0 {
		return wire.ClocksResult{}, wire.Errorf(wire.Refused, "a clock cannot run backwards")
	}
	m.wall.Set(wall.Offset, wall.Rate)
	m.monotonic.Set(m.monotonic.Ahead()+monotonic.Offset, monotonic.Rate)
	return m.clocks(), nil
}

func (m *machine) clocks() (res wire.ClocksResult) {
	for _, p := range m.processes {
		res.Processes = append(res.Processes, wire.Clocks{PID: p.insideID, Name: p.program,
			Patched: true, Read: true, Realtime: m.wall.Ahead(), Monotonic: m.monotonic.Ahead()})
	}
	return res
}
