package network

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
	"github.com/raftcheck/raftcheck/nemesis/agent/netem"
)

// shaper makes the node's outgoing links slow and lossy, in user space: a route sends packets for a
// shaped address to our TUN device, an emulator delays, drops or changes them, and a raw socket
// sends them on. The socket's mark bypasses the route.
//
//	node ─ rule: no mark ─▶ table 0x5246 ─ shaped? ─▶ rcnem0 ─▶ emulator ─ mark ─▶ main table ─▶
//	                                     └ no ──────────────────────────────────▶ main table ─▶
//
// An address that is not shaped has no such route, and no overhead. Existing connections continue.
// If the agent dies, the device and its routes disappear.
type shaper struct {
	mu     sync.Mutex // one change at a time; guards the fields below
	tun    *tun
	device netlink.Link
	shaped map[netip.Addr]wire.Link
}

const (
	shapeDevice   = "rcnem0"
	shapeMark     = 0x5246 // marks packets that have passed the emulator
	shapeTable    = 0x5246 // the routing table of the shaped addresses
	shapePriority = 100    // of the routing rule; it precedes the main table's rule
)

func (s *shaper) family() op.Family {
	return op.Family{Capability: wire.ShapeLinks,
		Needs: "/dev/net/tun, policy routing, CAP_NET_ADMIN, CAP_NET_RAW", Probe: s.probe, Close: s.close,
		Ops: map[string]op.Handler{wire.OpShape: op.WithArgs(s.shape), wire.OpShaped: s.counts}}
}

// probe creates the device. No packet is routed to it.
func (s *shaper) probe() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.open()
}

func (s *shaper) shape(_ context.Context, args wire.ShapeArgs) (any, error) {
	if err := netem.CheckLinks(args.To); err != nil {
		return nil, err
	}
	if args.Seed == 0 {
		args.Seed = rand.Uint64()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.tun == nil && len(args.To) == 0 {
		return wire.ShapeResult{}, nil // nothing has been shaped yet
	}
	if err := s.open(); err != nil {
		return nil, err
	}
	if err := s.apply(args); err != nil {
		return nil, err
	}
	return s.readBack()
}

// apply updates the emulator first and removes routes last, so that every packet that reaches the
// device finds its link in the emulator.
func (s *shaper) apply(args wire.ShapeArgs) error {
	s.tun.shape(args.To, args.Seed)
	for a := range args.To {
		if _, ok := s.shaped[a]; ok {
			continue
		}
		route, err := s.route(a)
		if err == nil {
			err = netlink.RouteReplace(route)
		}
		if err != nil {
			return wire.Errorf(wire.Unverified, "route %v to %s: %v", a, shapeDevice, err)
		}
		s.shaped[a] = args.To[a]
	}
	for a := range s.shaped {
		if l, ok := args.To[a]; ok {
			s.shaped[a] = l
			continue
		}
		err := netlink.RouteDel(&netlink.Route{Dst: hostNet(a), Table: shapeTable,
			LinkIndex: s.device.Attrs().Index, Scope: netlink.SCOPE_LINK})
		if err != nil && !errors.Is(err, unix.ESRCH) {
			return wire.Errorf(wire.Unverified, "remove the route to %v: %v", a, err)
		}
		delete(s.shaped, a)
	}
	return nil
}

// route returns a route that sends packets for addr to the device, with the source address that
// they would have had anyway.
func (s *shaper) route(addr netip.Addr) (*netlink.Route, error) {
	routes, err := netlink.RouteGetWithOptions(addr.AsSlice(),
		&netlink.RouteGetOptions{Mark: shapeMark})
	if err != nil {
		return nil, err
	}
	if len(routes) == 0 || routes[0].Src == nil {
		return nil, fmt.Errorf("there is no route to %v", addr)
	}
	return &netlink.Route{Dst: hostNet(addr), Table: shapeTable, Src: routes[0].Src,
		LinkIndex: s.device.Attrs().Index, Scope: netlink.SCOPE_LINK}, nil
}

func hostNet(a netip.Addr) *net.IPNet {
	return &net.IPNet{IP: a.AsSlice(), Mask: net.CIDRMask(32, 32)}
}

// readBack returns the shaped links, and an error if the kernel's routes differ from them.
func (s *shaper) readBack() (wire.ShapeResult, error) {
	routes, err := netlink.RouteListFiltered(netlink.FAMILY_V4,
		&netlink.Route{Table: shapeTable}, netlink.RT_FILTER_TABLE)
	if err != nil {
		return wire.ShapeResult{}, fmt.Errorf("read the routes: %w", err)
	}
	res := wire.ShapeResult{Installed: map[netip.Addr]wire.Link{}, Counts: s.tun.counts()}
	for _, r := range routes {
		if a, ok := netip.AddrFromSlice(r.Dst.IP.To4()); ok {
			res.Installed[a] = s.shaped[a]
		}
	}
	if !maps.Equal(res.Installed, s.shaped) {
		return res, wire.Errorf(wire.Unverified, "requested traffic shaping for %v, but the kernel "+
			"has routes for %v",
			slices.Collect(maps.Keys(s.shaped)), slices.Collect(maps.Keys(res.Installed)))
	}
	return res, nil
}

func (s *shaper) counts(context.Context, json.RawMessage) (any, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.tun == nil {
		return wire.ShapeResult{}, nil
	}
	return s.readBack()
}

// open creates the device and the routing rule on first use.
func (s *shaper) open() error {
	if s.tun != nil {
		return nil
	}
	t, err := openTUN(shapeDevice, shapeMark)
	if err != nil {
		return wire.Errorf(wire.Unable, "open a TUN device: %v", err)
	}
	dev, err := setUp(shapeDevice)
	if err != nil {
		t.close()
		return wire.Errorf(wire.Unable, "set device %s up: %v", shapeDevice, err)
	}
	if err := netlink.RuleAdd(shapeRule()); err != nil && !errors.Is(err, os.ErrExist) {
		t.close()
		return wire.Errorf(wire.Unable, "add the routing rule: %v", err)
	}
	s.tun, s.device, s.shaped = t, dev, map[netip.Addr]wire.Link{}
	return nil
}

// setUp gives the device the MTU of the other devices and a queue long enough not to drop packets.
func setUp(name string) (netlink.Link, error) {
	dev, err := netlink.LinkByName(name)
	if err != nil {
		return nil, err
	}
	mtu := 1500
	links, err := netlink.LinkList()
	if err != nil {
		return nil, err
	}
	for _, l := range links {
		if l.Type() == "veth" {
			mtu = l.Attrs().MTU
		}
	}
	err = errors.Join(netlink.LinkSetMTU(dev, mtu), netlink.LinkSetTxQLen(dev, netem.MaxWaiting))
	if err == nil {
		err = netlink.LinkSetUp(dev)
	}
	return dev, err
}

// shapeRule returns the rule that sends packets without our mark to the table of shaped links.
func shapeRule() *netlink.Rule {
	r := netlink.NewRule()
	r.Family, r.Priority, r.Table = netlink.FAMILY_V4, shapePriority, shapeTable
	r.Mark, r.Invert = shapeMark, true
	return r
}

// close removes the rule, the device and its routes. Queued packets are lost.
func (s *shaper) close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.tun == nil {
		return nil
	}
	err := netlink.RuleDel(shapeRule())
	if err != nil {
		err = fmt.Errorf("remove the routing rule: %w", err)
	}
	s.tun.close()
	s.tun = nil
	return err
}
