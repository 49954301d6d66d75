package survey

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/raftcheck/raftcheck/harness/observe/api"
)

func TestRulesCoverOnlyWhatHasVaried(t *testing.T) {
	type paths = []api.Path
	for _, c := range []struct {
		name, a, b string
		want       api.Rules
		uncovered  bool
	}{
		{name: "equal responses need no rule", a: `{"a":[1,2]}`, b: `{"a":[1,2]}`},
		{name: "a clock is ignored", a: `{"h":{"now":1},"n":1}`, b: `{"h":{"now":2},"n":1}`,
			want: api.Rules{Ignore: paths{"h.now@200"}}},
		{name: "a shuffled list stays compared",
			a: `{"l":[{"id":1,"age":5},{"id":2,"age":6}]}`, b: `{"l":[{"id":2,"age":8},{"id":1,"age":7}]}`,
			want: api.Rules{Ignore: paths{"l.age@200"}, Unordered: paths{"l@200"}}},
		{name: "a flag that moves is ignored", a: `[{"id":1,"leads":true},{"id":2,"leads":false}]`,
			b:    `[{"id":1,"leads":false},{"id":2,"leads":true}]`,
			want: api.Rules{Ignore: paths{"leads@200"}}},
		{name: "but not if other values move too", uncovered: true,
			a: `[{"id":1,"a":1,"b":1},{"id":2,"a":2,"b":2}]`,
			b: `[{"id":1,"a":2,"b":2},{"id":2,"a":1,"b":1}]`},
		{name: "only the inner list has no order", a: `[{"t":[1,2]},{"t":[3]}]`,
			b: `[{"t":[2,1]},{"t":[3]}]`, want: api.Rules{Unordered: paths{"t@200"}}},
		{name: "an ID stands for all IDs", a: `{"ttl":{"job-1":9}}`, b: `{"ttl":{"job-1":8}}`,
			want: api.Rules{Ignore: paths{"ttl.*@200"}}},
		{name: "but only its own leaf", a: `{"job-1":{"ttl":9,"n":1}}`, b: `{"job-1":{"ttl":8,"n":1}}`,
			want: api.Rules{Ignore: paths{"*.ttl@200"}}},
		{name: "a key with a dot is no ID", a: `{"d":{"a.b":1,"c":1}}`, b: `{"d":{"a.b":2,"c":1}}`,
			want: api.Rules{Ignore: paths{`d.a\.b@200`}}},
		{name: "nor is a last key that is a listed argument", a: `{"n":{"idle":1,"done":1}}`,
			b: `{"n":{"idle":2,"done":1}}`, want: api.Rules{Ignore: paths{"n.idle@200"}}},
		{name: "a list that grows gets no rule", a: `{"l":[1]}`, b: `{"l":[1,2]}`, uncovered: true},
		{name: "a whole response is never ignored", a: `"up 1s"`, b: `"up 2s"`, uncovered: true},
		{name: "nor is its only field", a: `{"hits":"YQ=="}`, b: `{"hits":"Yg=="}`, uncovered: true},
	} {
		s := surveyor{ids: map[string]bool{"job-1": true}, arguments: map[string]bool{"idle": true}}
		responses := []api.Response{{Status: 200, Body: []byte(c.a)}, {Status: 200, Body: []byte(c.b)}}
		got := s.learn(api.Rules{}, responses)
		isCovered := agree(got, responses)
		if !cmp.Equal(got, c.want, cmpopts.EquateEmpty()) || isCovered == c.uncovered {
			t.Errorf("%s: got %+v, covered: %v", c.name, got, isCovered)
		}
	}
}
