package api

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/history"
)

func TestNormalize(t *testing.T) {
	for _, c := range []struct {
		name, body string
		rules      Rules
		want       string
	}{
		{"keys are sorted, and digits stay", ` {"b":12345678901234567890, "a":1.0}`, Rules{},
			`{"a":1.0,"b":12345678901234567890}`},
		{"text is a string", "404 not found", Rules{}, `"404 not found"`},
		{"JSON lines stay whole", "{}\n{}", Rules{}, `"{}\n{}"`},
		{"invalid bytes stay", "\xff", Rules{}, `"\"\\xff\""`},
		{"a path is not a name at any depth", `{"ts":1,"a":{"ts":2}}`, Rules{Ignore: []Path{"ts"}},
			`{"a":{"ts":2}}`},
		{"a path enters lists and stars", `{"q":{"x":[{"ts":1,"n":1}],"y":{"ts":2}}}`,
			Rules{Ignore: []Path{"q.*.ts"}}, `{"q":{"x":[{"n":1}],"y":{}}}`},
		{"only declared lists are sorted", `{"a":[2,1],"b":[2,1]}`, Rules{Unordered: []Path{"a"}},
			`{"a":[1,2],"b":[2,1]}`},
		{"inner lists and ignored fields come first", `[{"a":1,"t":[3,1]},{"a":0,"t":[2]}]`,
			Rules{Ignore: []Path{"a"}, Unordered: []Path{".", "t"}}, `[{"t":[1,3]},{"t":[2]}]`},
	} {
		if got := string(c.rules.Normalize([]byte(c.body))); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

func randomValue(rng *rand.Rand, depth int) any {
	switch kind := rng.IntN(3); {
	case depth == 0 || kind == 0:
		return []any{nil, 0, 1, "1", true}[rng.IntN(5)]
	case kind == 1:
		list := []any{}
		for range rng.IntN(3) {
			list = append(list, randomValue(rng, depth-1))
		}
		return list
	}
	object := map[string]any{}
	for range rng.IntN(3) {
		object[fmt.Sprint("f", rng.IntN(2))] = randomValue(rng, depth-1)
	}
	return object
}

func TestDiffNamesAFieldExactlyIfResponsesDiffer(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 20_000 {
		a := Response{Body: encode(randomValue(rng, 3))}.Limit(20)
		b := Response{Body: encode(randomValue(rng, 3))}.Limit(20)
		field, differ := Diff(a, b)
		if differ == cmp.Equal(a, b) || differ && field.ValueIn(a) == field.ValueIn(b) {
			t.Fatalf("%+v and %+v: got %v, %t", a, b, field, differ)
		}
	}
}

func TestCapture(t *testing.T) {
	got := Capture([]byte(`{"jobs":[{"id":"a"},{"id":7},{"id":{}},{"id":["b"]}]}`), "jobs.id")
	if want := `["a",7,"b"]`; string(encode(got)) != want {
		t.Errorf("got %s, want %s", encode(got), want)
	}
}

func jobs() *Description {
	job := Param{Name: "job", Pool: "job"}
	label := Param{Name: "label", Pool: "label", Optional: true}
	return &Description{Pools: map[string][]json.RawMessage{"label": {[]byte(`"x"`)}},
		Writes: []Template{{Name: "create", Weight: 2, Params: []Param{label}},
			{Name: "delete", Weight: 2, Params: []Param{job}}},
		Reads: []Template{{Name: "get", Params: []Param{job, label}}}}
}

// serve carries out n requests on a store of jobs, and counts the kinds of request.
func serve(g *Generator, n int) map[string]int {
	kinds, created, exists := map[string]int{}, 0, map[string]bool{}
	for range n {
		op := g.Next()
		result, _ := ResultOf(&op)
		id := string(result.Args["job"])
		isLive, wasCreated := exists[id]
		kind := fmt.Sprintf("%s, label %t", result.Name, result.Args["label"] != nil)
		switch result.Name {
		case "create":
			created++
			newID := fmt.Appendf(nil, `"j-%d"`, created)
			exists[string(newID)], result.Captured = true, map[string][]json.RawMessage{"job": {newID}}
		case "delete":
			kind, result.Refused = fmt.Sprintf("delete, live %t, created %t", isLive, wasCreated), !isLive
			if isLive {
				exists[id] = false
			}
		}
		kinds[kind]++
		op.Type, op.Node, op.Value = history.Ok, "n1", encode(result)
		g.Update(op)
	}
	return kinds
}

func TestRequestsUseLiveDeletedAndFutureIDs(t *testing.T) {
	for seed := range uint64(20) {
		g := NewGenerator(jobs(), rand.New(rand.NewPCG(seed, 0)))
		g.writes = nil // so it chooses among all writes
		kinds := serve(g, 2000)
		for _, want := range []string{"create, label true", "create, label false", "get, label true",
			"delete, live true, created true", "delete, live false, created true",
			"delete, live false, created false"} {
			if kinds[want] == 0 {
				t.Errorf("seed %d: there was no %q in %v", seed, want, kinds)
			}
		}
	}
}

func TestCheckpointsRepeatABoundedSampleOfReads(t *testing.T) {
	g := NewGenerator(jobs(), rand.New(rand.NewPCG(1, 0)))
	if got := g.CheckpointReads(); got != nil {
		t.Errorf("without IDs, got %v", got)
	}
	serve(g, 500)
	first := g.CheckpointReads()
	g.Next()
	if diff := cmp.Diff(g.CheckpointReads(), first); diff != "" || len(first) != maxReadsPerTemplate {
		t.Errorf("got %d reads; the second checkpoint differs:\n%s", len(first), diff)
	}
	if !slices.ContainsFunc(first, func(r Request) bool { return strings.Contains(r.ID(), "label") }) {
		t.Errorf("no read has the optional argument: %v", first)
	}
}

func FuzzNormalizeIsIdempotent(f *testing.F) {
	f.Add([]byte(`{"a":[{"b":2},{"b":1,"c":"<"}]}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		rules := Rules{Ignore: []Path{"*.c"}, Unordered: []Path{"a"}}
		once := rules.Normalize(body)
		if twice := rules.Normalize(once); !slices.Equal(once, twice) {
			t.Errorf("got %s, and then %s", once, twice)
		}
	})
}

func TestEachWriteIsLeftOutOfSomeRuns(t *testing.T) {
	d := &Description{Reads: []Template{{Name: "get"}}, Writes: []Template{{Name: "a", Weight: 1},
		{Name: "b", Weight: 4}, {Name: "c", Weight: 1}}}
	runsWith := map[string]int{}
	for seed := range uint64(100) {
		g, sent := NewGenerator(d, rand.New(rand.NewPCG(seed, 0))), map[string]bool{}
		g.isAccepting = true
		for range 300 {
			r, _ := ResultOf(new(g.Next()))
			sent[r.Name] = true
		}
		for name := range sent {
			runsWith[name]++
		}
	}
	for _, name := range d.WriteNames() {
		if n := runsWith[name]; n < 60 || n > 97 {
			t.Errorf("%d of 100 runs sent %s", n, name)
		}
	}
}
