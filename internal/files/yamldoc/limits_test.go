package yamldoc

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/goccy/go-yaml/lexer"
)

// nested returns a text whose innermost value is in depth lists and maps of random styles, with
// siblings that hold brackets in strings and comments.
func nested(rng *rand.Rand, depth int) string {
	var text strings.Builder
	indent, blockDepth := "", rng.IntN(depth+1)
	for range blockDepth {
		entries := []string{"- ']]' # ]]\n" + indent + "-\n", "a: \"}]\"\n" + indent + "b:\n",
			"&x a: |\n" + indent + "    [[[\n" + indent + "b: &y\n"}
		text.WriteString(indent + entries[rng.IntN(len(entries))])
		indent += "  "
	}
	value := "x"
	for range depth - blockDepth {
		formats := []string{"[%s]", `["]", %s, 1]`, "{a: %s}", `{"a": '}', "b": %s}`}
		value = fmt.Sprintf(formats[rng.IntN(len(formats))], value)
	}
	return text.String() + indent + value + "\n"
}

func TestTheLimitOfNestingIsExactInEveryStyle(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		depth := maxDepth - 2 + rng.IntN(5)
		text := nested(rng, depth)
		_, err := ParseAll("f", text+"---\n"+text)
		if depth <= maxDepth && err != nil || depth > maxDepth && !errors.Is(err, ErrLimit) {
			t.Fatalf("depth %d: got %v for\n%s", depth, err, text)
		}
	}
}

func TestCostlyTextsAreRefused(t *testing.T) {
	var wide strings.Builder
	for i := range maxKeys + 1 {
		fmt.Fprintf(&wide, "k%d:\n- 1\n", i)
	}
	long := strings.Repeat("k", 600)
	for _, c := range []struct{ text, want string }{
		{"a: 1\nb: " + strings.Repeat("[", 10_000), "f:2: more than 100 levels"},
		{strings.Repeat("{a: ", 10_000), "f:1: more than 100 levels"},
		{strings.Repeat("[\n", 10_000), "f:101: more than 100 levels"},
		{strings.Repeat("- ", 10_000), "f:1: more than 100 levels"},
		{strings.Repeat("? ", 10_000), "f:1: more than 100 levels"},
		{"[" + strings.Repeat("- ", 10_000), "f:1: more than 100 levels"},
		{strings.Repeat("!a ", 10_000), "f:1: more than 100 levels"},
		{long + ":\n- " + long + ": [1, 2]", "f:2: the keys that lead"},
		{strings.Repeat("---\na\n", maxDocuments+1), "more than 10000 documents"},
		{strings.Repeat("-\n", maxOmitted+2), "values are omitted"},
		{strings.Repeat("- a:\n", maxOmitted+2), "values are omitted"},
		{"{" + strings.Repeat("a,", maxOmitted+1), "values are omitted"},
		{wide.String(), "f:20001: a map has more than 10000 keys"},
		{"a: &a " + strings.Repeat(long, 100) + "\nb: [" + strings.Repeat("*a, ", 300) + "]",
			"aliases expand to more than 16 MiB"},
	} {
		_, err := ParseAll("f", c.text)
		if !errors.Is(err, ErrLimit) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.20q: got %.200v, want %q", c.text, err, c.want)
		}
	}
}

func TestLongListsAreNotLimited(t *testing.T) {
	text := "- &a {f: read}\n" + strings.Repeat("- op: *a\n  value: [1, {b: 2}]\n", maxKeys+1)
	if all, err := ParseAll("f", text); err != nil || len(all[0].List()) != maxKeys+2 {
		t.Errorf("got %v", err)
	}
	text = strings.Repeat("- a:\n  - {}\n  b:\n    c: {d: 1}\n", maxOmitted+1)
	if err := checkLimits("f", lexer.Tokenize(text)); err != nil {
		t.Errorf("no value is omitted, but got %v", err)
	}
}
