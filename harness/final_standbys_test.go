package harness_test

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/clientdriver"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/standby"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/workloads"
)

type withStandbys struct{ sut.System }

func (withStandbys) Serves() string         { return "leader" }
func (withStandbys) Fill(c *capability.Set) { c.ReadsStandbys = true }

// standbyRun returns a run in which the primary n1 always reads 1. A read on a standby returns
// valueAt of the time, or fails if that is negative. It always fails for refusedKey.
func standbyRun(t *testing.T, valueAt func(seconds int) int, refusedKey string) *history.History {
	t.Helper()
	dir := t.TempDir()
	test, closeHistory := newTest(t, dir, fake.Behaviour{}, 1)
	test.TimeLimit, test.Nemesis = time.Second, nil
	test.Spec.System = withStandbys{test.Spec.System}
	test.Clients = func(
		_ context.Context, c cluster.Cluster, now func() time.Duration,
	) (harness.Clients, error) {
		do := func(ctx context.Context, _ sut.Conn, op history.Op) history.Op {
			if op.Node == "n1" {
				return workloads.Complete(op, true, 1, nil)
			}
			value := valueAt(int(now().Seconds()))
			if standby.Record(ctx, true) && value >= 0 && op.Key != refusedKey {
				return workloads.Complete(op, true, value, nil)
			}
			return workloads.Complete(op, true, nil, standby.ErrReadOnly)
		}
		return clientdriver.NewLocal(test.Spec.System, c.Nodes(), do, time.Second, now), nil
	}
	return recorded(t, dir, test, closeHistory)
}

func TestStandbysAreComparedWithThePrimary(t *testing.T) {
	switchAt := func(at, before, after int) func(int) int {
		return func(seconds int) int {
			if seconds < at {
				return before
			}
			return after
		}
	}
	type outcome struct{ Differs, Stuck, Unreadable bool }
	for name, c := range map[string]struct {
		valueAt    func(int) int
		refusedKey string
		want       outcome
	}{
		"it lags":              {switchAt(15, 0, 1), "", outcome{}},
		"it is cloned again":   {switchAt(45, -1, 1), "", outcome{}},
		"it advances slowly":   {func(s int) int { return 5 - s/10 }, "", outcome{}},
		"it stopped replaying": {switchAt(0, 0, 0), "", outcome{Differs: true, Stuck: true}},
		"it still advances":    {func(s int) int { return 2 + s/10 }, "", outcome{Differs: true}},
		"it goes down":         {switchAt(10, 0, -1), "", outcome{Differs: true, Unreadable: true}},
		"it refuses a key":     {switchAt(0, 1, 1), "k0", outcome{Differs: true, Unreadable: true}},
		"other keys differ":    {switchAt(0, 0, 0), "k0", outcome{Differs: true, Stuck: true}},
	} {
		synctest.Test(t, func(t *testing.T) {
			h := standbyRun(t, c.valueAt, c.refusedKey)
			got, want := map[string]outcome{}, map[string]outcome{}
			for i := 2; i <= 5; i++ {
				want[fmt.Sprint("n", i)] = c.want
			}
			for op := range h.Ops.All() {
				var s standby.Comparison
				if op.F == standby.Observation && json.Unmarshal(op.Value, &s) == nil {
					stuck := s.Unchanged >= timing.StallLimit(h.Header.RecoveryLimit)
					got[op.Node] = outcome{s.Unmatched > 0, stuck, s.Error != ""}
				}
				if op.Type == history.Ok && op.Node != "n1" {
					t.Fatalf("%s: a read on a standby counts as service: %+v", name, op)
				}
			}
			if diff := cmp.Diff(got, want); diff != "" {
				t.Errorf("%s (-got +want):\n%s", name, diff)
			}
		})
	}
}
