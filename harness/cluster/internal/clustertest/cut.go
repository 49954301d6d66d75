package clustertest

import (
	"fmt"
	"testing"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
)

func testCutOneWay(t *testing.T, cfg Config) {
	c, spec := startCluster(t, cfg, 3)
	h := c.Host("n1")
	if err := h.Cut(t.Context(), []sut.NodeID{"n7"}); err == nil {
		t.Error("cut from a node that does not exist: got no error")
	}
	awaitPings(t, spec, "n2", "n1")
	awaitPings(t, spec, "n3", "n1")
	dials := func() uint64 { return lastLook(t, spec, "n2").Dials["n1"] }
	var dialsBefore uint64
	if cfg.runsPrograms() {
		dialsBefore = dials()
	}
	for range 2 {
		must(t, h.Cut(t.Context(), []sut.NodeID{"n2"}))
	}
	if cfg.runsPrograms() {
		awaitSilence(t, spec, "n2", "n1") // on the existing connection
		awaitPings(t, spec, "n3", "n1")
		dropped := awaitDrops(t, h, "n2", 1)
		if n := dropped["n3"]; n != 0 {
			t.Errorf("%d packets of n3 were dropped, want none", n)
		}
	}
	for range 2 {
		must(t, h.Cut(t.Context(), nil))
	}
	if !cfg.runsPrograms() {
		return
	}
	dropsAtHeal := awaitDrops(t, h, "n2", 1)["n2"]
	awaitPings(t, spec, "n2", "n1")
	if got := dials(); got != dialsBefore {
		t.Errorf("n2 has dialled n1 %d times, want %d: the old connection must survive", got, dialsBefore)
	}
	if got := awaitDrops(t, h, "n2", 1)["n2"]; got != dropsAtHeal {
		t.Errorf("dropped: %d when it healed, %d later", dropsAtHeal, got)
	}
	must(t, h.Cut(t.Context(), []sut.NodeID{"n2", "n3"})) // the count continues
	awaitDrops(t, h, "n2", dropsAtHeal+1)
	awaitDrops(t, h, "n3", 1)
}

// awaitDrops waits until h has dropped at least minimum packets from a sender, and returns the
// counts of all senders.
func awaitDrops(
	t *testing.T, h cluster.Host, from sut.NodeID, minimum uint64,
) map[sut.NodeID]uint64 {
	t.Helper()
	var dropped map[sut.NodeID]uint64
	eventually(t, "dropped packets of "+string(from), func() (err error) {
		if dropped, err = h.Dropped(t.Context()); err == nil && dropped[from] < minimum {
			err = fmt.Errorf("got %d, want %d", dropped[from], minimum)
		}
		return err
	})
	return dropped
}

func testCutOutlivesKill(t *testing.T, cfg Config) {
	needPrograms(t, cfg)
	c, spec := startCluster(t, cfg, 3)
	h := c.Host("n1")
	awaitPings(t, spec, "n2", "n1")
	must(t, h.Cut(t.Context(), []sut.NodeID{"n2"}))
	must(t, h.Signal(t.Context(), cluster.Kill))
	must(t, h.Start(t.Context()))
	awaitBoot(t, spec, "n1", 2)
	awaitPings(t, spec, "n3", "n1")
	if n := lastLook(t, spec, "n1").Recv["n2"]; n != 0 {
		t.Errorf("a restarted node got %d pings over a link that is cut, want none", n)
	}
	must(t, h.Cut(t.Context(), nil))
	awaitPings(t, spec, "n2", "n1")
}
