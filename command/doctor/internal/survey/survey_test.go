package survey

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/clientdriver"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// counter is a store that n1 and n2 lead in turn, each until it is paused. n3 misses all writes.
type counter struct {
	harness.Clients
	cluster cluster.Cluster
	mu      sync.Mutex // orders the reads that change the state
	count   int
	term    int
	crashed bool
	leader  sut.NodeID
}

func (c *counter) Status(ctx context.Context, id sut.NodeID) (sut.Status, error) {
	if c.crashed {
		return sut.Status{}, errors.New("connection refused")
	}
	if state, _ := c.cluster.Host(c.leader).State(ctx); state == cluster.Stopped {
		c.leader = map[sut.NodeID]sut.NodeID{"n1": "n2", "n2": "n1"}[c.leader]
		c.term++
	}
	return sut.Status{Role: map[sut.NodeID]string{c.leader: "leader"}[id]}, nil
}

func (c *counter) Do(ctx context.Context, op history.Op) clientdriver.Done {
	result, _ := api.ResultOf(&op)
	op.Type, result.Status, result.Body = history.Ok, 200, []byte("{}")
	leader, err := c.cluster.Host(c.leader).State(ctx)
	c.mu.Lock()
	defer c.mu.Unlock()
	switch name := result.Name; {
	case c.crashed:
		op.Type = history.Fail
	case name == "poison":
		c.crashed = true
	case name == "pop" && leader != cluster.Gone:
		c.count--
		result.Status += c.count & 1
	case name == "add":
		c.count++
	case name == "reset":
		result.Status, result.Refused = 403, true
	case name == "forwarded" && (err != nil || leader == cluster.Gone):
		op.Type = history.Fail
	case name == "count":
		result.Body = fmt.Appendf(nil, `{"node":%q,"leader":%q,"now":%d,"count":%d}`, op.Node, c.leader,
			time.Now().Unix()*int64(min(c.count, 1)), map[string]int{"n1": c.count, "n2": c.count}[op.Node])
	}
	op.Value, _ = json.Marshal(result) // it has only valid JSON
	return clientdriver.Done{Op: op}
}

// surveyOf surveys a [counter] with the write add, the read count, and one more write and read.
func surveyOf(t *testing.T, write, read string) (got *Result) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		store := fake.New(fake.Behaviour{})
		c, err := store.Up(t.Context(), cluster.Spec{System: store, Nodes: 3})
		if err != nil {
			t.Fatal(err)
		}
		got, err = Run(t.Context(), c, &counter{cluster: c, leader: "n1"}, &api.Description{
			Writes: []api.Template{{Name: "add", Weight: 1}, {Name: write, Weight: 1}},
			Reads:  []api.Template{{Name: "count"}, {Name: read}}}, c.Nodes())
		if err := errors.Join(err, c.Down(t.Context())); err != nil {
			t.Fatal(err)
		}
	})
	return got
}

func TestASurveyDoesNotLearnTheBug(t *testing.T) {
	got := surveyOf(t, "reset", "forwarded")
	ignore := func(paths ...api.Path) api.Rules { return api.Rules{Ignore: paths} }
	want := &Result{
		Writes: []*Row{{Name: "add"}, {Name: "reset"}},
		Reads: []*Row{{Name: "count", Rules: ignore("node@200", "leader@200", "now@200"),
			AfterWrites: api.Variation{"count": {Odd: []string{"n3"}, OffLeader: true}},
			Follower:    Answers},
			{Name: "forwarded", Follower: NeedsLeader}}}
	if n := got.Writes[0].Succeeded; n != writeRounds || got.Writes[1].Succeeded > 0 {
		t.Errorf("add succeeded %d times, and reset %d times", n, got.Writes[1].Succeeded)
	}
	if diff := cmp.Diff(got, want, cmpopts.EquateEmpty(),
		cmpopts.IgnoreFields(Row{}, "Sent", "Succeeded", "refusals")); diff != "" {
		t.Errorf("(-got +want):\n%s", diff)
	}
	if refusal := got.Writes[1].TypicalRefusal(); refusal != "403 {}" {
		t.Errorf("the typical refusal is %q", refusal)
	}
}

func TestASurveyDoesNotIgnoreTheStateThatAReadChanges(t *testing.T) {
	got := surveyOf(t, "reset", "pop")
	if count, pop := got.Reads[0], got.Reads[1]; slices.Contains(count.Rules.Ignore, "count@200") ||
		!pop.Varies {
		t.Errorf("got %+v and %+v", count, pop)
	}
}

func TestASurveyNamesTheWriteThatStopsTheNode(t *testing.T) {
	if got := surveyOf(t, "poison", "forwarded").FatalWrite; got == nil || got.Name != "poison" {
		t.Errorf("got %v", got)
	}
}

func TestARefusalDoesNotShowThatAFollowerAnswersAlone(t *testing.T) {
	if got := surveyOf(t, "other", "reset").Reads[1].Follower; got != "" {
		t.Errorf("got %q", got)
	}
}
