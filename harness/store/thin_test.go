package store_test

import (
	"archive/zip"
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/store"
)

func TestCompressedRunReadsAsBefore(t *testing.T) {
	dir := t.TempDir()
	run, err := store.Create(dir, "a")
	if err != nil {
		t.Fatal(err)
	}
	defer run.Close()
	text := strings.Repeat("what a node said\n", 1000)
	names := []string{store.HistoryFile, store.LogFile, "nodes/n1.log", store.ConfigFile}
	for _, name := range names {
		if err := os.WriteFile(run.Path(name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 {
		if err := run.Thin(); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range names {
		if got, err := fs.ReadFile(run.FS(), name); err != nil || string(got) != text {
			t.Errorf("%s: %d bytes, %v, want %d", name, len(got), err, len(text))
		}
		if _, err := fs.Stat(run.FS(), name); err != nil {
			t.Error(err)
		}
	}
	info, err := os.Stat(run.HistoryPath())
	if err != nil || info.Size() > 1000 {
		t.Errorf("%s: %v, want a small file", run.HistoryPath(), err)
	}
	if _, err := fs.Stat(run.FS(), "nodes/n2.log"); err == nil {
		t.Error("there is a log that was never written")
	}
}

func TestFilesOfTheUserStay(t *testing.T) {
	dir := t.TempDir()
	run, err := store.Create(dir, "a")
	if err != nil {
		t.Fatal(err)
	}
	defer run.Close()
	files := map[string]string{run.Path("nodes/n1.log"): "an excerpt",
		run.Path("nodes/errors.log"): "the result of a search",
		run.Path("nodes/n1.log.zst"): "the whole log", filepath.Join(dir, store.Latest): "notes"}
	for path, text := range files {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	err = os.WriteFile(run.HistoryPath(), []byte("x"), 0o644)
	if err := errors.Join(err, run.Thin()); err != nil {
		t.Fatal(err)
	}
	if run.MarkLatest() == nil {
		t.Error("a file was replaced by the link to the latest run")
	}
	if run.Discard() == nil {
		t.Error("a run with a compressed history was discarded")
	}
	for path, text := range files {
		if got, err := os.ReadFile(path); err != nil || string(got) != text {
			t.Errorf("%s: got %q, %v, want %q", path, got, err, text)
		}
	}
}

func TestUnpackingWritesNothingElsewhere(t *testing.T) {
	for name, mode := range map[string]fs.FileMode{"run/../../notes": 0, "run/link": fs.ModeSymlink} {
		tmp := t.TempDir()
		t.Setenv("TMPDIR", tmp)
		var archive bytes.Buffer
		z := zip.NewWriter(&archive)
		h := &zip.FileHeader{Name: name}
		h.SetMode(mode | 0o644)
		_, first := z.Create("run/" + store.HistoryFile)
		_, second := z.CreateHeader(h)
		path := filepath.Join(t.TempDir(), "run.zip")
		if err := errors.Join(first, second, z.Close(),
			os.WriteFile(path, archive.Bytes(), 0o644)); err != nil {
			t.Fatal(err)
		}
		if run, err := store.Open(tmp, path); err == nil {
			t.Errorf("%s: the archive was opened", name)
			_ = run.Close()
		}
		if left, err := os.ReadDir(tmp); err != nil || len(left) > 0 {
			t.Errorf("%s: got %v, %v in the temporary directory", name, left, err)
		}
	}
}
