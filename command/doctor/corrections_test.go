package doctor

import (
	"errors"
	"os"
	"strings"
	"testing"
)

func TestEditsKeepTheStyleOfTheFile(t *testing.T) {
	for _, c := range []struct{ text, keys, want string }{
		{"a: b\nport: 1 # TODO: where?\n", "port", "a: b\nport: 7\n"},
		{"port: [1,\n  2] # mine", "port", "port: 7 # mine"},
		{"port:\n  - 1 # a\n  - 2\nb: c\n", "port", "port: 7\nb: c\n"},
		{"# about a\na: b", "port", "# about a\na: b\nport: 7\n"},
		{"# port: 1 # TODO: which?\na: b\n", "port", "port: 7\na: b\n"},
		{"# port: 1 # mine\na: b\n", "port", "# port: 1 # mine\na: b\nport: 7\n"},
		{"{a: b}\n", "port", "{port: 7, a: b}\n"},
		{"  a: b\n", "port", "  port: 7\n  a: b\n"},
		{"a: b\n...\n", "port", "port: 7\na: b\n...\n"},
		{"node: {é: b, data: /x}\n", "node data", "node: {é: b, data: 7}\n"},
		{"node:\n  data: /{{ .Node.ID }}/x\n", "node data", "node:\n  data: 7\n"},
		{"k:\n- port:\n  - 1\n- a: b\n", "k 0 port", "k:\n- port: 7\n- a: b\n"},
		{"k:\n- a: b\n- {a: c}\n", "k 1 port", "k:\n- a: b\n- {port: 7, a: c}\n"},
		{"k:\n- a: b\n  c: d\n", "k 0 node data", "k:\n- a: b\n  node: {data: 7}\n  c: d\n"},
		{"x-n: &n {data: /x}\nnode: *n\n", "node data", "x-n: &n {data: /x}\nnode: *n\n"},
	} {
		got, ok := edit{keys: strings.Fields(c.keys), value: "7"}.apply(c.text)
		if got != c.want || ok != (c.want != c.text) {
			t.Errorf("%q: got %q, %v; want %q", c.text, got, ok, c.want)
		}
	}
}

func TestARuleIsOfferedOnce(t *testing.T) {
	const before = "api:\n  reads: {get: {path: /}}\n"
	e := edit{keys: strings.Fields("api reads get ignore"), value: "[a, b]", reason: "why",
		isQuestion: true}
	got, _ := withEdits(before, []edit{e, e})
	if want := before + "# api.reads.get.ignore: [a, b] # TODO: why\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestSavedCorrections(t *testing.T) {
	const before = "# mine\r\nreads: linearizable\r\nport: 1\r\n"
	const after = "# mine\r\nreads: linearizable\r\n# reads: eventual # TODO: stale\r\nport: 2\r\n"
	t.Chdir(t.TempDir())
	err := errors.Join(os.WriteFile("file", []byte(before), 0o600), os.Symlink("file", "link"))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, read, want string
		save, fails      bool
	}{
		{"without --write", before, before, false, false},
		{"the user has edited the file meanwhile", "port: 3", before, true, true},
		{"with --write", before, after, true, false},
		{"a second time", after, after, true, false},
	} {
		sc := &SystemCheck{hasSystemFile: true, original: c.read, draft: c.read}
		sc.spec.Config.System = "link"
		sc.set("port", "2", "")
		sc.ask("reads", "eventual", "stale")
		_, err := sc.correct(c.save)
		if got, _ := os.ReadFile("file"); string(got) != c.want || (err != nil) != c.fails {
			t.Errorf("%s: got %q, %v; want %q", c.name, got, err, c.want)
		}
	}
	if info, err := os.Stat("file"); err != nil || info.Mode() != 0o600 {
		t.Errorf("got %v, %v; want a file that is still private", info, err)
	}
}
