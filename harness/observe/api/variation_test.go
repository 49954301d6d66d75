package api

import "testing"

func TestAVariationNamesTheRuleThatCoversIt(t *testing.T) {
	const end = " to the read"
	for want, bodies := range map[string][]string{
		"the order of the body varied; if that is no bug, add unordered: [.]" + end: {`[1,2]`, `[2,1]`},
		"a varied; if that is no bug, add ignore: [a]" + end:                        {`{"a":[1]}`, `{"a":[1,2]}`, `{"a":[2,1]}`},
		"the order of a.b and c varied; if that is no bug, add ignore: [c] and unordered: [a.b]" + end: {
			`{"a":[{"b":[1,2]}],"c":1}`, `{"a":[{"b":[2,1]}],"c":2}`},
		`*.a varied; if that is no bug, add ignore: ["*.a"]` + end: {`{"k1":{"a":1}}`, `{"k1":{"a":2}}`},
		"the body varied": {`1`, `2`},
	} {
		var replies []Reply
		for _, body := range bodies {
			replies = append(replies, Reply{Response: Response{Body: []byte(body)}})
		}
		v := Variation{}
		if NewComparer().AddVariation(v, replies); v.String() != want {
			t.Errorf("%s:\ngot  %s\nwant %s", bodies, v, want)
		}
	}
}
