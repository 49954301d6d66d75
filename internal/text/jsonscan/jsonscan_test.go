package jsonscan

import (
	"bytes"
	"encoding/json"
	"testing"
	"unicode/utf8"
)

// FuzzValue compares [Value] with encoding/json.
func FuzzValue(f *testing.F) {
	for _, text := range []string{`1`, `0`, `01`, `-1.5e3`, `"a"`, `"a\"b\\"`, `"é"`, "\"\xff\"", `null`,
		`nul`, `{"a":[1,{"b":"}"}]}`, `[`, `]`, ``, `"`, `{"a":1}}`, `12"a"`, `true false`,
		`99999999999999999999`} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		line := append(bytes.Clone(text), ",next"...)
		value, rest, ok := Value(line)
		if ok && (!json.Valid(value) || !utf8.Valid(value)) {
			t.Fatalf("%q begins with %q, which is not a value", line, value)
		}
		if got := append(bytes.Clone(value), rest...); !bytes.Equal(got, line) {
			t.Fatalf("%q was split into %q and %q", line, value, rest)
		}
		var dense bytes.Buffer
		if utf8.Valid(text) && json.Compact(&dense, text) == nil && dense.Len() == len(text) &&
			(!ok || len(value) != len(text)) {
			t.Fatalf("got %q, %v, want the value %q", value, ok, text)
		}
	})
}
