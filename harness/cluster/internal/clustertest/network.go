package clustertest

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
)

// testClosedNetwork has a node try other hosts. The cluster must know exactly these hosts.
func testClosedNetwork(t *testing.T, cfg Config) {
	needPrograms(t, cfg)
	c, spec := startCluster(t, cfg, 2)
	awaitPings(t, spec, "n1", "n2")
	n1, drive := c.Nodes()[0], startDriver(t, c)
	tell := func(command string) string { return drive("send " + addrOf(n1) + " " + command) }
	gateway := pod.Address(netip.PrefixFrom(n1.Addr, 24), pod.Gateway).String()
	for _, own := range []string{"n2", n1.Addr.String()} {
		if got := tell(fmt.Sprintf("dial %s:%d", own, port)); got != "connected" {
			t.Errorf("dial %s: %s", own, got)
		}
	}
	for _, other := range []string{"n9", "vendor.invalid", gateway} {
		if got := tell("dial " + other + ":9"); !strings.HasPrefix(got, "error") {
			t.Errorf("dial %s: %s", other, got)
		}
	}
	const broadcast = "255.255.255.255"
	if got := tell("emit " + broadcast + ":9"); got != n1.Addr.String() {
		t.Errorf("the route to other hosts begins at %q, want the node's address", got)
	}
	closed := c.(cluster.Managed)
	eventually(t, "the refused hosts", func() error {
		got, want := closed.Refused(t.Context()).Hosts, []string{gateway, broadcast, "vendor.invalid"}
		if !slices.Equal(got, want) {
			return fmt.Errorf("got %q, want %q", got, want)
		}
		return nil
	})
}
