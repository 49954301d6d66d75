package clustertest

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// Framing implements [sut.Framed]. A testnode sends its name, which has two letters, and then
// repeatedly the time in nanoseconds since 1970, which has 19 digits until the year 2286. Each size
// below includes a newline.
func (System) Framing() sut.Framing {
	return sut.Framing{Port: port, Opening: "n", OpeningSize: 3, HeaderSize: 20}
}

// testMessageFaults duplicates, delays and drops messages from n1 to n2, and no others.
func testMessageFaults(t *testing.T, cfg Config) {
	c, spec := startCluster(t, cfg, 3)
	h := needCapability[cluster.Pod](t, cfg, c)
	awaitPings(t, spec, "n1", "n2")
	setFaults := func(m wire.MessageFaults) {
		t.Helper()
		faults := map[sut.NodeID]wire.MessageFaults{"n2": m}
		mustOrSkip(t, h.Mail(t.Context(), System{}.Framing(), faults, 7))
	}
	setFaults(wire.MessageFaults{Duplicate: 1})
	awaitPings(t, spec, "n1", "n2")
	before := lastLook(t, spec, "n2")
	eventually(t, "n2 receives every message twice", func() error {
		now := lastLook(t, spec, "n2")
		fromN1, fromN3 := now.Recv["n1"]-before.Recv["n1"], now.Recv["n3"]-before.Recv["n3"]
		if fromN1 < 50 || fromN1*2 < fromN3*3 {
			return fmt.Errorf("%d pings from n1, %d from n3", fromN1, fromN3)
		}
		return nil
	})
	setFaults(wire.MessageFaults{Late: 0.5, Delay: 50 * time.Millisecond})
	eventually(t, "messages overtake each other", func() error {
		n, err := h.Mailed(t.Context())
		if err == nil && (n["n2"].Overtaken == 0 || n["n2"].Duplicated == 0 || len(n) != 1) {
			err = fmt.Errorf("got %+v", n)
		}
		return err
	})
	setFaults(wire.MessageFaults{Loss: 1})
	awaitSilence(t, spec, "n1", "n2")
	must(t, c.Host("n1").Signal(t.Context(), cluster.Kill)) // the fault must outlive the node
	must(t, c.Host("n1").Start(t.Context()))
	awaitPings(t, spec, "n3", "n1")
	awaitSilence(t, spec, "n1", "n2")
	testOtherFramings(t, h, spec)
	must(t, h.Mail(t.Context(), sut.Framing{}, nil, 0))
	awaitPings(t, spec, "n1", "n2")
	countsAtHeal, err := h.Mailed(t.Context())
	must(t, err)
	awaitPings(t, spec, "n1", "n2")
	if now, err := h.Mailed(t.Context()); err != nil || now["n2"] != countsAtHeal["n2"] {
		t.Errorf("healed: got %+v, %v, want no more than %+v", now, err, countsAtHeal)
	}
	portless := sut.Framing{HeaderSize: 20}
	err = h.Mail(t.Context(), portless, map[sut.NodeID]wire.MessageFaults{"n2": {}}, 0)
	if _, unable := errors.AsType[cluster.Unable](err); err == nil || unable {
		t.Errorf("a framing without a port: got %v, want it refused", err)
	}
}

// testOtherFramings drops all messages from n1 to n2 with two other framings. With the zero framing
// the relay expects HTTP, does not recognize the pings, and must let them pass. With one message
// per line it must drop them.
func testOtherFramings(t *testing.T, h cluster.Pod, spec cluster.Spec) {
	t.Helper()
	loss := map[sut.NodeID]wire.MessageFaults{"n2": {Loss: 1}}
	before, err := h.Mailed(t.Context())
	must(t, err)
	must(t, h.Mail(t.Context(), sut.Framing{}, loss, 7))
	eventually(t, "the relay does not recognize the connection", func() error {
		n, err := h.Mailed(t.Context())
		if err == nil && n["n2"].Unsplit == before["n2"].Unsplit {
			err = fmt.Errorf("got %+v", n)
		}
		return err
	})
	awaitPings(t, spec, "n1", "n2")
	must(t, h.Mail(t.Context(), sut.Framing{Port: port, Lines: true}, loss, 7))
	awaitSilence(t, spec, "n1", "n2")
}
