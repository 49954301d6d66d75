package ednjson

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/big"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"olympos.io/encoding/edn"
)

// sample is the text of a form and the equivalent JSON.
type sample struct{ text, json string }

// generator generates random forms. If clojure is set, it includes syntax that Clojure prints but
// EDN lacks.
type generator struct {
	*rand.Rand
	clojure bool
}

func (d generator) pick(all ...sample) sample { return all[d.IntN(len(all))] }

// gap returns a random separator between two forms.
func (d generator) gap(depth int) string {
	switch d.IntN(12) {
	case 0:
		return ", "
	case 1:
		return " ; a comment with } and \"\n"
	case 2:
		return " #_" + d.form(depth+1).text + " "
	case 3:
		return " #_ #_ " + d.form(depth+1).text + " " + d.form(depth+1).text + "\n"
	case 4:
		return "\r\n\t"
	}
	return " "
}

func (d generator) scalar() sample {
	n := fmt.Sprint(d.IntN(1000))
	all := []sample{
		{"nil", "null"}, {"true", "true"}, {"false", "false"}, {n, n}, {"-7" + n, "-7" + n},
		{n + "N", n}, {"+" + n, n}, {n + ".25", n + ".25"}, {n + ".5M", n + ".5"},
		{"1e" + n[:1], "1e" + n[:1]},
		{":k" + n, `":k` + n + `"`}, {":a/b.c", `":a/b.c"`}, {"x" + n, `"x` + n + `"`}, {"->x?", `"->x?"`},
		{`"a b` + n + `"`, `"a b` + n + `"`}, {`"` + "two\nlines\té€😀" + `"`, `"two\nlines\té€😀"`},
		{`"\t\r\n\\\""`, `"\t\r\n\\\""`}, {`\a`, `"a"`}, {`\newline`, `"\n"`}, {`\space`, `" "`},
		{`\u00e9`, `"é"`}, {`#inst "2020-01-01T00:00:00Z"`, `"2020-01-01T00:00:00Z"`},
		{`#a/tag :x`, `":x"`}, {`""`, `""`},
	}
	if d.clojure {
		all = append(all, sample{"##NaN", `"##NaN"`}, sample{"##-Inf", `"##-Inf"`},
			sample{"1/" + n, `"1/` + n + `"`}, sample{`"\b\f\101\u20ac"`, `"\b\fA€"`},
			sample{`"\uD83D\uDE00"`, `"😀"`}, sample{"#'user/x", `"user/x"`}, sample{`#"\d\"+"`, `"\\d\\\"+"`},
			sample{"^:meta " + n, n}, sample{"^{:line 1, :b [2]} x", `"x"`}, sample{"017", "15"},
			sample{`#object[java.lang.Object 0x1f "o"]`, `["java.lang.Object",31,"o"]`},
			sample{`#<Object a.B@1f>`, `"#<Object a.B@1f>"`}, sample{`\(`, `"("`}, sample{`\o101`, `"A"`})
	}
	return d.pick(all...)
}

func (d generator) form(depth int) sample {
	if depth > 3 || d.IntN(3) > 0 {
		return d.scalar()
	}
	n := d.IntN(4)
	var texts, values, names []string
	for range n {
		f, k := d.form(depth+1), fmt.Sprintf("m%d", len(names))
		texts = append(texts, d.gap(depth+1)+f.text)
		values, names = append(values, f.json), append(names, k)
	}
	inner := strings.Join(texts, "") + d.gap(depth+1)
	list := "[" + strings.Join(values, ",") + "]"
	switch d.IntN(4) {
	case 0:
		return sample{"[" + inner + "]", list}
	case 1:
		return sample{"(" + inner + ")", list}
	case 2:
		if slices.Sort(values); len(slices.Compact(slices.Clone(values))) < n {
			return sample{"[]", "[]"}
		}
		return sample{"#{" + inner + "}", "[" + strings.Join(values, ",") + "]"}
	}
	text, members := "{", []string{}
	for _, i := range d.Perm(n) {
		text += d.gap(depth+1) + ":" + names[i] + texts[i]
	}
	for i := range n {
		members = append(members, fmt.Sprintf("%q:%s", names[i], values[i]))
	}
	return sample{text + d.gap(depth+1) + "}", "{" + strings.Join(members, ",") + "}"}
}

// same reports whether two JSON texts are equivalent.
func same(t *testing.T, a, b string) bool {
	t.Helper()
	var x, y any
	for text, into := range map[string]*any{a + " ": &x, b: &y} {
		dec := json.NewDecoder(strings.NewReader(text))
		dec.UseNumber()
		if err := dec.Decode(into); err != nil {
			t.Fatalf("%s is no JSON: %v", text, err)
		}
	}
	left, _ := json.Marshal(x)
	right, _ := json.Marshal(y)
	return string(left) == string(right)
}

