package harness_test

import (
	"context"
	"math/rand/v2"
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
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/workloads"
)

// crippledStore is a store whose writes go wrong from the first fault on, until a restart cures it.
type crippledStore struct {
	harness.Clients
	now      func() time.Duration
	crippled atomic.Bool
	writes   atomic.Int64
	refuses  func(key string, nth int64) bool // it may also sleep
}

func (s *crippledStore) Do(ctx context.Context, op history.Op) clientdriver.Done {
	start := s.now()
	if s.crippled.Load() && !op.OnlyReads() && s.refuses(op.Key, s.writes.Add(1)) {
		op.Type, op.Error, op.Time = history.Fail, "server is busy", s.now()
		return clientdriver.Done{Op: op}
	}
	done := s.Clients.Do(ctx, op)
	done.Op.Start = start
	return done
}

// cripplingNemesis tells a store about its faults.
type cripplingNemesis struct {
	harness.Nemesis
	store *crippledStore
}

func (n cripplingNemesis) Do(ctx context.Context, op history.Op) history.Op {
	n.store.crippled.Store(op.F == "pause")
	return n.Nemesis.Do(ctx, op)
}

// runCrippled pauses a node after two seconds, and plans to kill a node three seconds after that.
func runCrippled(t *testing.T, store *crippledStore) *history.History {
	t.Helper()
	dir := t.TempDir()
	test, closeHistory := newTest(t, dir, fake.Behaviour{}, 1)
	test.TimeLimit, test.Overtime, test.Roaming = 7*time.Second, time.Minute, harness.RoamAll
	rng := rand.New(rand.NewPCG(1, 1))
	ops := workloads.Register{}.Operations(rng, workloads.Load{Keys: 8})
	test.Operations, test.Final = generator.Stagger(300, rng, ops), ops.Final
	clients := test.Clients
	test.Clients = func(ctx context.Context, c cluster.Cluster, now func() time.Duration,
	) (_ harness.Clients, err error) {
		store.now = now
		store.Clients, err = clients(ctx, c, now)
		return store, err
	}
	test.Nemesis = func(at harness.Site) (harness.Nemesis, error) {
		n, err := nemesis.New(&nemesis.Env{Cluster: at.Cluster, System: test.Spec.System,
			Admin: at.Clients, Note: at.Note, Events: &nemesis.Events{}},
			nemesis.Schedule{Steps: []nemesis.Step{
				{ID: 1, Fault: "pause", Target: nemesis.Follower, At: 2 * time.Second, For: time.Second},
				{ID: 2, Fault: "kill", Target: nemesis.Follower, At: 5 * time.Second, For: time.Second},
			}}, at.Start, test.Log)
		return cripplingNemesis{n, store}, err
	}
	test.Readers = harness.Readers{Rate: 10, Rand: rng}
	return recorded(t, dir, test, closeHistory)
}

func TestThePlanWaitsWhileServiceIsDegraded(t *testing.T) {
	for want, refuses := range map[string]func(key string, nth int64) bool{
		"":                 func(string, int64) bool { return false },
		"low success rate": func(_ string, nth int64) bool { return nth%11 != 0 },
		"slow":             func(key string, _ int64) bool { return key == "k1" },
		"high latency":     func(string, int64) bool { time.Sleep(time.Second / 5); return false },
	} {
		synctest.Test(t, func(t *testing.T) {
			h := runCrippled(t, &crippledStore{refuses: refuses})
			in, found := &check.Input{History: h, Promises: check.PromisesOf(h)}, map[string]bool{}
			for _, res := range check.Judge(t.Context(), in, check.Stock()).Results {
				for _, note := range res.Notes {
					t.Log(note)
				}
				if res.Validity == check.Invalid {
					found[res.Findings[0].Class] = true
				}
			}
			if want == "" && len(found) > 0 || want != "" && !found[want] {
				t.Errorf("found %v, want %q", found, want)
			}
			pause, kill := h.Faults()[0], h.Faults()[1]
			if waited := kill.Asked - pause.To; (waited > 3*time.Second) != (want != "") {
				t.Errorf("%q: the second fault came %v after the first", want, waited)
			}
			if lasted := kill.To - kill.Asked; lasted < time.Second*9/10 {
				t.Errorf("%q: the second fault lasted %v, want a second", want, lasted)
			}
		})
	}
}
