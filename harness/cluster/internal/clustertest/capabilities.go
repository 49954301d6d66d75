package clustertest

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// needCapability returns the host of n1 as the optional interface A, and skips the test if the host
// does not implement A.
func needCapability[A any](t *testing.T, cfg Config, c cluster.Cluster) A {
	t.Helper()
	needPrograms(t, cfg)
	a, ok := c.Host("n1").(A)
	if !ok {
		t.Skipf("the hosts of this runtime do not implement %T", *new(A))
	}
	return a
}

// mustOrSkip fails the test on an error, or skips it if the error is [cluster.Unable].
func mustOrSkip(t *testing.T, err error) {
	t.Helper()
	if _, ok := errors.AsType[cluster.Unable](err); ok {
		t.Skip(err)
	}
	must(t, err)
}

// testCutData drops the data that n2 sends to n1. Data from n1 must still arrive at n2, which shows
// that, unlike in a full cut, n2's acknowledgements get through.
func testCutData(t *testing.T, cfg Config) {
	c, spec := startCluster(t, cfg, 3)
	h := needCapability[cluster.ManagedHost](t, cfg, c)
	awaitPings(t, spec, "n2", "n1")
	awaitPings(t, spec, "n1", "n2")
	dials := lastLook(t, spec, "n1").Dials["n2"]
	mustOrSkip(t, h.CutData(t.Context(), []sut.NodeID{"n2"}))
	awaitSilence(t, spec, "n2", "n1")
	// This takes some seconds, and sends more data than TCP would without acknowledgements.
	for range 30 {
		awaitPings(t, spec, "n1", "n2")
	}
	awaitSilence(t, spec, "n2", "n1")
	awaitDrops(t, c.Host("n1"), "n2", 1)
	if got := lastLook(t, spec, "n1").Dials["n2"]; got != dials {
		t.Errorf("n1 has dialled n2 %d times, want %d", got, dials)
	}
	must(t, c.Host("n1").Cut(t.Context(), []sut.NodeID{"n2"}))
	awaitSilence(t, spec, "n1", "n2")
	must(t, c.Host("n1").Cut(t.Context(), nil)) // the cut for data stays
	awaitPings(t, spec, "n1", "n2")
	awaitSilence(t, spec, "n2", "n1")
	must(t, h.CutData(t.Context(), nil))
	awaitPings(t, spec, "n2", "n1")
}

func testCutClients(t *testing.T, cfg Config) {
	c, spec := startCluster(t, cfg, 2)
	h := needCapability[cluster.ManagedHost](t, cfg, c)
	ask := startDriver(t, c)
	dial := func(n int, want string) {
		t.Helper()
		if got := ask("dial " + addrOf(c.Nodes()[n])); !strings.Contains(got, want) {
			t.Errorf("dial n%d: got %q, want %q", n+1, got, want)
		}
	}
	awaitPings(t, spec, "n2", "n1") // wait until the nodes listen
	awaitPings(t, spec, "n1", "n2")
	dial(0, "connected")
	mustOrSkip(t, h.CutClients(t.Context(), true))
	dial(0, "timeout")
	dial(1, "connected")
	awaitPings(t, spec, "n2", "n1")
	must(t, c.Host("n1").Cut(t.Context(), []sut.NodeID{"n2"})) // an independent cut, healed again
	must(t, c.Host("n1").Cut(t.Context(), nil))
	dial(0, "timeout")
	must(t, h.CutClients(t.Context(), false))
	dial(0, "connected")
}

func testReset(t *testing.T, cfg Config) {
	c, spec := startCluster(t, cfg, 3)
	h := needCapability[cluster.ManagedHost](t, cfg, c)
	awaitPings(t, spec, "n1", "n2")
	awaitPings(t, spec, "n2", "n1")
	awaitPings(t, spec, "n1", "n3")
	before1, before2 := lastLook(t, spec, "n1").Dials, lastLook(t, spec, "n2").Dials
	n, err := h.Reset(t.Context(), []sut.NodeID{"n2"})
	mustOrSkip(t, err)
	if n < 2 {
		t.Errorf("connections reset: got %d, want at least one in each direction", n)
	}
	eventually(t, "both dial again", func() error {
		now1, now2 := lastLook(t, spec, "n1").Dials["n2"], lastLook(t, spec, "n2").Dials["n1"]
		if now1 == before1["n2"] || now2 == before2["n1"] {
			return fmt.Errorf("n1 dialled %d times, n2 %d", now1, now2)
		}
		return nil
	})
	awaitPings(t, spec, "n1", "n2")
	awaitPings(t, spec, "n2", "n1")
	if got := lastLook(t, spec, "n1").Dials["n3"]; got != before1["n3"] {
		t.Errorf("n1 has dialled n3 %d times, want %d", got, before1["n3"])
	}
	if o, ok := h.(cluster.Pod); ok {
		observed := make(chan error, 1)
		go func() {
			seen, err := o.Observe(t.Context(), wire.NewConnection)
			if err == nil && !seen {
				err = errors.New("no new connection was observed")
			}
			observed <- err
		}()
		eventually(t, "a new connection is observed", func() error {
			select {
			case err := <-observed:
				mustOrSkip(t, err)
				return nil
			default:
				_, err := h.Reset(t.Context(), []sut.NodeID{"n2"})
				return errors.Join(errors.New("nothing was observed yet"), err)
			}
		})
	}
}