func TestRandomFormsConvertToJSON(t *testing.T) {
	d := generator{rand.New(rand.NewPCG(1, 1)), true}
	for range 20_000 {
		f := d.form(0)
		got, rest, err := Value([]byte(f.text + "\trest"))
		if err != nil || string(rest) != "\trest" || !same(t, string(got), f.json) {
			t.Fatalf("%s\ngot  %s, %v, rest %q\nwant %s", f.text, got, err, rest, f.json)
		}
	}
}

// toJSONValue converts a form decoded by the EDN library to its JSON equivalent.
func toJSONValue(v any) any {
	switch v := v.(type) {
	case edn.Keyword:
		return ":" + string(v)
	case edn.Symbol:
		return string(v)
	case rune:
		return string(v)
	case edn.Tag:
		return toJSONValue(v.Value)
	case big.Int:
		return json.Number(v.String())
	case big.Float:
		return json.Number(v.Text('g', 20))
	case []any:
		out := []any{}
		for _, e := range v {
			out = append(out, toJSONValue(e))
		}
		return out
	case map[any]any:
		out := map[string]any{}
		for k, e := range v {
			out[strings.TrimPrefix(fmt.Sprint(toJSONValue(k)), ":")] = toJSONValue(e)
		}
		return out
	case map[any]bool:
		return fmt.Sprint("a set of ", len(v)) // elements that are lists are pointers there
	}
	return v
}

func TestFormsMatchEDNLibrary(t *testing.T) {
	d := generator{rand.New(rand.NewPCG(2, 2)), false}
	compared := 0
	for range 20_000 {
		f := d.form(0)
		if strings.Contains(f.text, "#{") || strings.Contains(f.text, "#inst") {
			continue // it reads sets without order, and dates as such
		}
		var v any
		if err := edn.UnmarshalString(f.text, &v); err != nil {
			t.Fatalf("%s\nthe library refuses it: %v", f.text, err)
		}
		want, err := json.Marshal(toJSONValue(v))
		if err != nil {
			t.Fatal(err)
		}
		got, _, err := Value([]byte(f.text))
		var x, y any
		if err != nil || json.Unmarshal(got, &x) != nil || json.Unmarshal(want, &y) != nil ||
			fmt.Sprint(x) != fmt.Sprint(y) {
			t.Fatalf("%s\ngot  %s, %v\nwant %s", f.text, got, err, want)
		}
		compared++
	}
	if compared < 10_000 {
		t.Errorf("only %d forms were compared", compared)
	}
}

func TestEqualSetsAndMapsGiveEqualTexts(t *testing.T) {
	for _, pair := range [][2]string{
		{"#{1 2 [3 #{4 5}]}", "#{[3 #{5 4}] 2 1}"},
		{"{:a 1 :b {:c 2 :d 3}}", "{:b {:d 3 :c 2} :a 1}"},
	} {
		a, _, err1 := Value([]byte(pair[0]))
		b, _, err2 := Value([]byte(pair[1]))
		if err := errors.Join(err1, err2); err != nil || string(a) != string(b) {
			t.Errorf("%s is %s, and %s is %s (%v)", pair[0], a, pair[1], b, err)
		}
	}
}

// all reads all maps and returns them as text.
func all(r *Reader) (string, error) {
	var b strings.Builder
	for {
		entries, line, err := r.Next()
		if errors.Is(err, io.EOF) {
			return b.String(), nil
		}
		if err != nil {
			return b.String(), err
		}
		fmt.Fprintf(&b, "%d:", line)
		for _, e := range entries {
			fmt.Fprintf(&b, " %s=%s", e.Key, e.Value)
		}
		b.WriteByte('\n')
	}
}

