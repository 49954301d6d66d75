package survey

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/raftcheck/raftcheck/harness/clientdriver"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// moment is what a response may depend on.
type moment struct {
	node, leader, writer string
	term, writes         int
	age                  time.Duration // of the last write
}

// objects is a store whose write creates the object job-1. The read "info" shows the term, and the
// read "get" responds as a test says. An empty body stands for a 404 with a timestamp.
type objects struct {
	counter
	writer  string
	written time.Time
	get     func(moment) string
}

func (o *objects) Do(_ context.Context, op history.Op) clientdriver.Done {
	result, _ := api.ResultOf(&op)
	op.Type, result.Status, result.Body = history.Ok, 200, []byte("{}")
	switch result.Name {
	case "add":
		o.count, o.writer, o.written = o.count+1, op.Node, time.Now()
		result.Captured = map[string][]json.RawMessage{"job": {api.Quote("job-1")}}
	case "info":
		result.Body = fmt.Appendf(nil, `{"term":%d,"version":1}`, o.term)
	case "get":
		result.Body = []byte(o.get(
			moment{op.Node, string(o.leader), o.writer, o.term, o.count, time.Since(o.written)}))
	}
	if len(result.Body) == 0 {
		result.Status, result.Refused = 404, true
		result.Body = fmt.Appendf(nil, `{"at":%d}`, time.Now().UnixNano())
	}
	op.Value, _ = json.Marshal(result) // it has only valid JSON
	return clientdriver.Done{Op: op}
}

func surveyOfObjects(t *testing.T, settle time.Duration, get func(moment) string) (got *Result) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		store := fake.New(fake.Behaviour{})
		c, err := store.Up(t.Context(), cluster.Spec{System: store, Nodes: 3})
		if err != nil {
			t.Fatal(err)
		}
		got, err = Run(t.Context(), c, &objects{counter: counter{cluster: c, leader: "n1"}, get: get},
			&api.Description{Settle: settle, Writes: []api.Template{{Name: "add", Weight: 1}},
				Reads: []api.Template{{Name: "get"}, {Name: "info"}}}, c.Nodes())
		if err := errors.Join(err, c.Down(t.Context())); err != nil {
			t.Fatal(err)
		}
	})
	return got
}

