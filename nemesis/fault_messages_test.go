package nemesis

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// relaying is a cluster in which the relay of n1 reports count for n2 while a fault is active.
type relaying struct {
	cluster.Cluster
	count   wire.MessageCount
	inForce *atomic.Bool
}

func (r relaying) Host(id sut.NodeID) cluster.Host {
	return relayingHost{podOf(r.Cluster.Host(id)), r, id}
}

type relayingHost struct {
	pod
	relay relaying
	id    sut.NodeID
}

func (h relayingHost) Mail(
	_ context.Context, _ sut.Framing, to map[sut.NodeID]wire.MessageFaults, _ uint64,
) error {
	if h.id == "n1" {
		h.relay.inForce.Store(len(to) > 0)
	}
	return nil
}

func (h relayingHost) Mailed(context.Context) (map[sut.NodeID]wire.MessageCount, error) {
	if h.id != "n1" || !h.relay.inForce.Load() {
		return nil, nil
	}
	return map[sut.NodeID]wire.MessageCount{"n2": h.relay.count}, nil
}

func TestAMessageFaultNeedsAnAffectedMessage(t *testing.T) {
	type count = wire.MessageCount
	for _, c := range []struct {
		fault   string
		count   count
		skipped bool
		reason  string // empty if the fault is installed
	}{
		{"messages-loss", count{Messages: 3, Lost: 1, Secret: 1}, false, ""},
		{"messages-late", count{Messages: 3, Delayed: 1}, false, ""},
		{"messages-reorder", count{Messages: 3, Delayed: 1, Overtaken: 1}, false, ""},
		{"messages-reorder", count{Messages: 3, Delayed: 2}, false, "none of 2 delayed messages"},
		{"messages-loss", count{Messages: 3}, true, "none of 3 messages was affected"},
		{"messages-loss", count{Unsplit: 1}, true, "not recognized"},
		{"messages-loss", count{Secret: 1}, true, "TLS"},
		{"messages-loss", count{}, true, "saw no message"},
		{"messages-duplicate", count{Messages: 3, Duplicated: 1}, true, "needs a known format"},
	} {
		t.Run(fmt.Sprintf("%s %+v", c.fault, c.count), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				env, inForce := up(t, 3), new(atomic.Bool)
				env.Cluster = relaying{env.Cluster, c.count, inForce}
				step := Step{ID: 1, Fault: c.fault, Target: All, Seed: 3}
				eff, err := Catalog{}.lookup(c.fault).Inject(t.Context(), env, step)
				if (err == nil) != (c.reason == "") || !strings.Contains(fmt.Sprint(err), c.reason) ||
					Skipped(err) != c.skipped {
					t.Errorf("got %v (skipped: %v), want %q (%v)", err, Skipped(err), c.reason, c.skipped)
				}
				if inForce.Load() == c.skipped || (eff.Evidence != nil) != (err == nil) {
					t.Errorf("in force: %v, with the evidence %v", inForce.Load(), eff.Evidence)
				}
			})
		})
	}
}
