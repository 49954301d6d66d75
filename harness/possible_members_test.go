package harness_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/clientdriver"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/workloads"
)

// lateStore responds to a membership change with a timeout, and carries it out after delay, unless
// that is 0. If the change adds n6, then n6 leads, and for some seconds no other node serves.
type lateStore struct {
	harness.Clients
	t      *testing.T
	delay  time.Duration
	now    func() time.Duration
	asked  atomic.Bool
	onlyN6 atomic.Bool
}

func (s *lateStore) SetMembers(_ context.Context, via sut.NodeID, want []sut.NodeID) error {
	if s.asked.Swap(true) {
		return sut.Failed(errors.New("another change is in progress"))
	}
	if s.delay == 0 {
		return context.DeadlineExceeded
	}
	time.AfterFunc(s.delay, func() {
		err := s.Clients.SetMembers(s.t.Context(), via, want)
		if slices.Contains(want, "n6") {
			err = errors.Join(err, s.Transfer(s.t.Context(), via, "n6"))
			s.onlyN6.Store(true)
			time.AfterFunc(4*time.Second, func() { s.onlyN6.Store(false) })
		}
		if err != nil {
			s.t.Error(err)
		}
	})
	return context.DeadlineExceeded
}

func (s *lateStore) Do(ctx context.Context, op history.Op) clientdriver.Done {
	if !s.onlyN6.Load() || op.Node == "n6" {
		return s.Clients.Do(ctx, op)
	}
	op.Type, op.Time, op.Error = history.Fail, s.now(), "not the leader"
	return clientdriver.Done{Op: op, Leader: "n6"}
}

// runLateChange returns the history of a run with one membership step on a [lateStore]. The run has
// either roaming clients or probes.
func runLateChange(t *testing.T, do string, delay time.Duration, probes bool) *history.History {
	t.Helper()
	dir := t.TempDir()
	test, closeHistory := newTest(t, dir, fake.Behaviour{}, 1)
	test.TimeLimit = 30 * time.Second
	ops := workloads.Register{}.Operations(rand.New(rand.NewPCG(1, 3)), workloads.Load{})
	test.Operations, test.Final = generator.Stagger(50, rand.New(rand.NewPCG(1, 2)), ops), ops.Final
	if probes {
		test.Roaming, test.Unpaced = harness.RoamNone, ops
	}
	connect := test.Clients
	test.Clients = func(ctx context.Context, c cluster.Cluster, now func() time.Duration,
	) (harness.Clients, error) {
		clients, err := connect(ctx, c, now)
		return &lateStore{Clients: clients, t: t, delay: delay, now: now}, err
	}
	test.Nemesis = func(at harness.Site) (harness.Nemesis, error) {
		env := &nemesis.Env{Cluster: at.Cluster, System: test.Spec.System, Admin: at.Clients,
			Note: at.Note}
		step := nemesis.Step{ID: 1, Fault: "membership-step", Target: nemesis.Follower,
			At: 3 * time.Second, For: time.Second, Params: nemesis.Params{"do": do}}
		return nemesis.New(env, nemesis.Schedule{Steps: []nemesis.Step{step}}, at.Start, test.Log)
	}
	if err := os.Mkdir(test.Spec.LogDir, 0o755); err != nil {
		t.Fatal(err)
	}
	out, err := harness.Run(t.Context(), test)
	if err := errors.Join(err, <-out.TornDown, closeHistory()); err != nil {
		t.Fatal(err)
	}
	h, err := history.ReadFile(filepath.Join(dir, "history.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestAPossibleMemberIsAskedButNotRequired(t *testing.T) {
	const late = 8 * time.Second
	for _, c := range []struct {
		name, do string
		delay    time.Duration
		probes   bool
		required int // the nodes with a final status
	}{
		{"roaming clients find a late joining node", "add", late, false, 6},
		{"probes find a late joining node", "add", late, true, 6},
		{"a joining node is never added", "add", 0, false, 5},
		{"a member is removed late", "remove", late, false, 4},
		{"a member is never removed", "remove", 0, false, 4},
	} {
		synctest.Test(t, func(t *testing.T) {
			h := runLateChange(t, c.do, c.delay, c.probes)
			in := &check.Input{History: h, Promises: check.PromisesOf(h)}
			var served, polled bool
			for op := range h.Ops.All() {
				if op.Node == "n6" && op.Time < 20*time.Second { // the nemesis notices the change later
					served, polled = served || op.Type == history.Ok, polled || op.F == "status"
				}
			}
			if want := c.required == 6; served != want || polled != want {
				t.Errorf("%s: n6 served: %v, has a status: %v, want %v", c.name, served, polled, want)
			}
			if got := len(timeline.Observed(h, "final_status")); got != c.required {
				t.Errorf("%s: %d nodes have a final status, want %d", c.name, got, c.required)
			}
			if last := timeline.Observed(h, history.FinalMembers); last[0].Op.Time > 39*time.Second {
				t.Errorf("%s: the run waited until %v", c.name, last[0].Op.Time)
			}
			for _, checker := range []check.Checker{check.Availability{}, check.Recovery{},
				check.Changes{}, check.ReplicasAgree{}} {
				if r := checker.Check(t.Context(), in); r.Validity != check.Valid {
					t.Errorf("%s: %s is %v: %s", c.name, checker.Name(), r.Validity, r.Reason)
				}
			}
		})
	}
}
