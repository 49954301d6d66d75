package nemesis

import (
	"context"
	"errors"
	"net/netip"
	"testing"
	"testing/synctest"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// movable is a cluster whose nodes can be moved while they have no process.
type movable struct {
	cluster.Cluster
	away *bool
}

type movableHost struct {
	cluster.Host
	away *bool
}

func (c movable) Host(id sut.NodeID) cluster.Host { return movableHost{c.Cluster.Host(id), c.away} }

func (h movableHost) Move(ctx context.Context, away bool) (netip.Addr, error) {
	if st, _ := h.State(ctx); st != cluster.Gone {
		return netip.Addr{}, errors.New("it still has a process")
	}
	*h.away = away
	return netip.MustParseAddr("10.0.0.212"), nil
}

func TestNodeStartsAtAnotherAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env, away := up(t, 3), false
		env.Cluster = movable{env.Cluster, &away}
		n := injectAll(t, env, Step{ID: 1, Fault: "start-elsewhere", Target: "n2"})
		check := func(wantAway bool) {
			t.Helper()
			if err := checkProcess(t.Context(), env, "n2", cluster.Running); err != nil || away != wantAway {
				t.Errorf("away: %v, want %v; %v", away, wantAway, err)
			}
			if env.majorityWorks() == wantAway { // it may lead where no client finds it
				t.Errorf("away: %v, and service is required: %v", away, env.majorityWorks())
			}
		}
		check(true)
		n.Heal(t.Context())
		check(false)
	})
}
