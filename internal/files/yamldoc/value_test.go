package yamldoc

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func write(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "run.yaml")
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestFileTakesTheValuesOfFlags(t *testing.T) {
	for _, c := range []struct{ yaml, want string }{
		{"a: 30s", "30s"},
		{"a: 007", "007"}, // exactly as written
		{"a: 1.50 # why", "1.50"},
		{`a: "two words"`, "two words"},
		{"a: true", "true"},
		{"a: [kill, pause]", "kill,pause"},
		{"a:\n  - kill,pause\n  - 7", "kill,pause,7"},
		{"a: [{fault: kill, target: [leader, n3]}]", "kill:target=leader+n3"},
		{"a:\n- fault: network-slow\n  params: {delay: 200ms, jitter: 5ms}\n- kill",
			"network-slow:delay=200ms:jitter=5ms,kill"},
	} {
		v, err := Read(write(t, c.yaml))
		if err != nil {
			t.Errorf("%s: %v", c.yaml, err)
			continue
		}
		if got, err := v.At("a").Text(); err != nil || got != c.want {
			t.Errorf("%s: got %q, %v, want %q", c.yaml, got, err, c.want)
		}
	}
}

// sample has a field of each kind that Decode knows.
type sample struct {
	From  Value
	Name  string                     `json:"name"`
	Port  uint16                     `json:"port"`
	Count int                        `json:"count"`
	Rate  float64                    `json:"rate"`
	Keep  *bool                      `json:"keep"`
	For   time.Duration              `json:"for_ns"`
	List  []int                      `json:"list"`
	Env   map[string]string          `json:"env"`
	Inner *struct{ base }            `json:"inner"`
	Any   map[string]json.RawMessage `json:"any"`
}

type base struct {
	Path string `json:"path"`
}

func TestErrorsHavePositions(t *testing.T) {
	for _, c := range []struct{ yaml, want string }{
		{"", "f: the file is empty"},
		{"# nothing", "f: the file is empty"},
		{"{}", "f: the file is empty"},
		{"just words", "f:1:1: want keys and values"},
		{"- a", "f:1:1: want keys and values"},
		{"name: 1\nport: 2\nname: 3", "f:3:1: name: it is set twice, first in line 1"},
		{"env: {b: 1, b: 2}", "f:1:13: b: it is set twice"},
		{"list: [1", "f:1:7: the [ that begins here is not closed"},
		{"inner: {path: x", "f:1:8: the { that begins here is not closed"},
		{"name: 1\n---\nname: 2", "f:3:1: the file has a second YAML document"},
		{"inner:\n\tpath: x", "f:2:1: this line is indented with a tab"},
		{"list:\n  - 1\n\t- 2", "f:3:1: this line is indented with a tab"},
		{"port: 1\nname:\u00a0x", "f:2:1: this line has a non-breaking space"},
		{"name: |\n\tx", "f:2:1: this line is indented with a tab"},
		{"name: *x", "f:1:1: name: no anchor &x is defined before"},
		{"inner: &x {path: *x}", "f:1:12: path: no anchor &x is defined before"},
		{"inner: {<<: 5}", "f:1:9: <<: want keys and values"},
		{"naem: x", "f:1:1: naem: there is no such key: did you mean name?"},
		{"inner: {\n  size: x}", "f:2:3: size: there is no such key: there is path"},
		{"port: 70000", `f:1:1: port: "70000": want a whole number from 0 to 65535`},
		{"port: http", `f:1:1: port: "http": want a whole number`},
		{"count: 1.5", `f:1:1: count: "1.5": want a whole number`},
		{"rate: high", `f:1:1: rate: "high": want a number`},
		{"keep: yes", `f:1:1: keep: "yes": want true or false`},
		{"for: 4", `f:1:1: for: "4": want a duration such as 30s`},
		{"for_ns: 4s", `f:1:1: for_ns: "4s": want a whole number`},
		{"name: [a, b]", "f:1:1: name: want one value"},
		{"name: {a: b}", "f:1:1: name: want one value"},
		{"env: PATH", "f:1:1: env: want keys and values"},
		{"inner: [path]", "f:1:1: inner: want keys and values"},
		{"list: [1, two, 3, four]", "f:1:11: list: \"two\": want a whole number\nf:1:19: list: \"four\""},
	} {
		v, err := Parse("f", c.yaml)
		if err == nil {
			err = v.Decode(new(sample))
		}
		if err == nil || !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("%q: got %v, want %q", c.yaml, err, c.want)
		}
	}
}

