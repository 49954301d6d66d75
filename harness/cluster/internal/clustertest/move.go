package clustertest

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// testMove starts a node with its data at another address, and then at its first address again.
func testMove(t *testing.T, cfg Config) {
	needPrograms(t, cfg)
	c, spec := startCluster(t, cfg, 2)
	h, original, drive := c.Host("n1"), c.Nodes()[0], startDriver(t, c)
	awaitBoot(t, spec, "n1", 1)
	for i, away := range []bool{true, false} {
		must(t, h.Signal(t.Context(), cluster.Kill))
		addr, err := h.(cluster.ManagedHost).Move(t.Context(), away)
		must(t, err)
		must(t, h.Start(t.Context()))
		awaitBoot(t, spec, "n1", i+2)
		awaitPings(t, spec, "n1", "n2")
		if got := drive("dial " + addrOf(sut.Node{Addr: addr})); got != "connected" {
			t.Errorf("at its address %v: %s", addr, got)
		}
		if got := drive("dial " + addrOf(original)); strings.HasPrefix(got, "error") != away {
			t.Errorf("away %v; at its first address: %s", away, got)
		}
	}
	awaitPings(t, spec, "n2", "n1")
}
