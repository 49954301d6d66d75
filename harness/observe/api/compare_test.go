package api

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/history"
)

func replyOf(node, body string, upgraded bool) Reply {
	return Reply{Nodes: []string{node}, Upgraded: upgraded,
		Response: Response{Status: 200, Body: []byte(body)}}
}

// comparerAfter returns a comparer that has seen a write with the argument "ann", and reads of the
// old build with the given bodies.
func comparerAfter(bodies ...string) *Comparer {
	c := NewComparer()
	c.Learn(&history.Op{F: Write},
		Result{Request: Request{Args: map[string]json.RawMessage{"name": Quote("ann")}}}, false)
	for _, body := range bodies {
		c.Learn(&history.Op{F: Read, Type: history.Ok},
			Result{Response: replyOf("", body, false).Response}, false)
	}
	return c
}

// compareBothWays compares two replies at one checkpoint, and at two. The results must be equal.
func compareBothWays(t *testing.T, c *Comparer, rules Rules, a, b Reply) Comparison {
	t.Helper()
	at := func(noWrites bool, replies ...Reply) Comparisons {
		r := &Reading{Replies: replies, Rules: rules}
		c.Begin(Checkpoint{NoWrites: noWrites})
		c.Record(r)
		return c.Compare(r)
	}
	at(false, a)
	across, between := at(true, b).Across, at(false, b, a).Between
	if !slices.Equal(across.Fields, between.Fields) || across.NotCompared != between.NotCompared {
		t.Errorf("%s and %s: got %+v across, and %+v between", a.Body, b.Body, across, between)
	}
	return across
}

func TestFieldsNameEachDifferenceInTheSameWayInEveryRun(t *testing.T) {
	for _, c := range []struct{ a, b, want string }{
		{`{"n":1,"m":1}`, `{"n":2,"m":2}`, "m n"},
		{`1`, `2`, "."},
		{`{"a.b":1,"c":1}`, `{"c":1}`, `a\.b`},
		{`{"l":[{"id":1,"s":1},{"id":2,"s":2}]}`, `{"l":[{"id":2,"s":2}]}`, "l"},
		{`{"l":[{"id":1,"s":1},{"id":2,"s":2}]}`, `{"l":[{"id":2,"s":3}]}`, "l l.s"},
		{`[{"id":1},{"id":2}]`, `[{"id":2},{"id":1}]`, "."},
		{`{"j":{"job-7":{"s":1},"ann":{"t":1}}}`, `{"j":{"job-7":{"s":2}}}`, "j.* j.*.s"},
		{`{"sha1":1,"size":1}`, `{"sha1":2,"size":1}`, "sha1"},
	} {
		got := compareBothWays(t, comparerAfter(), Rules{}, replyOf("n1", c.a, false),
			replyOf("n2", c.b, false))
		if strings.Join(got.Fields, " ") != c.want {
			t.Errorf("%s and %s: got %q, want %q", c.a, c.b, got.Fields, c.want)
		}
	}
}

func TestFieldsExistExactlyIfResponsesDiffer(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	for range 20_000 {
		a, b := encode(randomValue(rng, 3)), encode(randomValue(rng, 3))
		got := dataWords{}.fields(Response{Body: a}, Response{Body: b})
		if (len(got) == 0) != slices.Equal(a, b) {
			t.Fatalf("%s and %s: got %q", a, b, got)
		}
	}
}

func TestAChangedFieldShowsBehindAnyNumberOfOtherDifferences(t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 6))
	for range 50 {
		var a, b []any
		n := 1 + rng.IntN(200)
		hidden := rng.IntN(n)
		for i := range n {
			a = append(a, map[string]any{"id": i, "known": 0, "other": 0})
			if i == hidden {
				b = append(b, map[string]any{"id": i, "known": 1, "other": 1})
			} else if rng.IntN(5) > 0 {
				b = append(b, map[string]any{"id": i, "known": 1, "other": 0})
			}
		}
		got := dataWords{}.fields(Response{Body: encode(a)}, Response{Body: encode(b)})
		if !slices.Contains(got, "other") {
			t.Fatalf("element %d of %d: got %q", hidden, n, got)
		}
	}
}

func TestAnUpgradeMayOnlyAddFields(t *testing.T) {
	const old = `{"jobs":[{"id":1},{"id":2}],"users":{}}`
	for body, want := range map[string]string{
		`{"jobs":[{"age":1,"id":2},{"age":2,"id":1}],"more":{"a":1},"users":{}}`: "",
		`{"jobs":[{"age":2},{"id":2}],"users":{}}`:                               "jobs.id",
		`{"jobs":[{"id":1}],"users":{}}`:                                         "jobs",
		`{"jobs":[{"id":1},{"id":2,"owner":"x"}],"users":{}}`:                    "jobs.owner",
		`{"jobs":[{"id":1},{"id":2}],"users":{"ann":1}}`:                         "users.*",
		`{"jobs":[{"id":1},{"id":2}],"users":{"root":1}}`:                        "users.root",
	} {
		c := comparerAfter(`{"jobs":[{"id":1,"owner":"x"}],"users":{"root":1}}`)
		got := compareBothWays(t, c, Rules{Unordered: []Path{"jobs"}}, replyOf("n1", old, false),
			replyOf("n2", body, true))
		if strings.Join(got.Fields, " ") != want || got.NotCompared != "" {
			t.Errorf("%s: got %+v, want %q", body, got, want)
		}
	}
}

func TestAKnownNameWithANewValueMayOrMayNotBeANewField(t *testing.T) {
	const old = `[{"id":1,"size":7},{"id":2}]`
	for body, want := range map[string]string{
		`[{"id":1,"size":7},{"id":2,"size":0}]`: "[] " + string(MayBeAdded),
		`[{"id":1,"size":7},{"id":2,"size":7}]`: "[size] ",
		`[{"id":1,"size":0},{"id":2,"size":0}]`: "[size] ",
	} {
		got := compareBothWays(t, comparerAfter(), Rules{}, replyOf("n1", old, false),
			replyOf("n2", body, true))
		if text := fmt.Sprintf("%v %s", got.Fields, got.NotCompared); text != want {
			t.Errorf("%s: got %q, want %q", body, text, want)
		}
	}
}

func TestWhatWasNotSeenIsNotTheSame(t *testing.T) {
	digest := func(text string, upgraded bool) Reply {
		return Reply{Upgraded: upgraded, Response: Response{Status: 200, Digest: text}}
	}
	missing := Reply{Response: Response{Status: 404, Refused: true}}
	for _, c := range []struct {
		a, b   Reply
		oldHas bool
		want   string
	}{
		{digest("a", false), digest("a", true), true, "[] "},
		{digest("a", false), digest("b", false), true, "[.] "},
		{digest("a", false), replyOf("n2", "[]", true), true, "[] " + string(TooLarge)},
		{digest(Unread, false), digest(Unread, false), true, "[] " + string(TooLarge)},
		{missing, replyOf("n2", "1", true), false, "[] " + string(NewRead)},
		{missing, replyOf("n2", "1", true), true, "[(status)] "},
	} {
		comparer := comparerAfter()
		if c.oldHas {
			comparer = comparerAfter("1")
		}
		got := compareBothWays(t, comparer, Rules{}, c.a, c.b)
		if text := fmt.Sprintf("%v %s", got.Fields, got.NotCompared); text != c.want {
			t.Errorf("%+v and %+v: got %q, want %q", c.a, c.b, text, c.want)
		}
	}
}
