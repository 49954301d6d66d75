package api

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestARuleWithAStatusCoversOnlyThatStatus(t *testing.T) {
	rules := Rules{Ignore: []Path{"a", "b@404", `c\@404`, `d\\@0`}, Unordered: []Path{".@404"}}
	for status, want := range map[int]Rules{
		200: {Ignore: []Path{"a", `c\@404`}},
		404: {Ignore: []Path{"a", "b", `c\@404`}, Unordered: []Path{"."}},
		0:   {Ignore: []Path{"a", `c\@404`, `d\\`}},
	} {
		got := rules.For(status)
		if !slices.Equal(got.Ignore, want.Ignore) || !slices.Equal(got.Unordered, want.Unordered) {
			t.Errorf("status %d: got %v, want %v", status, got, want)
		}
	}
	for p, want := range map[Path]bool{
		".@200": true, "@type": true, `a\..b`: true, "@200": false, "a.@200": false, "": false,
	} {
		if p.IsValid() != want {
			t.Errorf("%q: got valid = %t", p, !want)
		}
	}
}

func TestAnEscapedKeyMatchesOnlyItself(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	randomKey := func() (key string) {
		for range rng.IntN(4) {
			key += string("a1.*@\\\"\n"[rng.IntN(8)])
		}
		return key
	}
	for range 5000 {
		outer, key, sibling := randomKey(), randomKey(), randomKey()
		if key == sibling {
			continue
		}
		p := Path(Escape(outer) + "." + Escape(key))
		if rng.IntN(2) == 0 {
			p = p.WithStatus(200)
		}
		body := encode(map[string]any{outer: map[string]int{key: 1, sibling: 2}})
		got := Rules{Ignore: []Path{p}}.For(200).Normalize(body)
		want := encode(map[string]any{outer: map[string]int{sibling: 2}})
		if !p.IsValid() || !slices.Equal(got, want) {
			t.Fatalf("%q (valid: %t) in %s: got %s, want %s", p, p.IsValid(), body, got, want)
		}
	}
}
