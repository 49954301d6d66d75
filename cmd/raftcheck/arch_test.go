package main_test

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const module = "github.com/raftcheck/raftcheck/"

// layers lists the components of the project from top to bottom. A component is a list of
// directories, and a package belongs to the closest directory above it. A package may import its
// own component and lower layers, but no other component of its layer.
var layers = [][]string{
	{"cmd/raftcheck harness/cluster/clustertest/testnode"},
	{"cmd/raftcheck/internal/command"},
	{"cmd/raftcheck/internal/campaign"},
	{"cmd/raftcheck/internal/run"},
	{"cmd/raftcheck/internal/setup"},
	{"cmd/raftcheck/internal/cli", "cmd/raftcheck/internal/version", ".", nodeComponent},
	{ // The parts of a run, which only the layers above combine.
		"workloads", "nemesis", "nemesis/agent", "harness/report",
		"harness/sut/driver", "harness/sut/etcd", "harness/sut/nats", "harness/sut/raftkv",
		"harness/cluster/docker", "harness/cluster/local", "harness/cluster/attach",
		"harness/cluster/fake",
	},
	{"internal/triage", "linearizability"},
	{"harness harness/internal/crashphase", "harness/check"},
	{"harness/internal", "harness/generator", "nemesis/agent/wire"},
	{"internal harness/history harness/sut harness/stats harness/internal/jsonscan"},
	{"harness/raftchecktest"}, // tests of other projects import it, so it imports nothing
}

// nodeComponent is the built-in store. It is a black box: it imports no other component, and
// raftcheck imports only nodeEntryPoints.
const nodeComponent = "node cmd/raftnode"

var nodeEntryPoints = []string{"cmd/raftnode/program", "node/mutants"}

// clusterFree lists the components that must work on a saved run, and so cannot use a cluster.
var clusterFree = []string{"workloads", "linearizability", "harness/report", "internal/triage"}

// componentOf returns the component of a package and the index of its layer, or "" if it has none.
func componentOf(pkgPath string) (component string, layer int) {
	closest := ""
	for i, components := range layers {
		for _, c := range components {
			for dir := range strings.FieldsSeq(c) {
				if within(pkgPath, dir) && len(dir) > len(closest) {
					closest, component, layer = dir, c, i
				}
			}
		}
	}
	return component, layer
}

func within(path, dir string) bool { return path == dir || strings.HasPrefix(path, dir+"/") }

// relativePath returns an import path relative to the module, and whether the module contains it.
func relativePath(importPath string) (string, bool) {
	rest, ok := strings.CutPrefix(importPath+"/", module)
	return path.Clean(rest), ok
}

// mayImport reports whether the package in the directory from may import importPath.
func mayImport(from, importPath string) bool {
	to, isOurs := relativePath(importPath)
	if !isOurs {
		return mayImportLibrary(from, importPath)
	}
	fromComponent, fromLayer := componentOf(from)
	toComponent, toLayer := componentOf(to)
	switch {
	case fromComponent == toComponent:
		return true
	case fromComponent == nodeComponent:
		return within(to, "internal/testkit")
	case toComponent == nodeComponent && !slices.Contains(nodeEntryPoints, to):
		return false
	case slices.Contains(clusterFree, fromComponent) &&
		(to == "harness" || to == "harness/driver" || within(to, "harness/cluster")):
		return false
	}
	return fromLayer < toLayer
}

// pkg is a package in the output of `go list`.
type pkg struct {
	ImportPath, Dir, Name, Doc string
	// GoFiles are the files for this platform, without tests.
	GoFiles, Imports, TestImports, XTestImports []string
}

func (p pkg) path() string {
	rel, _ := relativePath(p.ImportPath)
	return rel
}

// root returns the top directory of the checkout.
func root(t *testing.T) string {
	t.Helper()
	dir, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(dir, "go.mod")); err != nil {
		t.Fatal(err)
	}
	return dir
}

// packages lists the packages of the project. It is slow, so it runs only once.
var packages = sync.OnceValues(func() ([]pkg, error) {
	cmd := exec.Command("go", "list", "-json", "./...")
	cmd.Dir = filepath.Join("..", "..")
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	var ps []pkg
	for dec := json.NewDecoder(out); ; {
		var p pkg
		if err := dec.Decode(&p); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, errors.Join(err, cmd.Wait())
		}
		ps = append(ps, p)
	}
	return ps, cmd.Wait()
})

func allPackages(t *testing.T) []pkg {
	t.Helper()
	ps, err := packages()
	if err != nil {
		t.Fatalf("list packages: %v", err)
	}
	if len(ps) < 10 {
		t.Fatalf("got %d packages, which cannot be all", len(ps))
	}
	return ps
}

func TestImportsFollowTheRules(t *testing.T) {
	for _, p := range allPackages(t) {
		if component, _ := componentOf(p.path()); component == "" {
			t.Errorf("%s belongs to no layer", p.path())
		}
		for _, imp := range p.Imports {
			if !mayImport(p.path(), imp) {
				t.Errorf("%s must not import %s", p.path(), strings.TrimPrefix(imp, module))
			}
		}
	}
}

