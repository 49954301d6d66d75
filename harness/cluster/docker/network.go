package docker

import (
	"context"
	"fmt"
	"hash/fnv"
	"net"
	"net/netip"
	"strings"

	"github.com/docker/docker/api/types/network"
	"github.com/moby/moby/api/types/container"

	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
)

// createNetwork creates the private network of a run with a /24 subnet. Faults depend on fixed
// addresses, so the subnet must be chosen here. Each run starts its search for a free subnet at a
// different subnet.
func (e *Engine) createNetwork(
	ctx context.Context, name string, labels map[string]string, isClosed bool,
) (netip.Prefix, error) {
	var options map[string]string
	if isClosed {
		// An internal network still reaches the services of the engine's machine, unless the bridge has
		// no address.
		options = map[string]string{"com.docker.network.bridge.inhibit_ipv4": "true"}
	}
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
			Driver: "bridge", Internal: isClosed, Options: options, Labels: labels,
			EnableIPv6: new(false), // otherwise the engine's default-network-opts decide
			IPAM: &network.IPAM{Config: []network.IPAMConfig{{
				Subnet: subnet.String(), Gateway: pod.Address(subnet, pod.Gateway).String()}}},
		})
		if err == nil {
			return subnet, e.checkNoIPv6(ctx, name)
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

// checkNoIPv6 returns an error if a network has IPv6. Partitions and the fence filter only IPv4, so
// nodes could pass both unnoticed.
func (e *Engine) checkNoIPv6(ctx context.Context, name string) error {
	found, err := e.cli.NetworkInspect(ctx, name, network.InspectOptions{})
	if err != nil {
		return fmt.Errorf("inspect network %s: %w", name, err)
	}
	if found.EnableIPv6 {
		return &Error{
			Problem: "the engine has enabled IPv6 on the network " + name + ", which faults do not affect",
			Advice:  "turn off IPv6 for new networks in the engine's settings, or use --runtime local"}
	}
	return nil
}

// join puts a container on the run's network.
//
// The engine passes the names that it does not know on to a name server. Some engines do that from
// their own machine, even for an internal network, and a name can carry data. So on a closed
// network that server is the container itself, which does not answer.
func (tb *testbed) join(h *container.HostConfig) {
	h.NetworkMode = container.NetworkMode(tb.network)
	if tb.isClosed {
		h.DNS, h.DNSSearch = []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, 1})}, []string{"."}
	}
}

// emptyNetwork disconnects the containers of a network one after the other. Call it before they
// end. Docker before 28.1 can miscount containers that leave at the same time, and then refuses to
// remove the network until the engine restarts.
//
// It ignores errors: a container may have left by itself, and any other will when it is removed.
func (e *Engine) emptyNetwork(ctx context.Context, name string) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	found, _ := e.cli.NetworkInspect(ctx, name, network.InspectOptions{})
	for id := range found.Containers {
		_ = e.cli.NetworkDisconnect(ctx, name, id, false)
	}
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