func TestMapsOfAFile(t *testing.T) {
	const two = "1: a=1 b=\":x\"\n2: a=2\n"
	for _, tc := range []struct{ name, file, want, fails string }{
		{"one on each line", "{:a 1, :b :x}\n{:a 2}\n", two, ""},
		{"a vector", "[{:a 1 :b :x}\n{:a 2}]", two, ""},
		{"a list", "({:a 1 :b :x}\n{:a 2})\n", two, ""},
		{"a bracket of its own", "[\n{:a 1}\n]\n", "2: a=1\n", ""},
		{"records", "#jepsen.history.Op{:a 1, :b :x}\n#a.b.C {:a 2}", two, ""},
		{"a tag before all", "#jepsen/history [{:a 1 :b :x}\n{:a 2}]", two, ""},
		{"metadata", "^{:a 3} {:a 1 :b :x}\n^:x {:a 2}", two, ""},
		{"names with a namespace", "#:op{:a 1}", "1: a=1\n", ""},
		{"what is commented out", "; no\n#_{:a 3} {:a 1 #_#_:c 4 :b :x}\n#_ {:a 1}{:a 2} #_3",
			"2: a=1 b=\":x\"\n3: a=2\n", ""},
		{"nothing", " ,\n;", "", ""},
		{"an empty vector", "[]", "", ""},
		{"names as texts", `{"a" 1 "b" :x}`, "1: a=1 b=\":x\"\n", ""},
		{"cut within a map", "{:a 1 :b :x}\n{:a 2}\n{:a", two, "the file ends within"},
		{"cut within the vector", "[{:a 1 :b :x}\n{:a 2}", two, "the file ends within"},
		{"a key without a value", "{:a 1}\n\n{:a}", "1: a=1\n", "line 3: a map has a key without"},
		{"something else", "{:a 1} 5", "1: a=1\n", "line 1: want a map"},
		{"an end too many", "{:a 1}\n}", "1: a=1\n", "line 2: unmatched '}'"},
		{"a second vector", "[{:a 1 :b :x}]\n[{:a 2}]", two, ""},
		{"a vector in a vector", "[[{:a 1}]]", "", "want a map"},
		{"NUL bytes", "{:a \x00}", "", "0x0 is not allowed"},
		{"deep nesting", "{:a " + strings.Repeat("[", 1000), "", "nested more than 100"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			for name, in := range map[string]io.Reader{
				"whole":        strings.NewReader(tc.file),
				"byte by byte": iotest.OneByteReader(strings.NewReader(tc.file)),
			} {
				got, err := all(NewReader(in))
				if got != tc.want || (err == nil) != (tc.fails == "") ||
					err != nil && !strings.Contains(err.Error(), tc.fails) {
					t.Errorf("%s: got %q, %v\nwant %q, %s", name, got, err, tc.want, tc.fails)
				}
			}
		})
	}
}

func TestJSONIsReadToo(t *testing.T) {
	const file = `[{"a":1,"b":{"c":null,"d":[true,"x:y\/"]}},` + "\n" + ` {"a" : -2.5e3}]`
	got, err := all(NewJSONReader(strings.NewReader(file)))
	const want = "1: a=1 b={\"c\":null,\"d\":[true,\"x:y/\"]}\n2: a=-2.5e3\n"
	if got != want || err != nil {
		t.Errorf("got %q, %v\nwant %q", got, err, want)
	}
}

func TestPathSelectsMaps(t *testing.T) {
	const file = `{"n":{"ops":[{"a":0}]},"x":[{"ops":[{"a":1,"b":":x"},` + "\n" + `{"a":2}],"more":[1]}],"y":{}}`
	for _, in := range []io.Reader{
		strings.NewReader(file), iotest.OneByteReader(strings.NewReader(file)),
	} {
		got, err := all(NewJSONReader(in, "x", "ops"))
		if got != "1: a=1 b=\":x\"\n2: a=2\n" || err != nil {
			t.Errorf("got %q, %v", got, err)
		}
	}
	in := strings.NewReader(`{"x":{"a":1},"n":5}` + "\n" + `{"x":{"a":2}}` + "\n" + `{"x":[{"a":3}`)
	got, err := all(NewJSONReader(in, "x"))
	if got != "1: a=1\n2: a=2\n3: a=3\n" || !errors.Is(err, ErrTruncated) {
		t.Errorf("of several objects: got %q, %v", got, err)
	}
}

func TestLongFormIsRejected(t *testing.T) {
	_, err := all(NewReader(io.MultiReader(strings.NewReader(`{:a "`), endless{})))
	if err == nil || !strings.Contains(err.Error(), "longer than 16 MiB") {
		t.Errorf("got %v", err)
	}
}

type endless struct{}

func (endless) Read(b []byte) (int, error) {
	for i := range b {
		b[i] = 'x'
	}
	return len(b), nil
}

func FuzzValue(f *testing.F) {
	for _, text := range []string{`[1 2N "a\n\u00e9" #{1} {:a \b}]`, "#_ 1 ##NaN", `^:a #b {1 "x}`} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		got, _, err := Value(text)
		if err == nil && len(got) > 0 && !json.Valid(got) {
			t.Errorf("%q gives %q, which is no JSON", text, got)
		}
	})
}
