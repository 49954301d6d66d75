package schema

import (
	"bytes"
	"flag"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/goccy/go-yaml"
	"github.com/google/go-cmp/cmp"
	validator "github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/raftcheck/raftcheck/command/regression"
	"github.com/raftcheck/raftcheck/command/scaffold"
	"github.com/raftcheck/raftcheck/command/scaffold/apidraft"
	"github.com/raftcheck/raftcheck/command/suite"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/settings"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

var update = flag.Bool("update", false, "rewrite the files in schemas")

const root = "../../"

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func parsed(t *testing.T, kind string) any {
	t.Helper()
	text, err := Generate(kind)
	check(t, err)
	doc, err := validator.UnmarshalJSON(bytes.NewReader(text))
	check(t, err)
	return doc
}

// compileAll returns the schemas by kind.
func compileAll(t *testing.T) map[string]*validator.Schema {
	t.Helper()
	all, c := map[string]*validator.Schema{}, validator.NewCompiler()
	for _, kind := range Kinds() {
		check(t, c.AddResource(kind, parsed(t, kind)))
		s, err := c.Compile(kind)
		check(t, err)
		all[kind] = s
	}
	return all
}

// validate validates a text as an editor does, without raftcheck's rules for reading YAML.
func validate(t *testing.T, s *validator.Schema, text string) error {
	t.Helper()
	var doc any
	check(t, yaml.UnmarshalWithOptions([]byte(text), &doc, yaml.AllowDuplicateMapKey()))
	return s.Validate(doc)
}

func TestCommittedSchemasAreCurrent(t *testing.T) {
	for _, kind := range Kinds() {
		want, err := Generate(kind)
		check(t, err)
		path := "schemas/" + kind + ".json"
		if *update {
			check(t, os.WriteFile(root+path, want, 0o644))
		}
		if got, err := os.ReadFile(root + path); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s is stale; run: go test ./command/schema -update", path)
		}
	}
}

func TestEveryKeyHasADescription(t *testing.T) {
	used := map[any]bool{}
	var walk func(path string, v any)
	walk = func(path string, v any) {
		switch v := v.(type) {
		case string:
			used[v] = true
		case []any:
			for _, e := range v {
				walk(path, e)
			}
		case map[string]any:
			for key, e := range v {
				s, _ := e.(map[string]any)
				if strings.HasSuffix(path, "/properties") && s["description"] == nil {
					t.Errorf("%s/%s has no description; add it to descriptions.yaml", path, key)
				}
				walk(path+"/"+key, e)
			}
		}
	}
	for _, kind := range Kinds() {
		walk(kind, parsed(t, kind))
	}
	b, err := newBuilder()
	check(t, err)
	for section, keys := range b.descriptions {
		for key, text := range keys {
			if !used[text] {
				t.Errorf("descriptions.yaml describes %s.%s, which no schema has", section, key)
			}
		}
	}
}

func TestOwnKeysAreThoseOfTheReaders(t *testing.T) {
	schemas := compileAll(t)
	for kind, want := range map[string][]string{
		"suite": suite.OwnKeys, "regression": regression.OwnKeys,
	} {
		got := slices.DeleteFunc(slices.Sorted(maps.Keys(schemas[kind].Properties)),
			func(key string) bool { return key != "known" && schemas["settings"].Properties[key] != nil })
		if d := cmp.Diff(got, slices.Sorted(slices.Values(want))); d != "" {
			t.Errorf("%s (-schema +reader):\n%s", kind, d)
		}
	}
}

func TestFilesOfTheRepositoryAreValid(t *testing.T) {
	const testdata = "cmd/raftcheck/program/testdata/"
	const clusters = "e2e/clusters/testdata/"
	schemas := compileAll(t)
	for pattern, kind := range map[string]string{
		"examples/*.yaml":                  "system",
		"systems/described/systems/*.yaml": "system",
		clusters + "*.yaml":                "system",
		"examples/plans/*.yaml":            "plan",
		"examples/suites/*.yaml":           "suite",
		".github/suite.yaml":               "suite",
		testdata + "released/plan.yaml":    "plan",
	} {
		paths, err := filepath.Glob(root + pattern)
		if len(paths) == 0 {
			t.Errorf("no file matches %s: %v", pattern, err)
		}
		for _, path := range paths {
			if filepath.Base(path) == "kubernetes.yaml" {
				continue // a manifest for Kubernetes
			}
			text, err := yamldoc.ReadText(path)
			check(t, err)
			if err := validate(t, schemas[kind], text); err != nil {
				t.Errorf("%s: %v", path, err)
			}
		}
	}
}

