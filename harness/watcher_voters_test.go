package harness_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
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
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/workloads"
)

// pilotedStore is a store of three nodes that may change its own voters.
type pilotedStore struct {
	harness.Clients
	now func() time.Duration

	behaviour fake.Behaviour
	// demotes makes it take the vote from the node that the first fault kills. The node gets it back
	// promoteAfter after the last heal.
	demotes      bool
	promoteAfter time.Duration
	// It does not list its voters from the time hidesFrom until hidesTo.
	hidesFrom, hidesTo time.Duration
	// failsAfterHeal makes it serve no client from the second fault until long after its heal.
	failsAfterHeal bool
}

// The first fault hits a follower. The second begins soon after its heal, and hits the leader.
const secondFaultAt, secondHealAt = 9 * time.Second, 21 * time.Second

func (s *pilotedStore) Members(ctx context.Context, via sut.NodeID) ([]sut.NodeID, error) {
	if s.hidesFrom <= s.now() && s.now() < s.hidesTo {
		return nil, errors.New("no response")
	}
	return s.Clients.Members(ctx, via)
}

func (s *pilotedStore) Do(ctx context.Context, op history.Op) clientdriver.Done {
	if s.failsAfterHeal && secondFaultAt < s.now() && s.now() < secondHealAt+8*time.Second {
		op.Type, op.Time, op.Error = history.Fail, s.now(), "no leader"
		return clientdriver.Done{Op: op}
	}
	return s.Clients.Do(ctx, op)
}

// pilot changes the voters until ctx is done.
func (s *pilotedStore) pilot(ctx context.Context, c cluster.Cluster, store sut.Membership) {
	votesFrom := map[sut.NodeID]time.Duration{}
	for ; s.demotes && ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
		voters := slices.DeleteFunc(c.Nodes(), func(n sut.Node) bool {
			if state, _ := c.Host(n.ID).State(ctx); state == cluster.Gone && s.now() < secondFaultAt {
				votesFrom[n.ID] = secondHealAt + s.promoteAfter
			}
			return s.now() < votesFrom[n.ID]
		})
		for _, n := range voters {
			_ = store.SetMembers(ctx, n, voters) // only a leader with a quorum succeeds
		}
	}
}

// availability returns the result of [check.Availability] for a run on s.
func (s *pilotedStore) availability(t *testing.T, rng *rand.Rand) check.Result {
	dir := t.TempDir()
	test, closeHistory := newTest(t, dir, s.behaviour, 1)
	test.TimeLimit, test.Spec.Nodes, test.Spec.Spares = 32*time.Second, 3, 0
	ops := workloads.Register{}.Operations(rand.New(rand.NewPCG(rng.Uint64(), 3)), workloads.Load{})
	test.Operations = generator.Stagger(50, rand.New(rand.NewPCG(rng.Uint64(), 2)), ops)
	test.Final = ops.Final
	pilotCtx, stop := context.WithCancel(t.Context())
	var piloting sync.WaitGroup
	connect := test.Clients
	test.Clients = func(ctx context.Context, c cluster.Cluster, now func() time.Duration,
	) (_ harness.Clients, err error) {
		s.now = now
		s.Clients, err = connect(ctx, c, now)
		piloting.Go(func() { s.pilot(pilotCtx, c, test.Spec.System.(sut.Membership)) })
		return s, err
	}
	firstAt := 2*time.Second + time.Duration(rng.Int64N(int64(3*time.Second)))
	steps := []nemesis.Step{
		{ID: 1, Fault: "kill", Target: nemesis.Follower, At: firstAt, For: 8*time.Second - firstAt},
		{ID: 2, Fault: []string{"kill", "pause", "partition-leader"}[rng.IntN(3)],
			Target: nemesis.Leader, At: secondFaultAt, For: secondHealAt - secondFaultAt}}
	test.Nemesis = func(at harness.Site) (harness.Nemesis, error) {
		env := &nemesis.Env{Cluster: at.Cluster, System: test.Spec.System, Admin: at.Clients,
			Note: at.Note}
		return nemesis.New(env, nemesis.Schedule{Steps: steps}, at.Start, test.Log)
	}
	if err := os.Mkdir(test.Spec.LogDir, 0o755); err != nil {
		t.Fatal(err)
	}
	out, err := harness.Run(t.Context(), test)
	stop()
	piloting.Wait()
	if err := errors.Join(err, <-out.TornDown, closeHistory()); err != nil {
		t.Fatal(err)
	}
	h, err := history.ReadFile(filepath.Join(dir, "history.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	in := &check.Input{History: h, Promises: check.PromisesOf(h)}
	in.Promises.AvailabilityLimit = 5 * time.Second
	return check.Availability{}.Check(t.Context(), in)
}

func TestQuorumIsCountedWithTheVotersOfTheStore(t *testing.T) {
	const hint = `add "members.list"`
	for _, c := range []struct {
		name  string
		store pilotedStore
		want  check.Validity
		says  string
	}{
		{"fixed voters", pilotedStore{}, check.Valid, ""},
		{"the voters are seen before and after the outage", pilotedStore{demotes: true}, check.Valid,
			"[own voters]"},
		{"the voters are seen only before it",
			pilotedStore{demotes: true, hidesFrom: secondFaultAt, hidesTo: 30 * time.Second},
			check.Unknown, "may have had only"},
		{"the voters are seen only after it",
			pilotedStore{demotes: true, hidesFrom: 2 * time.Second, hidesTo: secondHealAt},
			check.Unknown, "may have had only"},
		{"the voters are never seen", pilotedStore{demotes: true, hidesTo: history.Never},
			check.Invalid, hint},
		{"fixed voters need every node", pilotedStore{behaviour: fake.Behaviour{NeedsAll: true}},
			check.Invalid, "although a quorum was healthy"},
		{"the outage outlasts the heal", pilotedStore{demotes: true, failsAfterHeal: true},
			check.Invalid, "although a quorum was healthy"},
	} {
		for seed := range uint64(6) {
			synctest.Test(t, func(t *testing.T) {
				rng, s := rand.New(rand.NewPCG(seed, 0)), c.store
				s.promoteAfter = 3*time.Second + time.Duration(rng.Int64N(int64(2*time.Second)))
				res := s.availability(t, rng)
				text := res.Reason + strings.Join(res.Notes, "\n")
				for _, f := range res.Findings {
					text += f.Text
				}
				if res.Validity != c.want || !strings.Contains(text, c.says) ||
					strings.Contains(text, hint) != (c.says == hint) {
					t.Errorf("%s, seed %d: got %v, want %v with %q\n%s", c.name, seed, res.Validity, c.want,
						c.says, text)
				}
			})
		}
	}
}
