package typedjq

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/itchyny/gojq"

	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// judge returns "true", "false" or "none", followed by the first gap or by the error.
func judge(t *testing.T, condition, doc string) string {
	t.Helper()
	p, err := Compile(condition, nil, false)
	if err != nil {
		t.Fatalf("%s: %v", condition, err)
	}
	holds, gaps, err := p.Test(t.Context(), api.Decode([]byte(doc)), nil)
	result := "none"
	if holds != nil {
		result = fmt.Sprint(*holds)
	}
	if err != nil {
		return result + ": " + err.Error()
	}
	for _, at := range slices.Sorted(maps.Keys(gaps)) {
		if gaps[at] != "" {
			return result + ": " + gaps[at]
		}
	}
	return result
}

func TestConditionsHaveTypes(t *testing.T) {
	const doc = `{"neg": "-500", "two": "2", "hundred": "100", "zip": "007", "hash": "12e3",
		"big": "9007199254740993", "day": "2026-01-02", "cents": ["0.1", "0.2"], "v": "1.10",
		"ids": ["9", "10"], "mixed": [1, "a"], "good": [{}, {"n": "5"}], "bad": [{}, {"n": "-5"}]}`
	for _, c := range []struct{ condition, want string }{
		{`.neg >= 0`, "false"},
		{`.two <= .hundred and .two == 2 and .two == "2"`, "true"},
		{`.two + .hundred == 102 and .hundred / .two == 50`, "true"},
		{`.hundred % 7 == 2 and -.neg == (.neg | abs)`, "true"},
		{`.big > 9007199254740992 and .big - 1 != .big`, "true"},
		{`(.cents | add) == 0.3`, "true"},
		{`reduce .ids[] as $n ({}; .sum += $n) | .sum == 19`, "true"},
		{`.ids | . == sort and . == unique and max == 10`, "true"},
		{`.ids == [9, 10] and {n: .two} == {n: 2}`, "true"},
		{`.two | IN(1, 2)`, "true"},
		{`.hundred | startswith("1") and length == 3`, "true"},
		{`"n" + .two == "n2" and .day < "2026-01-10"`, "true"},
		{`.zip == 7 or .hash == 12000`, "false"},
		{`.zip > 5`, "none: .zip was a text and 5 was a number"},
		{`.v == "1.1"`, `none: .v and "1.1" were equal only as numbers`},
		{`.mixed | max > 0`, "none: .mixed had values of different types"},
		{`.typo >= 0`, "none: .typo was null"},
		{`.typo | . < 0 | not`, "none: .typo was null"},
		{`.typo == .other`, "none: .typo was null"},
		{`.typo == 0`, "none: .typo was null"},
		{`.typo`, "none: .typo was null"},
		{`.typo - 1 == 5`, "none: .typo was null"},
		{`.typo >= 0 and .two > 0`, "none: .typo was null"},
		{`.typo >= 0 or .neg > 0`, "none: .typo was null"},
		{`.typo >= 0 and .neg > 0`, "false"},
		{`.typo != "broken"`, "true: .typo was null"},
		{`.typo == 5`, "false: .typo was null"},
		{`.typo + .two == 2`, "true: .typo was null"},
		{`(.typo | length) < 5`, "true: .typo was null"},
		{`all(.typo[]; . > 0)`, "true: .typo was null"},
		{`.typo == null and (.typo // 0) == 0`, "true"},
		{`.good | all(.typo > 0)`, "none: .typo was null"},
		{`.good | all(.n > 0)`, "true"},
		{`.good | map(.n) | min == 0`, "true"},
		{`.bad[] | .n >= 0`, "false"},
		{`.bad | map(.n) | min >= 0`, "false"},
		{`.bad | map(select(.n < 0)) | length == 0`, "false"},
		{`del(.ids[] | select(. > 9)) | .ids == ["9"]`, "true"},
		{`def min: 1; def f(max): max; min == f(1)`, "true"},
		{`.neg > 0, error("no")`, "false: error: no"},
		{`range(20000) | . < 19999`, "false"},
		{`"\(.two + 1)@\(1)" == "3@1" and ([.two[]?] == [])`, "true"},
		{`.two`, `none: got "2", want true or false`},
	} {
		if got := judge(t, c.condition, doc); got != c.want {
			t.Errorf("%s: got %s, want %s", c.condition, got, c.want)
		}
	}
}

// A store may quote its numbers and leave out zeros. Plain jq on the plain numbers is the oracle.
func TestProtobufJSONNeverChangesAResult(t *testing.T) {
	for _, condition := range []string{
		`all(.[]; .a >= -1)`, `any(.[]; .a < .b)`, `.[] | .a <= .b or .b > 0`, `.[0].a == .[1].b`,
		`(map(select(.a < .b)) | length) == 1`, `(map(.a) | add) >= .[0].b`, `.[0] | .a - .b != 1`,
		`(map(.a) | min) == .[0].b`, `(map(.a) | max) > 9`, `map(.a) | . == sort`,
		`sort_by(.a, .b)[0].b > 0`, `.[0] | .a * .b < 5 and (.a > 1 | not)`,
	} {
		query, _ := gojq.Parse("[" + condition + "] | all")
		results := map[string]int{}
		for seed := range uint64(100) {
			plain, sparse, hasZero := randomList(rand.New(rand.NewPCG(seed, 0)))
			want, _ := query.Run(api.Decode([]byte(plain))).Next()
			got, _, _ := strings.Cut(judge(t, condition, sparse), ":")
			if results[got]++; got != fmt.Sprint(want) && (got == "false" || !hasZero) {
				t.Errorf("%s for %s: got %s, want %v", condition, sparse, got, want)
			}
		}
		if results["true"] == 0 || results["false"] == 0 {
			t.Errorf("%s: the results are %v", condition, results)
		}
	}
}

// randomList returns a list of objects in plain JSON, and as protobuf writes it.
func randomList(rng *rand.Rand) (plain, sparse string, hasZero bool) {
	values := []int{-10, -1, 0, 2, 9, 10}
	var plains, sparses []string
	for range 3 {
		a, b := values[rng.IntN(len(values))], values[rng.IntN(len(values))]
		plains = append(plains, fmt.Sprintf(`{"a": %d, "b": %d}`, a, b))
		sparses = append(sparses, fmt.Sprintf(`{"a": "%d", "b": "%d"}`, a, b))
		hasZero = hasZero || a == 0 || b == 0
	}
	return "[" + strings.Join(plains, ",") + "]",
		strings.ReplaceAll("["+strings.Join(sparses, ",")+"]", `"0"`, "null"), hasZero
}

func TestValuesAreOnlyThoseThatAreCertain(t *testing.T) {
	const doc = `[{"id": "1"}, {"id": "2", "n": "10"}, {"id": "3", "n": "9"}]`
	for source, want := range map[string]string{
		`.[] | select(.n > 9) | .id`: `["2"]`,
		`map(.n) | max`:              `["10"]`,
		`.[1] | .id + .n`:            `["210"]`,
		`.[0].n - 1`:                 `[]`,
	} {
		p, err := Compile(source, nil, true)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := p.Values(t.Context(), api.Decode([]byte(doc)), nil); marshal(got) != want {
			t.Errorf("%s: got %v and %v, want %s", source, got, err, want)
		}
	}
}
