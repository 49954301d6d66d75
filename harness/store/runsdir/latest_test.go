package runsdir

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"
)

const aRun = "20261121T071500Z-register-00000000000004d2"

// files returns the files of a run that was given the name aRun, in a directory with any name.
func files(dir string) fstest.MapFS {
	return fstest.MapFS{dir + "/raftcheck.log": {}, dir + "/nodes/n1.log": {},
		dir + "/history.jsonl": {Data: []byte(`{"run":"` + aRun + `"}` + "\n{}\n")}}
}

func tempDir(t *testing.T, all ...fstest.MapFS) string {
	t.Helper()
	dir := t.TempDir()
	for _, files := range all {
		if err := os.CopyFS(dir, files); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestLatestGoesWithItsRunUnlessItIsTheUsers(t *testing.T) {
	link := func(to string) fstest.MapFS {
		return fstest.MapFS{Latest: {Mode: fs.ModeSymlink, Data: []byte(to)}}
	}
	withNotes := files(Latest)
	withNotes["latest/notes.md"] = &fstest.MapFile{}
	for _, c := range []struct {
		name   string
		latest fstest.MapFS
		stays  bool
	}{
		{"a link", link(aRun), false},
		{"a copy of the run", files(Latest), false},
		{"a file with the target", fstest.MapFS{Latest: {Data: []byte(aRun + "\n")}}, false},
		{"a link to another run", link(aRun + "-2"), true},
		{"a link of the user", link("v2"), true},
		{"a file of the user", fstest.MapFS{Latest: {Data: []byte("v2\n")}}, true},
		{"a package of the user", fstest.MapFS{"latest/latest.go": {}}, true},
		{"a copy with notes of the user", withNotes, true},
	} {
		dir := tempDir(t, files(aRun), c.latest)
		err := Remove(filepath.Join(dir, aRun))
		left, _ := os.ReadDir(dir)
		if err != nil || hasAny(dir, aRun) || (len(left) == 1) != c.stays || len(left) > 1 {
			t.Errorf("%s: got %v and the error %v, want latest to stay: %v", c.name, left, err, c.stays)
		}
	}
}

func TestTheOnlyCopyOfARunGetsItsNameBack(t *testing.T) {
	dir := tempDir(t, files(Latest))
	err := RemoveLatest(filepath.Join(dir, Latest))
	if err != nil || hasAny(dir, Latest) || !IsOriginal(filepath.Join(dir, aRun)) {
		t.Errorf("the run was not restored: %v", err)
	}
}
