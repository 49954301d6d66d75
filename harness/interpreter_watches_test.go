package harness_test

import (
	"context"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/clientdriver"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
)

// longWatches are clients whose watches take a minute, and whose other operations take no time.
type longWatches struct {
	harness.Clients
	now func() time.Duration
}

func (c longWatches) Do(_ context.Context, op history.Op) clientdriver.Done {
	if op.F == "watch" {
		time.Sleep(time.Minute)
	}
	op.Type, op.Time = history.Ok, c.now()
	return clientdriver.Done{Op: op}
}

func TestWatchesReachEveryNodeAndHoldUpNoClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, generated := t.TempDir(), 0
		test, closeHistory := newTest(t, dir, fake.Behaviour{}, 1)
		test.TimeLimit, test.Overtime, test.Nemesis, test.Concurrency = 4*time.Second, 0, nil, 1
		test.Operations = generator.Stagger(100, rand.New(rand.NewPCG(1, 1)),
			generator.Func(func() history.Op {
				generated++
				return history.Op{F: []string{"watch", "write"}[generated%2]}
			}))
		connect := test.Clients
		test.Clients = func(ctx context.Context, c cluster.Cluster, now func() time.Duration,
		) (harness.Clients, error) {
			clients, err := connect(ctx, c, now)
			return longWatches{clients, now}, err
		}
		h := recorded(t, dir, test, closeHistory)
		watches := map[string]int{}
		for op := range h.Ops.All() {
			if op.Type == history.Ok && op.F == "watch" {
				watches[op.Node]++
			}
		}
		if generated < 300 {
			t.Errorf("got %d operations, want about 400", generated)
		}
		for _, node := range h.Header.Nodes {
			if watches[node] != 8 {
				t.Errorf("%s got %d watches, want 8", node, watches[node])
			}
		}
	})
}
