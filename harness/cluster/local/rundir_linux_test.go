package local

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/internal/files/owned"
)

// putOld writes a file in a directory, both an hour ago.
func putOld(t *testing.T, path, content string) string {
	t.Helper()
	dir, old := filepath.Dir(path), time.Now().Add(-time.Hour)
	if err := errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(path, []byte(content), 0o644),
		os.Chtimes(dir, old, old)); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestCleanupKeepsFilesOfTheUser(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	runs := runsDir("")
	dead, err := makeRunDir("", "dead")
	if err != nil {
		t.Fatal(err)
	}
	if err := dead.lock.Close(); err != nil {
		t.Fatal(err)
	}
	putOld(t, filepath.Join(programsDir(), "new-1"), "half")
	alone, err := storeCopy(strings.NewReader("a"), programsDir(), "node")
	beside, other := storeCopy(strings.NewReader("b"), programsDir(), "node")
	if err := errors.Join(err, other); err != nil {
		t.Fatal(err)
	}
	users := []string{
		putOld(t, filepath.Join(runs, "notes", "todo"), "mine"),
		putOld(t, filepath.Join(runs, "database", lockName), ""),
		putOld(t, filepath.Join(runs, "accounts", groupsName), `[{"name":"staff"}]`),
		putOld(t, filepath.Join(programsDir(), "tool"), "mine"),
		putOld(t, filepath.Join(programsDir(), "tools", "tool"), "mine"),
		putOld(t, beside+".notes", "mine"),
	}
	reaped, err := ReapDead("", slog.New(slog.DiscardHandler))
	if err := errors.Join(err, RemovePrograms()); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(reaped, []string{"dead"}); d != "" {
		t.Errorf("reaped runs (-got +want)\n%s", d)
	}
	for _, path := range users {
		if !exists(path) {
			t.Errorf("%s was removed", path)
		}
	}
	for _, path := range []string{filepath.Dir(alone), beside, filepath.Join(programsDir(), "new-1")} {
		if exists(path) {
			t.Errorf("%s remains", path)
		}
	}
}

func TestCleanupKeepsRunsThatAreLockedOrStarting(t *testing.T) {
	runs := t.TempDir()
	locked, err := makeRunDir(runs, "locked")
	// These two runs have no lock file.
	starting, old := filepath.Join(runs, "starting"), filepath.Join(runs, "old")
	if err := errors.Join(err, owned.Mkdir(starting), owned.Mkdir(old)); err != nil {
		t.Fatal(err)
	}
	putOld(t, filepath.Join(old, groupsName), "[]")
	reaped, err := ReapDead(runs, slog.New(slog.DiscardHandler))
	if err := errors.Join(err, locked.remove()); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(reaped, []string{"old"}); d != "" {
		t.Errorf("reaped runs (-got +want)\n%s", d)
	}
}
