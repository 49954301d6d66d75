package harness_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/driver"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/timing"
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
			return driver.NewLocal(test.Spec.System, c.Nodes(), slowly, time.Second, now), nil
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
