package network

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"

	"github.com/vishvananda/netlink"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// changeAddress replaces an address of the node by another address in the same network. It does
// nothing if the node has the new address already.
func changeAddress(_ context.Context, args wire.MoveArgs) (any, error) {
	if !args.From.Is4() || !args.To.Is4() {
		return nil, wire.Errorf(wire.Refused, "move from %v to %v: want IPv4", args.From, args.To)
	}
	from, to := net.IP(args.From.AsSlice()), net.IP(args.To.AsSlice())
	if _, has, err := findAddress(to); has || err != nil {
		return nil, err
	}
	old, has, err := findAddress(from)
	if err != nil || !has {
		return nil, wire.Errorf(wire.Refused, "the node does not have the address %v: %v", from, err)
	}
	link, err := netlink.LinkByIndex(old.LinkIndex)
	if err != nil {
		return nil, err
	}
	routes, err := netlink.RouteList(link, netlink.FAMILY_V4)
	if err != nil {
		return nil, err
	}
	if err := netlink.AddrDel(link, &old); err != nil {
		return nil, wire.Errorf(wire.Unable, "remove the address %v: %v", from, err)
	}
	errs := []error{netlink.AddrAdd(link, &netlink.Addr{IPNet: &net.IPNet{IP: to, Mask: old.Mask}})}
	for _, r := range routes {
		if r.Gw != nil { // the kernel removed it with the address
			errs = append(errs, netlink.RouteReplace(&r))
		}
	}
	if _, has, err := findAddress(to); !has {
		errs = append(errs, fmt.Errorf("the kernel does not list the address %v", to), err)
	}
	return nil, errors.Join(errs...)
}

// findAddress looks for ip among the addresses of all devices.
func findAddress(ip net.IP) (a netlink.Addr, found bool, err error) {
	all, err := netlink.AddrList(nil, netlink.FAMILY_V4)
	at := slices.IndexFunc(all, func(a netlink.Addr) bool { return a.IP.Equal(ip) })
	if at < 0 {
		return a, false, err
	}
	return all[at], true, nil
}
