package local

import (
	"errors"
	"fmt"
	"net"
	"net/netip"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
)

const bridgeName = "raftcheck0"

// makeBridge creates the run's network in the supervisor's own network namespace, where the host's
// firewall does not affect it.
func makeBridge() error {
	lo, err := netlink.LinkByName("lo")
	if err != nil {
		return fmt.Errorf("find the loopback device: %w", err)
	}
	attrs := netlink.NewLinkAttrs()
	attrs.Name = bridgeName
	attrs.HardwareAddr = hardwareAddr(hostAddr(1))
	bridge := &netlink.Bridge{LinkAttrs: attrs}
	if err := netlink.LinkAdd(bridge); err != nil {
		return fmt.Errorf("create a bridge: %w", err)
	}
	addr := &netlink.Addr{IPNet: withSubnetMask(hostAddr(1))}
	if err := netlink.AddrAdd(bridge, addr); err != nil {
		return fmt.Errorf("set the address of the bridge: %w", err)
	}
	if err := errors.Join(netlink.LinkSetUp(lo), netlink.LinkSetUp(bridge)); err != nil {
		return fmt.Errorf("set the bridge up: %w", err)
	}
	return nil
}

// connect creates a device eth0 in the network namespace of a process, and connects it to the
// bridge.
func connect(pid int, req request) error {
	ns, err := netns.GetFromPid(pid)
	if err != nil {
		return fmt.Errorf("open its network namespace: %w", err)
	}
	defer ns.Close()
	bridge, err := netlink.LinkByName(bridgeName)
	if err != nil {
		return err
	}
	attrs := netlink.NewLinkAttrs()
	attrs.Name, attrs.MasterIndex = "rc-"+req.Name, bridge.Attrs().Index
	veth := &netlink.Veth{LinkAttrs: attrs, PeerName: "eth0", PeerHardwareAddr: hardwareAddr(req.Addr),
		PeerNamespace: netlink.NsFd(ns)}
	if err := netlink.LinkAdd(veth); err != nil {
		return fmt.Errorf("create a veth pair: %w", err)
	}
	if err := netlink.LinkSetUp(veth); err != nil {
		return err
	}
	inside, err := netlink.NewHandleAt(ns, unix.NETLINK_ROUTE)
	if err != nil {
		return err
	}
	defer inside.Close()
	return configureDevices(inside, req.Addr, req.Nodes)
}

// configureDevices configures the devices of a network namespace. It also adds the hardware
// addresses of all peers, which follow from their IP addresses: the first ARP request could be lost
// while devices come up, and would be repeated only a second later.
func configureDevices(h *netlink.Handle, addr netip.Addr, nodes int) error {
	lo, err := h.LinkByName("lo")
	if err != nil {
		return err
	}
	eth, err := h.LinkByName("eth0")
	if err != nil {
		return err
	}
	err = errors.Join(h.AddrAdd(eth, &netlink.Addr{IPNet: withSubnetMask(addr)}),
		h.LinkSetUp(lo), h.LinkSetUp(eth))
	if err != nil {
		return err
	}
	for n := 1; n < pod.FirstNode+nodes; n++ {
		if n == pod.FirstDriver+pod.MaxDrivers {
			n = pod.FirstNode // skip the unused addresses between the drivers and the nodes
		}
		peer := hostAddr(n)
		if peer == addr {
			continue
		}
		err := h.NeighSet(&netlink.Neigh{LinkIndex: eth.Attrs().Index, Family: unix.AF_INET,
			State: netlink.NUD_PERMANENT, IP: net.IP(peer.AsSlice()), HardwareAddr: hardwareAddr(peer)})
		if err != nil {
			return fmt.Errorf("add the hardware address of %s: %w", peer, err)
		}
	}
	return nil
}

// withSubnetMask returns an address with the mask of the run's network.
func withSubnetMask(a netip.Addr) *net.IPNet {
	return &net.IPNet{IP: net.IP(a.AsSlice()), Mask: net.CIDRMask(24, 32)}
}

// hardwareAddr returns the locally administered hardware address for an IP address.
func hardwareAddr(a netip.Addr) net.HardwareAddr {
	return append(net.HardwareAddr{0x02, 0x42}, a.AsSlice()...)
}
