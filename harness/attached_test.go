package harness_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"path/filepath"
	"strings"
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
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/nemesis"
)

// runningStore is a fake store that claims to be running already.
type runningStore struct{ *fake.Store }

func (runningStore) Attached() *attachspec.Cluster { return &attachspec.Cluster{} }

// remoteClients adds the troubles of a running cluster to the responses of a fake store.
type remoteClients struct {
	harness.Clients
	now func() time.Duration

	boot         time.Duration // for how long n1 is silent after its kill
	lingers      bool          // n1 still reports a status for a second after its kill
	otherWriters bool          // no two nodes report the same index
	refuses      func(history.Op) bool
}

// killTime is when [runAttached] kills n1.
const killTime = 3 * time.Second

func (c *remoteClients) isBooting(node string) bool {
	since := c.now() - killTime - time.Second
	return node == "n1" && since > 0 && since < c.boot
}

func (c *remoteClients) Do(ctx context.Context, op history.Op) clientdriver.Done {
	if c.isBooting(op.Node) || c.refuses != nil && c.refuses(op) {
		time.Sleep(50 * time.Millisecond)
		op.Type, op.Error, op.Time = history.Fail, "refused", c.now()
		return clientdriver.Done{Op: op}
	}
	return c.Clients.Do(ctx, op)
}

func (c *remoteClients) Status(ctx context.Context, id sut.NodeID) (sut.Status, error) {
	if c.isBooting(string(id)) {
		return sut.Status{}, errors.New("refused")
	}
	if since := c.now() - killTime; c.lingers && id == "n1" && since > 0 && since <= time.Second {
		return sut.Status{ID: id, Role: "follower", Leader: "n2"}, nil
	}
	st, err := c.Clients.Status(ctx, id)
	if c.otherWriters {
		st.Applied += uint64(c.now()/time.Millisecond)*10 + uint64(id[1])
	}
	return st, err
}

// runAttached makes a run that kills n1, and later pauses n2. It needs a synctest bubble.
func runAttached(t *testing.T, clients remoteClients) (*history.History, error) {
	t.Helper()
	dir := t.TempDir()
	test, closeHistory := newTest(t, dir, fake.Behaviour{}, 1)
	store, connect := test.Spec.System.(*fake.Store), test.Clients
	limit := timing.Limit{Value: 10 * time.Second}
	times := timing.New(timing.Settings{Work: 10 * time.Second, Planned: true, Recovery: limit,
		Availability: limit, Boot: 90 * time.Second, Steps: 2}, timing.Store{})
	test.Spec.System, test.Spec.LogDir = runningStore{store}, dir
	test.Operations = generator.Stagger(25, rand.New(rand.NewPCG(1, 1)), test.Operations)
	test.Readers = harness.Readers{Rate: 5, Rand: rand.New(rand.NewPCG(1, 2))}
	test.Timing = func() timing.Timing { return times }
	test.Clients = func(ctx context.Context, c cluster.Cluster, now func() time.Duration,
	) (_ harness.Clients, err error) {
		clients.now = now
		clients.Clients, err = connect(ctx, c, now)
		return &clients, err
	}
	test.Nemesis = func(at harness.Site) (harness.Nemesis, error) {
		env := &nemesis.Env{Cluster: at.Cluster, System: store, Admin: at.Clients, Note: at.Note}
		n, err := nemesis.New(env, nemesis.Schedule{Steps: []nemesis.Step{
			{ID: 1, Fault: "kill", Target: "n1", At: killTime, For: 2 * time.Second},
			{ID: 2, Fault: "pause", Target: "n2", At: 7 * time.Second, For: time.Second},
		}}, 0, test.Log)
		if err == nil {
			n.Follow(times.Faults, at.Works, at.Recovered)
		}
		return n, err
	}
	outcome, failed := harness.Run(t.Context(), test)
	if err := errors.Join(<-outcome.TornDown, closeHistory()); err != nil {
		t.Fatal(err)
	}
	h, err := history.ReadFile(filepath.Join(dir, "history.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	h.Header.Faults, h.Header.LeaderChange = nil, false
	h.Header.Attached = &history.Attached{BootLimit: times.Faults.Boot}
	return h, failed
}

func TestARunningClusterGetsOnlyTheTimeThatItNeeds(t *testing.T) {
	for _, tc := range []struct {
		name    string
		clients remoteClients
		want    check.Validity
		faults  int
		within  time.Duration
	}{
		{"a fast store", remoteClients{}, check.Valid, 2, 20 * time.Second},
		{"other clients write", remoteClients{otherWriters: true}, check.Valid, 2, 20 * time.Second},
		{"a boot takes a minute", remoteClients{boot: time.Minute}, check.Valid, 2, 85 * time.Second},
		{"a dying node responds", remoteClients{boot: time.Minute, lingers: true}, check.Valid, 2,
			85 * time.Second},
		{"a node never returns", remoteClients{boot: time.Hour}, check.Invalid, 1, 3 * time.Minute},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h, err := runAttached(t, tc.clients)
				if err != nil {
					t.Fatal(err)
				}
				in := &check.Input{History: h, Promises: check.PromisesOf(h)}
				v := check.Judge(t.Context(), in, check.Stock())
				if v.Validity != tc.want || len(h.Faults()) != tc.faults || h.Ops.End() > tc.within {
					t.Errorf("got %v (%s) with %d faults after %v, want %v with %d within %v", v.Validity,
						v.Reason, len(h.Faults()), h.Ops.End(), tc.want, tc.faults, tc.within)
				}
			})
		})
	}
}

func TestAnUnhealthyRunningClusterGetsNoFault(t *testing.T) {
	for want, refuses := range map[string]func(history.Op) bool{
		"accepted no write":    func(op history.Op) bool { return !op.OnlyReads() },
		"n2 served no request": func(op history.Op) bool { return op.Node == "n2" },
	} {
		synctest.Test(t, func(t *testing.T) {
			h, err := runAttached(t, remoteClients{refuses: refuses})
			if err == nil || !strings.Contains(err.Error(), want) || len(h.Faults()) > 0 {
				t.Errorf("got %v and %d faults, want %q and no fault", err, len(h.Faults()), want)
			}
		})
	}
}
