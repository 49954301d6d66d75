package clustertest

import (
	"fmt"
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// testJoin adds a spare node to a cluster of two, and then restarts it with an empty disk.
func testJoin(t *testing.T, cfg Config) {
	c, spec := startClusterWith(t, cfg, 2, func(spec *cluster.Spec) { spec.Spares = 1 })
	r, ok := c.(cluster.Managed)
	if !ok {
		t.Fatal("spares were asked for, but the cluster has no reserve")
	}
	if got, want := sortedIDs(r.Spares()), []sut.NodeID{"n3"}; !slices.Equal(got, want) {
		t.Fatalf("spares: got %v, want %v", got, want)
	}
	if got, want := sortedIDs(c.Nodes()), []sut.NodeID{"n1", "n2"}; !slices.Equal(got, want) {
		t.Fatalf("nodes: got %v, want %v", got, want)
	}
	h := c.Host("n3")
	mustState(t, h, cluster.Gone)
	must(t, h.Signal(t.Context(), cluster.Kill)) // there is nothing to kill
	must(t, h.Cut(t.Context(), []sut.NodeID{"n1"}))
	must(t, c.Host("n1").Cut(t.Context(), []sut.NodeID{"n3"}))
	must(t, h.Cut(t.Context(), nil))
	must(t, c.Host("n1").Cut(t.Context(), nil))
	cmd := spec.System.Command(r.Spares()[0], c.Nodes())
	join := func(boot int) {
		t.Helper()
		must(t, h.(cluster.ManagedHost).Join(t.Context(), cmd))
		mustState(t, h, cluster.Running)
		awaitBoot(t, spec, "n3", boot)
		awaitPings(t, spec, "n3", "n1")
	}
	join(1)
	must(t, h.Signal(t.Context(), cluster.Kill))
	must(t, h.Start(t.Context()))
	awaitBoot(t, spec, "n3", 2)
	join(1) // with an empty disk
	for range 2 {
		must(t, h.(cluster.ManagedHost).Wipe(t.Context()))
		mustState(t, h, cluster.Gone)
	}
	must(t, c.Collect(t.Context(), spec.LogDir)) // must work without any data of the spare
	if cfg.runsPrograms() {
		if err := h.Start(t.Context()); err == nil {
			t.Error("a node starts although its disk was wiped")
		}
	}
	join(1)
	for i := range 3 {
		if x := nextExit(t, c, fmt.Sprint("kill ", i)); x.Node != "n3" || !x.Asked {
			t.Errorf("exit: got %+v, want one of n3 that was asked for", x)
		}
	}
}

// awaitBoot waits until the node logs the given boot number. A testnode counts its starts in a
// file, so the number is 1 on an empty disk.
func awaitBoot(t *testing.T, spec cluster.Spec, id sut.NodeID, boot int) {
	t.Helper()
	if !runsPrograms(spec) {
		return
	}
	eventually(t, fmt.Sprintf("boot %d of %s", boot, id), func() error {
		if l := lastLook(t, spec, id); l.Boot != boot {
			return fmt.Errorf("it has counted %d", l.Boot)
		}
		return nil
	})
}