func TestDecode(t *testing.T) {
	for _, c := range []struct {
		why, yaml string
		want      sample
	}{
		{"texts are as written", "name: 1.10", sample{Name: "1.10"}},
		{"tags say what is known", "name: !!str 5", sample{Name: "5"}},
		{"a key without a value", "name:\ncount: 1", sample{Count: 1}},
		{"one value for a list", "list: 7", sample{List: []int{7}}},
		{"a number", "rate: 0.5", sample{Rate: 0.5}},
		{"a number as flags take it", "count: 0x1F", sample{Count: 31}},
		{"true in another case", "keep: True\nname: TRUE", sample{Keep: new(true), Name: "true"}},
		{"a time", "for: 2s", sample{For: 2 * time.Second}},
		{"a time of a saved file", "for_ns: 2000000000", sample{For: 2 * time.Second}},
		{"an embedded struct", "inner: {path: /x}", sample{Inner: &struct{ base }{base{"/x"}}}},
		{"a directive and an end", "%YAML 1.2\n---\nport: 80\n...\n", sample{Port: 80}},
		{"another document without content", "---\nport: 80\n---\n", sample{Port: 80}},
		{"tabs within JSON", "{\n\t\"port\": 80,\n\t\"keep\": true\n}",
			sample{Port: 80, Keep: new(true)}},
		{"a merged map, whose keys come second", "x-all: &all {a: 1, b: 2}\nenv: {b: 3, <<: *all}",
			sample{Env: map[string]string{"a": "1", "b": "3"}}},
		{"several merged maps, the first one first",
			"x-a: &a {a: 1}\nx-b: &b {a: 2, b: 2}\nenv:\n  <<: [*a, *b]",
			sample{Env: map[string]string{"a": "1", "b": "2"}}},
		{"an alias of a value", "name: &n x\nenv: {n: *n}",
			sample{Name: "x", Env: map[string]string{"n": "x"}}},
		{"values that are kept as they are", `any: {a: [1, x, "2"], b: {c: null, d: true}, e: []}`,
			sample{Any: map[string]json.RawMessage{"a": json.RawMessage(`[1,"x","2"]`),
				"b": json.RawMessage(`{"c":null,"d":true}`), "e": json.RawMessage("[]")}}},
	} {
		v, err := Parse("f", c.yaml)
		var got sample
		if err == nil {
			err = v.Decode(&got)
		}
		if !got.From.IsMap() {
			t.Errorf("%s: the struct does not know its own place", c.why)
		}
		got.From = Value{}
		d := cmp.Diff(c.want, got, cmp.AllowUnexported(Value{}, struct{ base }{}))
		if err != nil || d != "" {
			t.Errorf("%s: %v (-want +got)\n%s", c.why, err, d)
		}
	}
}

// TestAliasesCannotFillTheMemory has a file that stands for ten to the power of nine values.
func TestAliasesCannotFillTheMemory(t *testing.T) {
	text := "l0: &l0 x\n"
	for i := range 9 {
		text += fmt.Sprintf("l%d: &l%[1]d [%s]\n", i+1, strings.Repeat(fmt.Sprintf("*l%d, ", i), 10))
	}
	if _, err := Parse("f", text); err == nil || !strings.Contains(err.Error(), "aliases expand") {
		t.Errorf("got %v", err)
	}
}

// FuzzJSON compares with encoding/json: what is JSON must say the same as YAML.
func FuzzJSON(f *testing.F) {
	f.Add(`{"a":[1,"2",null,true,{"b":-1.5}],"c":"ä\"\\\n<&>","d":""}`)
	f.Add(`[{"steps":[]}]`)
	f.Add("%YAML 1.2\n---\nx-a: &a {port: 1}\ninner: !!map\n  <<: [*a]\n  ? path\n  : |\n    x\n...\n")
	f.Fuzz(func(t *testing.T, text string) {
		v, err := Parse("f", text)
		if err == nil {
			_ = v.Decode(new(sample)) // it must not panic
		}
		var want any
		if json.Unmarshal([]byte(text), &want) != nil || err != nil { // a key may be there twice
			t.Skip()
		}
		raw, err := json.Marshal(v)
		var got any
		if err == nil {
			err = json.Unmarshal(raw, &got)
		}
		if d := cmp.Diff(want, got); err != nil || d != "" {
			t.Errorf("%s: %v (-want +got)\n%s", text, err, d)
		}
	})
}
