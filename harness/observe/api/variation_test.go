package api

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

// variationOf returns the variation of some rounds, and their responses. A round has the bodies of
// n1, n2 and so on, separated by spaces. A star marks the leader.
func variationOf(rounds ...string) (v Variation, all []Response) {
	v = Variation{}
	var before *Reading
	for _, round := range rounds {
		now, leader := &Reading{}, ""
		for i, text := range strings.Fields(round) {
			node := fmt.Sprint("n", i+1)
			body, leads := strings.CutPrefix(text, "*")
			if leads {
				leader = node
			}
			all = append(all, Response{Body: []byte(body)})
			now.Add(Reply{Nodes: []string{node}, Response: all[len(all)-1]})
		}
		NewComparer().AddVariation(v, before, now, leader)
		before = now
	}
	return v, all
}

func TestAdviceHidesNoBug(t *testing.T) {
	// The field n shows the writes, and a digit of a round is the value of the field a.
	short := func(rounds ...string) []string {
		expand := strings.NewReplacer("1", `{"a":1,"n":9}`, "2", `{"a":2,"n":9}`, "3", `{"a":3,"n":9}`)
		for i := range rounds {
			rounds[i] = expand.Replace(rounds[i])
		}
		return rounds
	}
	const ignoreA = "ignore: [a]"
	odd := func(nodes string) string {
		return "a varied, and " + nodes + " differed from the other nodes"
	}
	for _, c := range []struct {
		name       string
		rounds     []string
		text, rule string
	}{
		{"each node has its own value", short("*1 2 3"), "a varied", ignoreA},
		{"a follower is stale", short("*1 1 2"), odd("n3"), ""},
		{"and catches up in steps", short("*3 3 1", "*3 3 2", "*3 3 3"), odd("n3"), ""},
		{"or stays so as the leader", short("*1 1 2", "1 1 *2"), odd("n3"), ""},
		{"two of five are stale", short("*1 1 1 2 2"), odd("n4 and n5"), ""},
		{"one of two is stale", short("1 *2"), odd("n1"), ""},
		{"one leader differs", short("*1 2 2"), odd("n1"), ""},
		{"each leader differs", short("*1 2 2", "2 *1 2"), "a varied", ignoreA},
		{"a clock ticks between two nodes", short("*1 1 2", "*2 2 2", "*3 3 3"), "a varied", ignoreA},
		{"the rule would hide the writes", []string{`*{"n":1} {"n":2} {"n":3}`}, "n varied", ""},
		{"or the body", []string{"*1 2 3"}, "the body varied", ""},
		{"only leaders have the state",
			[]string{`*{"n":9} {"n":0} {"n":0}`, `{"n":0} *{"n":9} {"n":0}`},
			"n varied", "leader: true"},
		{"an order varies", []string{"[1,2]", "[2,1]"}, "the order of the body varied",
			"unordered: [.]"},
		{"and more than the order",
			[]string{`{"a":[1],"n":9}`, `{"a":[1,2],"n":9}`, `{"a":[2,1],"n":9}`},
			"a varied", ignoreA},
		{"two rules", []string{`{"a":[{"b":[1,2]}],"c":1}`, `{"a":[{"b":[2,1]}],"c":2}`},
			"the order of a.b and c varied", "ignore: [c] and unordered: [a.b]"},
		{"a path needs quotes", []string{`{"k1":{"a":1}}`, `{"k1":{"a":2}}`}, "*.a varied",
			`ignore: ["*.a"]`},
	} {
		v, written := variationOf(c.rounds...)
		advice := v.Advice([]Response{{Body: []byte(`{"n":0}`)}}, written)
		rule := strings.TrimSuffix(strings.TrimPrefix(advice, "add "), " to the read")
		if v.String() != c.text || rule != c.rule {
			t.Errorf("%s: got %q and %q, want %q and %q", c.name, v, rule, c.text, c.rule)
		}
	}
}

func TestAVariationWithoutNodesOffersNoIgnore(t *testing.T) {
	var v Variation // as the previous release saved it
	if err := json.Unmarshal([]byte(`{"a":false,"tags":true}`), &v); err != nil {
		t.Fatal(err)
	}
	got := v.String() + "; " + v.Advice(nil, []Response{{Body: []byte("1")}, {Body: []byte("2")}})
	if want := "a and the order of tags varied; add unordered: [tags] to the read"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
