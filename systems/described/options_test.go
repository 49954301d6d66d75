package described

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/sut"
)

const sizedStore = "name: s\nprogram: {command: [x]}\nmax_value_bytes: '{{.Options.limit}}'\n"

func TestTheFirstListedValueIsTheDefault(t *testing.T) {
	s, err := New(sut.Ref{Name: "s.yaml",
		Spec: sizedStore + "options:\n  limit: [10, 10, 20]\n  one: a,b\n  empty:\n"})
	if err != nil {
		t.Fatal(err)
	}
	diff := cmp.Diff(s.OptionValues(), map[string][]string{"limit": {"10", "10", "20"}}) +
		cmp.Diff(s.layout.options, map[string]string{"limit": "10", "one": "a,b", "empty": ""}) +
		cmp.Diff(s.MaxValueBytes(), 10)
	if diff != "" {
		t.Error(diff)
	}
}

func TestErrorsInListsOfValues(t *testing.T) {
	for _, c := range []struct{ file, line, want string }{
		{"options: {limit: []}", "4", "want a default"},
		{"options: {limit: [1, [2]]}", "4", "want one value"},
		{"options: {limit: [1, 1MB]}", "3", `"1MB": want a number of bytes`},
		{"options: {limits: 1}", "3", `no option "limit"`},
		{"options: {limit: [1, 2]}\nsecret: [limit]", "4", "secret option"},
	} {
		_, err := New(sut.Ref{Name: "s.yaml", Spec: sizedStore + c.file})
		if err == nil || !strings.Contains(err.Error(), "s.yaml:"+c.line) ||
			!strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q in line %s", c.file, err, c.want, c.line)
		}
	}
}
