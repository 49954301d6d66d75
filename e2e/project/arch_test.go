package project_test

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

func within(path, dir string) bool { return path == dir || strings.HasPrefix(path, dir+"/") }

// relativePath returns an import path relative to the module, and whether the module contains it.
func relativePath(importPath string) (string, bool) {
	rest, ok := strings.CutPrefix(importPath+"/", module)
	return path.Clean(rest), ok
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
		"CONTRIBUTING.md", "Dockerfile", "LICENSE", "Makefile", "README.md", "action.yml",
		"docker-compose.yml", "docs", "examples", "go.mod", "go.sum", "schemas", "sources.go",
		"sources_test.go", "trace",
	}
	want = append(want, strings.Fields(strings.Join(layers, " "))...)
	slices.Sort(want)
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
