package harness_test

import (
	"context"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/clientdriver"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/workloads"
)

// refusingClients fails the operations that refuses selects, from the time of the first fault on.
type refusingClients struct {
	harness.Clients
	now     func() time.Duration
	refuses func(history.Op) bool
}

const firstFaultAt = 10 * time.Second

func (c refusingClients) Do(ctx context.Context, op history.Op) clientdriver.Done {
	if c.now() < firstFaultAt+time.Second/2 || !c.refuses(op) {
		return c.Clients.Do(ctx, op)
	}
	time.Sleep(time.Millisecond)
	op.Type, op.Error, op.Time = history.Fail, "not ready", c.now()
	return clientdriver.Done{Op: op}
}

// runRefusing pauses n3 twice in a store with a recovery limit of 80 s, whose outages take two
// minutes to prove.
func runRefusing(t *testing.T, work time.Duration, refuses func(history.Op) bool,
	proved ...class.Class,
) *history.History {
	t.Helper()
	dir := t.TempDir()
	test, closeHistory := newTest(t, dir, fake.Behaviour{}, 1)
	times := timing.New(timing.Settings{Work: work, Planned: true,
		Recovery: timing.Limit{Value: 80 * time.Second}}, timing.Store{})
	test.Timing = func() timing.Timing { return times }
	test.Degradations = func(context.Context) []class.Class { return proved }
	rng := rand.New(rand.NewPCG(1, 1))
	ops := workloads.Register{}.Operations(rng, workloads.Load{Keys: 2})
	test.Operations, test.Final = generator.Stagger(50, rng, ops), ops.Final
	clients := test.Clients
	test.Clients = func(ctx context.Context, c cluster.Cluster, now func() time.Duration,
	) (harness.Clients, error) {
		inner, err := clients(ctx, c, now)
		return refusingClients{inner, now, refuses}, err
	}
	test.Nemesis = func(at harness.Site) (harness.Nemesis, error) {
		return nemesis.New(&nemesis.Env{Cluster: at.Cluster, System: test.Spec.System, Admin: at.Clients},
			nemesis.Schedule{Steps: []nemesis.Step{
				{ID: 1, Fault: "pause", Target: "n3", At: firstFaultAt, For: time.Second},
				{ID: 2, Fault: "pause", Target: "n3", At: 2 * firstFaultAt, For: time.Second},
			}}, at.Start, test.Log)
	}
	h := recorded(t, dir, test, closeHistory)
	h.Header.RecoveryLimit = times.RecoveryLimit
	return h
}

func TestAStuckNodeIsAwaitedOnce(t *testing.T) {
	for _, work := range []time.Duration{25 * time.Second, 150 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			h := runRefusing(t, work, func(op history.Op) bool { return op.Node == "n3" })
			res := check.Recovery{}.Check(t.Context(),
				&check.Input{History: h, Promises: check.PromisesOf(h)})
			if res.Validity != check.Invalid || res.Findings[0].Class != string(class.Stuck) {
				t.Errorf("work of %v: got %v (%s), want a stuck node", work, res.Validity, res.Reason)
			}
			if end := h.Ops.End(); end > 3*time.Minute {
				t.Errorf("work of %v: the run took %v, want at most three minutes", work, end)
			}
		})
	}
}

func TestOnlyUnprovedDegradationIsWatchedAgain(t *testing.T) {
	for proved, want := range map[class.Class]int{class.LowSuccessRate: 1, class.HighLatency: 2} {
		synctest.Test(t, func(t *testing.T) {
			h := runRefusing(t, 25*time.Second, func(op history.Op) bool {
				return !op.OnlyReads() && time.Now().UnixMilli()%1000 >= 250
			}, proved)
			if got := int(h.Ops.End() / (2 * time.Minute)); got != want {
				t.Errorf("with %s proved, the run took %v; want %d watches", proved, h.Ops.End(), want)
			}
		})
	}
}
