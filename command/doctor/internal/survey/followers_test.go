package survey

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/raftcheck/raftcheck/harness/clientdriver"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// call is a read as a node of a [relay] gets it.
type call struct {
	node                       string
	isLeader, isAlone, isStale bool
	writes                     int
}

// relay is a store whose read responds as a test says. An empty body stands for an error.
type relay struct {
	counter
	get func(call) string
}

func (r *relay) Do(ctx context.Context, op history.Op) clientdriver.Done {
	result, _ := api.ResultOf(&op)
	op.Type, result.Status, result.Body = history.Ok, 200, []byte("{}")
	if leader, _ := r.cluster.Host(r.leader).State(ctx); result.Name == "add" {
		r.count++
	} else {
		result.Body = []byte(r.get(call{op.Node, op.Node == string(r.leader), leader == cluster.Gone,
			string(result.Args["stale"]) == "true", r.count}))
	}
	if len(result.Body) == 0 {
		op.Type = history.Fail
	}
	op.Value, _ = json.Marshal(result) // it has only valid JSON
	return clientdriver.Done{Op: op}
}

func surveyOfRelay(t *testing.T, get func(call) string) (got *Row) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		store := fake.New(fake.Behaviour{})
		c, err := store.Up(t.Context(), cluster.Spec{System: store, Nodes: 3})
		if err != nil {
			t.Fatal(err)
		}
		result, err := Run(t.Context(), c, &relay{counter{cluster: c, leader: "n1"}, get},
			&api.Description{Pools: map[string][]json.RawMessage{"stale": {[]byte("true"), []byte("false")}},
				Writes: []api.Template{{Name: "add", Weight: 1}},
				Reads: []api.Template{{Name: "get",
					Params: []api.Param{{Name: "stale", Pool: "stale", Optional: true}}}}}, c.Nodes())
		if err := errors.Join(err, c.Down(t.Context())); err != nil {
			t.Fatal(err)
		}
		got = result.Reads[0]
	})
	return got
}

func TestWhoAnswersARead(t *testing.T) {
	// forwarded makes a read that needs the leader, and to which followers add some fields.
	forwarded := func(more func(call) string) func(call) string {
		return func(c call) string {
			if c.isLeader {
				return fmt.Sprintf(`{"n":%d}`, c.writes)
			}
			return map[bool]string{false: fmt.Sprintf(`{"n":%d%s}`, c.writes, more(c))}[c.isAlone]
		}
	}
	for _, c := range []struct {
		name string
		get  func(call) string
		want Row
	}{
		{"followers decline", func(c call) string { return map[bool]string{true: "{}"}[c.isLeader] },
			Row{Follower: Declines}},
		{"only a stale read is local", func(c call) string {
			return map[bool]string{true: "{}"}[c.isStale || !c.isAlone]
		}, Row{Follower: NeedsLeader, AloneWith: &Argument{"stale", []byte("true")}}},
		{"a forwarder names itself", forwarded(func(c call) string { return `,"via":"` + c.node + `"` }),
			Row{Follower: NeedsLeader, Rules: api.Rules{Ignore: []api.Path{"via@200"}}}},
		{"but not in a stale read", forwarded(func(c call) string {
			return map[bool]string{false: `,"via":"` + c.node + `"`}[c.isStale]
		}), Row{Follower: NeedsLeader, Rules: api.Rules{Ignore: []api.Path{"via@200"}}}},
		{"a forwarder drops the query", func(c call) string {
			return map[bool]string{true: `{"more":1,"v":1}`, false: `{"v":1}`}[!c.isStale || !c.isLeader]
		}, Row{Follower: Answers}},
		{"one forwarder adds a field", forwarded(func(c call) string {
			return map[bool]string{true: `,"more":1`}[c.node == "n3"]
		}), Row{Follower: NeedsLeader}},
		{"a forwarder adds state of its own", forwarded(func(c call) string {
			return map[bool]string{true: fmt.Sprintf(`,"seen":%d`, c.node[1])}[c.writes > 0]
		}), Row{Follower: NeedsLeader}},
	} {
		got := surveyOfRelay(t, c.get)
		if diff := cmp.Diff(*got, c.want, cmpopts.EquateEmpty(),
			cmpopts.IgnoreFields(Row{}, "Name", "Sent", "Succeeded", "refusals", "AfterWrites",
				"Advice")); diff != "" {
			t.Errorf("%s (-got +want):\n%s", c.name, diff)
		}
	}
}

func TestAListIsExaminedWhileItIsLongEnough(t *testing.T) {
	for seed := range uint64(10) {
		rng := rand.New(rand.NewPCG(seed, 0))
		got := surveyOfRelay(t, func(c call) string {
			if c.writes < 10 || c.writes > 30 {
				return `{"jobs":[]}`
			}
			return map[bool]string{true: `{"jobs":[1,2,3]}`, false: `{"jobs":[2,3,1]}`}[rng.IntN(4) > 0]
		})
		if want := []api.Path{"jobs@200"}; !cmp.Equal(got.Rules.Unordered, want) {
			t.Errorf("seed %d: got %q, want %q", seed, got.Rules.Unordered, want)
		}
	}
}
