package provision

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described"
	"github.com/raftcheck/raftcheck/triage/ledger"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// inputsOfCheckout returns the inputs of a new checkout, with text added to a file. Its image has
// an ID of its own, as on another machine.
func inputsOfCheckout(t *testing.T, file, text string) []runfacts.Input {
	t.Helper()
	dir, files := t.TempDir(), map[string]string{
		"s.yaml": "name: s\ncompose: {file: c.yml, nodes: [a]}\nnode: {data: /data}\n" +
			"program: {binary: client, command: ['{{.Program}}']}\n",
		"c.yml": "services: {a: {build: src, env_file: env, volumes: ['./conf:/conf:ro', './d:/data']}}",
		"env":   "", "conf": "", "client": "", "src/Dockerfile": "", "src/.dockerignore": "tmp",
	}
	files[file] += text
	if run, found := strings.CutSuffix(file, "raftcheck.log"); found {
		files[run+"config.json"] = "{}"
	}
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	cfg := config.Config{System: filepath.Join(dir, "s.yaml"), SystemSpec: files["s.yaml"]}
	system, err := described.New(sut.Ref{Name: cfg.System, Spec: cfg.SystemSpec})
	if err == nil {
		err = system.ReadCompose(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	ready := Ready{Builds: []history.Build{{Digest: dir}}}
	all, err := ready.Inputs(t.Context(), cfg, system, bytes.Clone)
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestInputsDifferOnlyIfWhatIsTestedDiffers(t *testing.T) {
	first := inputsOfCheckout(t, "env", "")
	for _, c := range []struct {
		file, text string
		want       runfacts.Kind
	}{
		{"src/main.c", "x", runfacts.Build},
		{"s.yaml", "max_nodes: 3", runfacts.SystemFile},
		{"client", "x", runfacts.Client},
		{"conf", "x", runfacts.Setup},
		{"env", "SYNC=off", runfacts.Setup},
		{"env", "DB_PASSWORD=of-this-job", ""},
		{"src/tmp/ignored", "x", ""},
		{"src/.git/index", "x", ""},
		{"src/store/run/raftcheck.log", "x", ""},
	} {
		var got runfacts.Kind
		for _, in := range inputsOfCheckout(t, c.file, c.text) {
			differs := func(o runfacts.Input) bool { return o.Kind == in.Kind && !ledger.Same(o, in) }
			if slices.ContainsFunc(first, differs) {
				got += in.Kind
			}
		}
		if got != c.want {
			t.Errorf("%q in %s changes %q, want %q", c.text, c.file, got, c.want)
		}
	}
}
