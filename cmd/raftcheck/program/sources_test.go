package program

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/store/runsdir"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// TestNoCommandAddsToTheSourcesOfABuild guards the digests of builds. If it fails for a new file,
// write that file with package output.
func TestNoCommandAddsToTheSourcesOfABuild(t *testing.T) {
	t.Parallel()
	const settings = "runtime: fake\ntime_limit: 2s\nrate: 100\n"
	files := fstest.MapFS{"one.yaml": {Data: []byte(settings + "workload: register")},
		"night.yaml": {Data: []byte(settings +
			"search: {faults: [partition-halves], workload: register}")},
		"full.yaml": {Data: []byte(settings + "search: true")}}
	for _, name := range []string{"store/store.go", "store/config.json", "store/suite/suite.go",
		"store/compare/compare.go", "site/style.css", "site/plans/mine.yaml"} {
		files[name] = &fstest.MapFile{}
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	for _, command := range []string{
		"suite full.yaml --budget 40s --jobs 1 --seed 1",
		"suite night.yaml --budget 20s --jobs 1 --seed 1 --fake local-reads --runs-dir runs --out site",
		"suite night.yaml --budget 10s --jobs 1 --shard 1/2 --runs-dir a/b --out c/d",
		"explore --config one.yaml --budget 10s --jobs 1 --runs-dir searched",
		"compare one.yaml one.yaml --pairs 1",
		"controls --config one.yaml --runs-dir runs",
	} {
		cmd := virtualCommand(t, dir, strings.Fields(command)...)
		if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() > exit.Unknown {
			t.Fatalf("%s:\n%s", command, out)
		}
	}
	for _, name := range []string{"c/d/suite.json", "c/d/future.bin", "runs/later.go"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("damaged"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want := []string{"clock", "runs/later.go"}
	for name := range files {
		want = append(want, name)
	}
	slices.Sort(want)
	if d := cmp.Diff(sourcesIn(t, dir), want); d != "" {
		t.Errorf("(-got +want)\n%s", d)
	}
}

// sourcesIn returns the files and the empty directories in dir that a build gets, in order.
func sourcesIn(t *testing.T, dir string) (names []string) {
	t.Helper()
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		path := filepath.Join(dir, name)
		entries, _ := os.ReadDir(path) // a file has none
		switch isResults := runsdir.IsResults(path); {
		case isResults && e.IsDir():
			return fs.SkipDir
		case !isResults && len(entries) == 0:
			names = append(names, name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(names)
	return names
}