func TestARuleCoversOnlyWhatShowedIt(t *testing.T) {
	type paths = []api.Path
	// once makes a read that is refused until the object exists.
	once := func(x func(moment) any) func(moment) string {
		return func(m moment) string {
			if m.writes == 0 {
				return ""
			}
			value, _ := json.Marshal(x(m)) // strings and numbers
			return fmt.Sprintf(`{"n":1,"at":%s}`, value)
		}
	}
	ownState := map[string]int{"n1": 7, "n2": 8, "n3": 9}
	for _, c := range []struct {
		name                       string
		get                        func(moment) string
		ignore, namesNode, tooWide paths
		afterWrites                string
	}{
		{name: "the clock of a refusal does not excuse the state",
			get:    once(func(m moment) any { return ownState[m.node] }),
			ignore: paths{"at@404"}, afterWrites: "at varied"},
		{name: "a replica may have stored its own name", namesNode: paths{"by@200"},
			get: func(m moment) string {
				if m.writes == 0 {
					return `{"n":0}`
				}
				return fmt.Sprintf(`{"n":1,"by":%q}`, m.node)
			}},
		{name: "a follower that is wrong from the start",
			afterWrites: "sum varied, and n3 differed from the other nodes", get: func(m moment) string {
				return fmt.Sprintf(`{"n":%d,"sum":%d}`, m.writes, m.writes+ownState[m.node]/9)
			}},
		{name: "a node of another kind", ignore: paths{"zone@200"}, get: func(m moment) string {
			return fmt.Sprintf(`{"n":%d,"zone":%d}`, m.writes, ownState[m.node]/9)
		}},
		{name: "an object exists only during the writes",
			ignore: paths{"at@404", "left@200", "at@200"}, get: func(m moment) string {
				if m.writes < 5 || m.writes > 8 {
					return ""
				}
				return fmt.Sprintf(`{"n":1,"at":%q,"left":%d}`, m.node, time.Hour-m.age)
			}},
		{name: "a value names the node", ignore: paths{"at@404", "at@200"},
			get: once(func(m moment) any { return "http://" + m.node })},
		{name: "a value names the leader", ignore: paths{"at@404", "at@200"},
			get: once(func(m moment) any { return m.leader })},
		{name: "the node that took the write is state", ignore: paths{"at@404"},
			get: once(func(m moment) any { return m.writer })},
		{name: "a name does not excuse the rest of a value",
			get:    once(func(m moment) any { return fmt.Sprint(m.node, ownState[m.node]) }),
			ignore: paths{"at@404"}, afterWrites: "at varied"},
		{name: "a change with the leader may be a bug", ignore: paths{"at@404"},
			get: once(func(m moment) any { return m.term })},
		{name: "unless it repeats the term", ignore: paths{"term@200"}, get: func(m moment) string {
			return fmt.Sprintf(`{"n":%d,"term":%d}`, m.writes, m.term*min(m.writes, 1))
		}},
		{name: "a countdown", ignore: paths{"at@404", "at@200"},
			get: once(func(m moment) any { return 3600 - m.age/time.Second })},
		{name: "a rule would hide all that writes change", ignore: paths{"by@200"},
			tooWide: paths{"text@200"}, get: func(m moment) string {
				return fmt.Sprintf(`{"by":%q,"text":"%d on %[1]s","v":1}`, m.node, m.writes)
			}},
		{name: "also if a clock is in the same text", tooWide: paths{"text@200"},
			get: func(m moment) string {
				return fmt.Sprintf(`{"text":"%sat %d","v":1}`, strings.Repeat("job, ", m.writes),
					time.Now().Unix())
			}},
		{name: "writes change nothing, so the rules hide nothing", ignore: paths{"by@200", "now@200"},
			get: func(m moment) string {
				return fmt.Sprintf(`{"by":%q,"now":%d,"v":1}`, m.node, time.Now().Unix())
			}},
		{name: "a text becomes the payload", tooWide: paths{"data@200"}, get: func(m moment) string {
			if m.writes == 0 {
				return fmt.Sprintf(`{"data":"nothing on %s","n":0}`, m.node)
			}
			return `{"data":{"a":1},"n":1}`
		}},
		{name: "a star would cover the sibling of an ID", ignore: paths{"at@404"},
			tooWide: paths{"at.*@200"},
			get:     once(func(m moment) any { return map[string]any{"job-1": m.age, "total": 1} })},
	} {
		result := surveyOfObjects(t, 0, c.get)
		row := result.Reads[0]
		info := result.Reads[1]
		got := []paths{row.Rules.Ignore, row.NamesNode, row.TooWide, info.Rules.Ignore}
		want := []paths{c.ignore, c.namesNode, c.tooWide, {"term@200"}}
		if text := row.AfterWrites.String(); (len(row.AfterWrites) > 0 || c.afterWrites != "") &&
			text != c.afterWrites {
			t.Errorf("%s: after writes, %s; want %q", c.name, text, c.afterWrites)
		}
		if !cmp.Equal(got, want, cmpopts.EquateEmpty()) || row.Varies || result.Settle != 0 {
			t.Errorf("%s: got %q, want %q; varies: %t, settle: %v", c.name, got, want, row.Varies,
				result.Settle)
		}
	}
}

func TestAnExpiryIsNoFieldToIgnore(t *testing.T) {
	for lifetime := 300 * time.Millisecond; lifetime < 14*time.Second; lifetime += time.Second / 3 {
		get := func(m moment) string { // one object lives a second, and another one longer
			live := 0
			for _, d := range []time.Duration{time.Second, lifetime} {
				if m.writes > 0 && m.age < d {
					live++
				}
			}
			return fmt.Sprintf(`{"live":%d,"total":%d}`, live, m.writes)
		}
		got := surveyOfObjects(t, 0, get)
		least := max(lifetime, longestLifetime)
		if row := got.Reads[0]; got.Settle < least || got.Settle > least+3*time.Second ||
			row.Varies || len(row.Rules.Ignore) > 0 {
			t.Errorf("lifetime %v: got settle %v and %+v", lifetime, got.Settle, row)
		}
		if again := surveyOfObjects(t, got.Settle, get).Settle; again != 0 {
			t.Errorf("lifetime %v: got %v after %v was saved", lifetime, again, got.Settle)
		}
	}
}
