package docker

import (
	"context"
	"fmt"
	"hash/fnv"
	"net"
	"net/netip"
	"strings"

	"github.com/docker/docker/api/types/network"

	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
)

// createNetwork creates the private network of a run with a /24 subnet. Faults depend on fixed
// addresses, so the subnet must be chosen here. Each run starts its search for a free subnet at a
// different subnet.
func (e *Engine) createNetwork(ctx context.Context, name string, labels map[string]string,
) (netip.Prefix, error) {
	h := fnv.New32a()
	_, _ = h.Write([]byte(name))
	begin := int(h.Sum32() % 256)
	var err error
	for i := range 256 {
		subnet := netip.PrefixFrom(netip.AddrFrom4([4]byte{10, 83, byte(begin + i), 0}), 24)
		if inUseHere(subnet) {
			continue
		}
		_, err = e.cli.NetworkCreate(ctx, name, network.CreateOptions{
			Driver: "bridge",
			Labels: labels,
			IPAM: &network.IPAM{Config: []network.IPAMConfig{{
				Subnet: subnet.String(), Gateway: pod.Address(subnet, pod.Gateway).String()}}},
		})
		if err == nil {
			return subnet, nil
		}
		if !isSubnetTaken(err) {
			break
		}
	}
	if err == nil {
		err = fmt.Errorf("every /24 of 10.83.0.0/16 is in use")
	}
	return netip.Prefix{}, fmt.Errorf("create network %s: %w", name, err)
}

// isSubnetTaken reports whether a network could not be created because another network has the same
// addresses. Docker and Podman return that only as text.
func isSubnetTaken(err error) bool {
	text := err.Error()
	return strings.Contains(text, "Pool overlaps") ||
		strings.Contains(text, "subnet") && strings.Contains(text, "is already used")
}

// inUseHere reports whether this machine has an address in the subnet; the engine does not check
// that.
func inUseHere(subnet netip.Prefix) bool {
	addrs, err := net.InterfaceAddrs()
	if err != nil {
		return false
	}
	for _, a := range addrs {
		if p, err := netip.ParsePrefix(a.String()); err == nil && p.Overlaps(subnet) {
			return true
		}
	}
	return false
}
