package filetree

import (
	"io/fs"
	"os"
	"slices"
	"testing"
	"testing/fstest"
)

func TestABuildHasTheSourcesAndNoResults(t *testing.T) {
	sources := []string{"logs/raftcheck.log", "store/store.go", "store/suite/suite.go",
		"testdata/scenarios.json", "testdata/suite.json"}
	files := fstest.MapFS{"store/latest": {Mode: fs.ModeSymlink, Data: []byte("run")},
		"store/.gitignore": {Data: []byte("# Written by raftcheck. It hides this file and results, " +
			"and no sources.\n")},
		"green/latest": {Mode: fs.ModeSymlink,
			Data: []byte("20261121T071500Z-set-00000000000004d2")},
		"green/scenarios.json": {Data: []byte(`{"schema": 1, "systems": {}}`)},
		"out/suite.json":       {Data: []byte(`{"schema": 1, "verdict": "valid"}`)}}
	for _, name := range append(sources, "out/index.html", "store/explore/plan.json",
		"store/scenarios.json", "store/compare/summary.md", "store/replays/history-0123.json",
		"store/bisect/a/0123abcd/runs.json") {
		files[name] = &fstest.MapFile{}
	}
	for _, run := range []string{"store/run", "store/explore/a/run", "![odd]*/run"} {
		files[run+"/raftcheck.log"], files[run+"/nodes/n1.log"] = &fstest.MapFile{}, &fstest.MapFile{}
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	excluded, err := Excluded(dir, "Dockerfile")
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	err = walk(dir, excluded, func(_, _ string) bool { return false },
		func(_, name string, _ fs.FileMode) error {
			got = append(got, name)
			return nil
		})
	if err != nil || !slices.Equal(got, sources) {
		t.Errorf("got %q and %v, want %q", got, err, sources)
	}
}