func TestWrittenFilesNameTheirSchemaAndAreValid(t *testing.T) {
	schemas := compileAll(t)
	expect := func(kind, text string) {
		t.Helper()
		if want := "# " + yamldoc.SchemaComment(kind) + "\n"; !strings.HasPrefix(text, want) {
			t.Errorf("want the first line %q in\n%s", want, text)
		}
		if err := validate(t, schemas[kind], text); err != nil {
			t.Errorf("%v in\n%s", err, text)
		}
	}
	expect("settings", settings.Example)
	for _, source := range []string{"store:1", root + "Dockerfile", root + "examples/etcd-proxies",
		root + "examples/zookeeper-observers"} {
		var out strings.Builder
		check(t, scaffold.Write(t.Context(), &out, source, apidraft.Draft{}))
		expect("system", out.String())
	}
	var night strings.Builder
	check(t, suite.Init(run.Env{Stdout: &night}, config.Default(), 0))
	expect("suite", night.String())

	file := regression.Test{Path: filepath.Join(t.TempDir(), "r.yaml"),
		Target: failure.Target{Name: cause.ParseID("stale read"), Checkers: []string{"linearizability"}},
		Rate:   confidence.Rate{Failed: 7, Runs: 10}, Runs: 5}
	file.Config = config.Default()
	file.Rounds = nemesis.Rounds{Focused: true, Repeat: 2, Period: time.Minute}
	file.Schedule = &nemesis.Schedule{Steps: []nemesis.Step{{
		Fault: "network-slow", Target: "n1+n2", For: time.Second, Seed: 1<<64 - 1, On: "config",
		Params: nemesis.Params{"delay": "1s"}, Chosen: nemesis.Choices{"nodes": []byte(`["n1"]`)},
	}}}
	file.Config.SystemOptions, file.Config.Load.Keys = map[string]string{"a": "1", "b": "x,y"}, 3
	_, err := file.Write("a comment")
	check(t, err)
	text, err := yamldoc.ReadText(file.Path)
	check(t, err)
	expect("regression", text)
}

// Each case is a valid file, and a replacement that makes the file invalid.
func TestOneErrorMakesAFileInvalid(t *testing.T) {
	schemas := compileAll(t)
	for _, c := range []struct{ kind, text, right, wrong string }{
		{"system", `{name: 1.10, node: {args: -v, env: null}}`, "args", "arg"},
		{"system", `{name: s, port: ["80", 81]}`, "80", "http"},
		{"system", `{name: s, election_timeout: 1m0.5s}`, "1m0.5s", "5"},
		{"system", `{name: s, trace: "true"}`, "true", "yes"},
		{"system", `{postgres: null}`, "null", "x"},
		{"system", `{name: s, get: null}`, "get", "From"},
		{"system", `{port: 1}`, "port", "ports"},
		{"system", "name: s\nx-r: &r {path: /}\nget:\n  <<: *r", "x-r", "r"},
		{"system", `{name: s, put: {before: {answers: {status: 200, is: ok}}}}`, "ok", "okay"},
		{"system", `{name: s, operations: {delete: {path: /}}}`, "delete", "delet"},
		{"system", `{name: s, workloads: {queue: {enqueue: {path: /}}}}`, "enqueue", "add"},
		{"system", `{name: s, options: {a: [1, 2], b: x, c: null}}`, "x", "{x: y}"},
		{"settings", `{time_limit: 30s, availability_limit: 0}`, "time_limit", "time-limit"},
		{"settings", `{recovery_limit: auto}`, "recovery", "boot"},
		{"settings", `{max_concurrent_faults: 2, runs_dir: runs, system_option: a=b}`, "2", "two"},
		{"settings", `{nodes: "3", rate: "0.5"}`, `"3"`, "null"},
		{"settings", `{load: {value-bytes: 9, burst_every: 1s}}`, "every", "each"},
		{"settings", `{faults: [kill, {fault: network-slow, delay: 1s}]}`, "fault:", "falt:"},
		{"plan", `{steps: {at: 0, for: 1s, fault: kill, target: [n1, n2]}}`, "target", "targets"},
		{"plan", `{steps: [{at_ns: 5, for_ns: 9, fault: kill}]}`, "5", "5s"},
		{"suite", `{systems: [etcd, {name: big, nodes: 7}]}`, "nodes", "node"},
		{"suite", `{seeds: 1, search: true, controls: false}`, "seeds", "seed"},
		{"suite", `{faults: [[kill, pause], {fault: kill}, {name: p, plan: p.yaml}]}`, "plan", "plans"},
		{"suite", `{search: {nodes: 3}}`, "nodes", "seed"},
		{"suite", `{controls: {accept: []}}`, "accept", "except"},
		{"known", `{known: [{name: n, failure: f, until: 2027-01-31}]}`, "failure", "failures"},
		{"known", `{known: {name: n, failure: f, until: 2027-01-31}}`, "until", "system"},
		{"regression", `{failure_rate: 1 of 2, nodes: 3, faults: none}`, "_rate", "_rates"},
	} {
		if err := validate(t, schemas[c.kind], c.text); err != nil {
			t.Errorf("%s: %v", c.text, err)
		}
		wrong := strings.Replace(c.text, c.right, c.wrong, 1)
		if validate(t, schemas[c.kind], wrong) == nil {
			t.Errorf("the schema %s accepts %s", c.kind, wrong)
		}
	}
}