// testShape delays, drops and holds packets from n1 to n2 on an existing connection.
func testShape(t *testing.T, cfg Config) {
	c, spec := startCluster(t, cfg, 3)
	h := needCapability[cluster.ManagedHost](t, cfg, c)
	awaitPings(t, spec, "n1", "n2")
	dials := lastLook(t, spec, "n1").Dials["n2"]
	shape := func(l wire.Link) {
		t.Helper()
		mustOrSkip(t, h.Shape(t.Context(), map[sut.NodeID]wire.Link{"n2": l}, 7))
	}
	const delay = 200 * time.Millisecond
	awaitRTT := func(to sut.NodeID, ok func(time.Duration) bool, what string) {
		t.Helper()
		acked := lastLook(t, spec, "n1").Acked[to]
		eventually(t, what, func() error {
			l := lastLook(t, spec, "n1")
			got := time.Duration(l.RTT[to]) * time.Microsecond
			if l.Acked[to] < acked+5 || !ok(got) {
				return fmt.Errorf("round trip %v, %d of them", got, l.Acked[to]-acked)
			}
			return nil
		})
	}
	isSlow := func(d time.Duration) bool { return d >= delay && d < 10*delay }
	isQuick := func(d time.Duration) bool { return d < delay/2 }
	shape(wire.Link{Delay: delay})
	awaitRTT("n2", isSlow, "n1 to n2, slow")
	awaitRTT("n3", isQuick, "n1 to n3, not slow")
	counts, err := h.Shaped(t.Context())
	must(t, err)
	if counts["n2"].Packets == 0 || len(counts) != 1 {
		t.Errorf("counts: got %+v, want packets to n2 and nothing else", counts)
	}
	shape(wire.Link{Loss: 1})
	awaitSilence(t, spec, "n1", "n2")
	shape(wire.Link{Duplicate: 1, Jitter: time.Millisecond, Rate: 100e6})
	awaitPings(t, spec, "n1", "n2")
	shape(wire.Link{Hold: true})
	awaitSilence(t, spec, "n1", "n2")
	counts, err = h.Shaped(t.Context())
	must(t, err)
	if n := counts["n2"]; n.Lost == 0 || n.Duplicated == 0 || n.Waiting == 0 {
		t.Errorf("counts: got %+v, want some lost, duplicated and waiting", n)
	}
	must(t, h.Shape(t.Context(), nil, 0))
	awaitPings(t, spec, "n1", "n2")
	awaitRTT("n2", isQuick, "n1 to n2, quick again")
	if counts, err = h.Shaped(t.Context()); err != nil || counts["n2"].Waiting != 0 {
		t.Errorf("healed: got %+v, %v, want none waiting", counts, err)
	}
	if got := lastLook(t, spec, "n1").Dials["n2"]; got != dials {
		t.Errorf("n1 has dialled n2 %d times, want %d: the old connection must survive", got, dials)
	}
	if err := h.Shape(t.Context(), map[sut.NodeID]wire.Link{"n2": {Loss: 2}}, 0); err == nil {
		t.Error("a loss of 200 %: got no error")
	}
}

func testFreeze(t *testing.T, cfg Config) {
	c, spec := startCluster(t, cfg, 3)
	f := needCapability[cluster.ManagedHost](t, cfg, c)
	h := c.Host("n1")
	awaitPings(t, spec, "n1", "n2")
	must(t, f.Thaw(t.Context()))
	for range 2 {
		mustOrSkip(t, f.Freeze(t.Context()))
		mustState(t, h, cluster.Stopped)
	}
	awaitSilence(t, spec, "n1", "n2")
	for range 2 {
		must(t, f.Thaw(t.Context()))
		mustState(t, h, cluster.Running)
	}
	awaitPings(t, spec, "n1", "n2")
	must(t, f.Freeze(t.Context()))
	must(t, h.Signal(t.Context(), cluster.Kill)) // must also work while it is frozen
	mustState(t, h, cluster.Gone)
	if x := nextExit(t, c, "killed while frozen"); !x.Asked {
		t.Errorf("killed while frozen: got %+v, want it asked for", x)
	}
	must(t, f.Freeze(t.Context()))
	must(t, f.Thaw(t.Context()))
	must(t, h.Start(t.Context()))
	awaitPings(t, spec, "n1", "n2")
	must(t, f.Freeze(t.Context())) // Down must work with a frozen node
}
