package nemesis

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// movable is a cluster whose nodes can be moved while they have no process.
type movable struct {
	cluster.Cluster
	away *bool
}

type movableHost struct {
	pod
	away *bool
}

func (c movable) Host(id sut.NodeID) cluster.Host {
	return movableHost{podOf(c.Cluster.Host(id)), c.away}
}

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

// slowStarter is an [Admin] whose nodes do not respond before a time.
type slowStarter struct {
	Admin
	readyAt time.Time
}

func (s slowStarter) Status(ctx context.Context, id sut.NodeID) (sut.Status, error) {
	if time.Now().Before(s.readyAt) {
		return sut.Status{}, errors.New("connection refused")
	}
	return s.Admin.Status(ctx, id)
}

// doubled is a cluster that records when a second process first starts.
type doubled struct {
	cluster.Cluster
	at *time.Time
}

type doubledHost struct {
	pod
	at *time.Time
}

func (c doubled) Host(id sut.NodeID) cluster.Host {
	return doubledHost{podOf(c.Cluster.Host(id)), c.at}
}

func (h doubledHost) Double(_ context.Context, run bool) (running bool, output string, err error) {
	if run && h.at.IsZero() {
		*h.at = time.Now()
	}
	return false, "address already in use", nil
}

func TestSecondProcessStartsOnlyAfterTheFirstResponds(t *testing.T) {
	for _, boot := range []time.Duration{0, time.Second, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			env, doubledAt := up(t, 3), time.Time{}
			readyAt := time.Now().Add(boot)
			env.Cluster, env.Admin = doubled{env.Cluster, &doubledAt}, slowStarter{env.Admin, readyAt}
			plan := Schedule{Steps: []Step{{ID: 1, Fault: "start-twice", Target: "n2"}}}
			n, err := New(env, plan, 0, slog.New(slog.DiscardHandler))
			if err != nil {
				t.Fatal(err)
			}
			got := act(t, n)
			if boot > verifyTimeout {
				if got.Outcome != SkippedFault || !doubledAt.IsZero() {
					t.Errorf("boot of %v: got %+v, want no second process", boot, got)
				}
			} else if got.Outcome != Installed || doubledAt.Before(readyAt) {
				t.Errorf("boot of %v: got %+v at %v, want a second process after %v", boot, got, doubledAt,
					readyAt)
			}
		})
	}
}
