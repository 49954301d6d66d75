package clustertest

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// Framing implements [sut.Framed]. A testnode sends its name, which has two letters, and then
// repeatedly the time in nanoseconds since 1970, which has 19 digits until the year 2286.
func (System) Framing() sut.Framing {
	return sut.Framing{Port: port, Opening: "n", OpeningSize: 3, HeaderSize: 20}
}

// testMessageFaults duplicates, delays and drops messages from n1 to n2, and no others.
func testMessageFaults(t *testing.T, cfg Config) {
	c, spec := up(t, cfg, 3)
	h := ability[cluster.MessageBreaker](t, cfg, c)
	flows(t, spec, "n1", "n2")
	mail := func(m cluster.MessageFaults) {
		t.Helper()
		can(t, h.Mail(t.Context(), System{}.Framing(), map[sut.NodeID]cluster.MessageFaults{"n2": m}, 7))
	}
	mail(cluster.MessageFaults{Duplicate: 1})
	flows(t, spec, "n1", "n2")
	before := last(t, spec, "n2")
	eventually(t, "n2 receives every message twice", func() error {
		now := last(t, spec, "n2")
		doubled, once := now.Recv["n1"]-before.Recv["n1"], now.Recv["n3"]-before.Recv["n3"]
		if doubled < 50 || doubled*2 < once*3 {
			return fmt.Errorf("%d pings from n1, %d from n3", doubled, once)
		}
		return nil
	})
	mail(cluster.MessageFaults{Late: 0.5, Delay: 50 * time.Millisecond})
	eventually(t, "messages overtake each other", func() error {
		n, err := h.Mailed(t.Context())
		if err == nil && (n["n2"].Overtaken == 0 || n["n2"].Duplicated == 0 || len(n) != 1) {
			err = fmt.Errorf("got %+v", n)
		}
		return err
	})
	mail(cluster.MessageFaults{Loss: 1})
	silent(t, spec, "n1", "n2")
	must(t, c.Host("n1").Signal(t.Context(), cluster.Kill)) // the fault must outlive the node
	must(t, c.Host("n1").Start(t.Context()))
	flows(t, spec, "n3", "n1")
	silent(t, spec, "n1", "n2")
	testOtherFramings(t, h, spec)
	must(t, h.Mail(t.Context(), sut.Framing{}, nil, 0))
	flows(t, spec, "n1", "n2")
	healed, err := h.Mailed(t.Context())
	must(t, err)
	flows(t, spec, "n1", "n2")
	if now, err := h.Mailed(t.Context()); err != nil || now["n2"] != healed["n2"] {
		t.Errorf("healed: got %+v, %v, want no more than %+v", now, err, healed)
	}
	portless := sut.Framing{HeaderSize: 20}
	err = h.Mail(t.Context(), portless, map[sut.NodeID]cluster.MessageFaults{"n2": {}}, 0)
	if _, unable := errors.AsType[cluster.Unable](err); err == nil || unable {
		t.Errorf("a framing without a port: got %v, want it refused", err)
	}
}

// testOtherFramings drops the messages from n1 to n2 if they are lines, but not if the relay looks
// for HTTP.
func testOtherFramings(t *testing.T, h cluster.MessageBreaker, spec cluster.Spec) {
	t.Helper()
	loss := map[sut.NodeID]cluster.MessageFaults{"n2": {Loss: 1}}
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
	flows(t, spec, "n1", "n2")
	must(t, h.Mail(t.Context(), sut.Framing{Port: port, Lines: true}, loss, 7))
	silent(t, spec, "n1", "n2")
}