func TestInternalDirectoriesAreEasyToBrowse(t *testing.T) {
	const maxEntries = 12
	entries := map[string]map[string]bool{}
	for _, p := range allPackages(t) {
		if parent, rest, ok := strings.Cut(p.path(), "internal/"); ok {
			if entries[parent] == nil {
				entries[parent] = map[string]bool{}
			}
			entry, _, _ := strings.Cut(rest, "/")
			entries[parent][entry] = true
		}
	}
	for parent, names := range entries {
		if len(names) > maxEntries {
			t.Errorf("%sinternal has %d entries, want at most %d; group them by subject",
				parent, len(names), maxEntries)
		}
	}
}

func TestTheRuleOfImportsCanFail(t *testing.T) {
	for _, c := range []struct {
		why, from, to string
		want          bool
	}{
		{"the node is a black box", "harness/driver", module + "node/raft", false},
		{"the node knows no harness", "node/server", module + "harness/history", false},
		{"the node counts its own majorities", "node/raft", module + "internal/system/topology", false},
		{"the node may import its own", "node/server", module + "node/raft", true},
		{"the harness knows no workload", "harness", module + "workloads", false},
		{"the harness knows no specific system", "harness", module + "harness/sut/raftkv", false},
		{"the harness knows no checker", "harness", module + "harness/check", false},
		{"checkers need no cluster", "harness/check", module + "harness/cluster", false},
		{"workloads need no cluster", "workloads", module + "harness/cluster", false},
		{"a library that is not listed", "node/raft", "go.etcd.io/raft/v3", false},
		{"triage is above the harness", "harness", module + "internal/triage/night", false},
		{"triage knows no report", "internal/triage/night", module + "harness/report", false},
		{"helpers are below the harness", "internal/timing", module + "harness/cluster", false},
		{"adapters are independent", "harness/sut/etcd", module + "harness/sut/nats", false},
		{"commands see no part of the node", "cmd/raftcheck", module + "node/raft", false},
		{"a leaf of the harness", "harness", module + "harness/sut", true},
		{"a client, not the engine", "harness/cluster/docker", "github.com/moby/moby/v2/daemon", false},
		{"testcontainers' client stays in one package", "harness", "github.com/moby/moby/client", false},
		{"the Docker client stays in one package", "harness", "github.com/docker/docker/client", false},
		{"the standard library", "harness/history", "encoding/json", true},
		{"a name that only shares a prefix", "node", module + "nodelike", false},
	} {
		if got := mayImport(c.from, c.to); got != c.want {
			t.Errorf("%s: %s imports %s: got %v want %v", c.why, c.from, c.to, got, c.want)
		}
	}
}

func TestNodeAndHarnessTestsDoNotImportEachOther(t *testing.T) {
	for _, p := range allPackages(t) {
		isNode := within(p.path(), "node") || within(p.path(), "cmd/raftnode")
		for _, imp := range slices.Concat(p.TestImports, p.XTestImports) {
			inner, ours := strings.CutPrefix(imp, module)
			if inner == "internal/testkit/testenv" {
				continue // it is part of neither, and only tests import it
			}
			if ours && isNode != within(inner, "node") && isNode != within(inner, "cmd/raftnode") {
				t.Errorf("a test of %s imports %s", p.path(), inner)
			}
		}
	}
}

// A module that has raftcheck as a tool selects the versions of its libraries. This package of
// docker/cli returns the types of one Docker client up to version 28, and of the other from 29 on.
func TestNoImportDependsOnTheVersionOfDockerCLI(t *testing.T) {
	const unstable = "github.com/docker/cli/cli/context/docker"
	for _, p := range allPackages(t) {
		if slices.Contains(p.Imports, unstable) {
			t.Errorf("%s imports %s; see harness/cluster/docker/context.go", p.path(), unstable)
		}
	}
}

func TestTopLevelEntries(t *testing.T) {
	want := []string{
		".ci", ".dockerignore", ".github", ".gitignore", ".golangci.yml", "CHANGELOG.md",
		"CONTRIBUTING.md", "Dockerfile", "LICENSE", "Makefile", "README.md", "action.yml", "cmd",
		"docker-compose.yml", "docs", "examples", "go.mod", "go.sum", "harness", "internal",
		"linearizability", "nemesis", "node", "research.mk",
		"schemas",
		"sources.go", "sources_test.go", "trace", "workloads",
	}
	// Files that git ignores, and temporary files of other work.
	mayBe := []string{".git", "bin", "dist", "store"}
	entries, err := os.ReadDir(root(t))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, e := range entries {
		if !slices.Contains(mayBe, e.Name()) {
			got = append(got, e.Name())
		}
	}
	slices.Sort(got)
	if d := cmp.Diff(got, want); d != "" {
		t.Errorf("(-got +want)\n%s", d)
	}
}

func TestNoFileContainsMachinePaths(t *testing.T) {
	err := filepath.WalkDir(root(t), func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel := strings.TrimPrefix(name, root(t)+string(filepath.Separator))
		if d.IsDir() {
			if rel == ".git" || rel == "bin" || rel == "dist" || rel == "store" {
				return fs.SkipDir
			}
			return nil
		}
		if !slices.Contains([]string{".go", ".md", ".yml", ".patch", ""}, path.Ext(rel)) {
			return nil
		}
		b, err := os.ReadFile(name)
		if err != nil {
			return err
		}
		for _, word := range []string{"/home" + "/", "/root" + "/", "/work" + "/", "../" + "shared"} {
			if strings.Contains(string(b), word) {
				t.Errorf("%s holds %q", rel, word)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
