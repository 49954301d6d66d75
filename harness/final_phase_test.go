package harness_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/clientdriver"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/workloads"
)

func TestFinalReadsOfASlowStoreFinish(t *testing.T) {
	slowly := func(ctx context.Context, conn sut.Conn, op history.Op) history.Op {
		time.Sleep(500 * time.Millisecond)
		return workloads.Register{}.Do(ctx, conn, op)
	}
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		test, closeHistory := newTest(t, dir, fake.Behaviour{}, 1)
		test.TimeLimit, test.Overtime, test.Nemesis = 20*time.Second, 0, nil
		test.RecoverLimit = time.Second
		test.Clients = func(
			_ context.Context, c cluster.Cluster, now func() time.Duration,
		) (harness.Clients, error) {
			return clientdriver.NewLocal(test.Spec.System, c.Nodes(), slowly, time.Second, now), nil
		}
		if missing := check.FinalReads(recorded(t, dir, test, closeHistory)); missing != "" {
			t.Error(missing)
		}
	})
}

func TestARunEndsAtItsDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		test, closeHistory := newTest(t, dir, fake.Behaviour{}, 1)
		test.Nemesis = nil
		test.Timing = func() timing.Timing {
			return timing.Timing{Work: time.Minute, RecoveryLimit: time.Second, Deadline: 5 * time.Second}
		}
		h := recorded(t, dir, test, closeHistory)
		if end := h.Ops.End(); end > 6*time.Second {
			t.Errorf("the run ended after %v, want 5 s", end)
		}
		res := check.Coverage{}.Check(t.Context(), &check.Input{History: h})
		if res.Validity != check.Unknown || !strings.Contains(res.Reason, "deadline") {
			t.Errorf("got %v (%s), want unknown because of the deadline", res.Validity, res.Reason)
		}
	})
}

// laggingClients reports the applied index of n3 as a function of the time.
type laggingClients struct {
	harness.Clients
	applied func() uint64
}

func (c laggingClients) Status(ctx context.Context, id sut.NodeID) (sut.Status, error) {
	st, err := c.Clients.Status(ctx, id)
	if id == "n3" {
		st.Applied = min(st.Applied, c.applied())
	}
	st.Digest = ""
	return st, err
}

func TestAFollowerMustCatchUpButMayBeSlow(t *testing.T) {
	for name, c := range map[string]struct {
		entriesPerSecond float64
		want             check.Validity
		says             string
	}{
		"stuck":    {0, check.Invalid, "n3 never caught up: its applied index stayed at 5"},
		"too slow": {0.2, check.Unknown, "n3 was still catching up"},
		"slow":     {5, check.NotObservable, "no fault was recorded"},
	} {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			test, closeHistory := newTest(t, dir, fake.Behaviour{}, 1)
			test.TimeLimit, test.Overtime, test.Nemesis = 5*time.Second, 0, nil
			clients := test.Clients
			test.Clients = func(
				ctx context.Context, at cluster.Cluster, now func() time.Duration,
			) (harness.Clients, error) {
				inner, err := clients(ctx, at, now)
				applied := func() uint64 { return 5 + uint64(now().Seconds()*c.entriesPerSecond) }
				return laggingClients{inner, applied}, err
			}
			h := recorded(t, dir, test, closeHistory)
			in := &check.Input{History: h, Promises: check.PromisesOf(h)}
			res := check.Recovery{}.Check(t.Context(), in)
			if res.Validity != c.want || !strings.Contains(res.Reason, c.says) {
				t.Errorf("%s: got %v (%s), want %v (%s)", name, res.Validity, res.Reason, c.want, c.says)
			}
			gaveUp := len(timeline.Observed(h, timeline.GaveUp)) > 0
			if gaveUp == (name == "slow") || h.Ops.End() < 16*time.Second {
				t.Errorf("%s: the run took %v, and recorded that it gave up: %t", name, h.Ops.End(), gaveUp)
			}
		})
	}
}
