package owned

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// withNotes returns a new directory of the user, and a file in it.
func withNotes(t *testing.T) (dir, notes string) {
	dir = t.TempDir()
	notes = filepath.Join(dir, "notes")
	must(t, os.WriteFile(notes, []byte("mine"), 0o644))
	return dir, notes
}

func TestOnlyMarkedDirectoriesAreRemoved(t *testing.T) {
	users, notes := withNotes(t)
	base := t.TempDir()
	at := func(name string) string { return filepath.Join(base, name) }
	must(t, Mkdir(at("ours")), os.Symlink(users, at("ours/link")),
		Mkdir(at("old")), os.Rename(at("old"), at("renamed")),
		os.Mkdir(at("links"), 0o755), os.Symlink(at("ours"), at("links/ours")))
	if err := Mkdir(users); !errors.Is(err, fs.ErrExist) {
		t.Errorf("Mkdir of the user's directory: got %v, want %v", err, fs.ErrExist)
	}
	for _, dir := range []string{users, notes, at("renamed"), at("links/ours")} {
		if err := Remove(dir); err == nil {
			t.Errorf("%s was removed", dir)
		}
	}
	must(t, Remove(at("ours")), Remove(at("ours")))
	if _, err := os.Lstat(at("ours")); err == nil {
		t.Error("the marked directory remains")
	}
	_, err := os.Stat(notes)
	must(t, err)
}

func TestMountsAreNotEntered(t *testing.T) {
	users, notes := withNotes(t)
	ours := filepath.Join(t.TempDir(), "ours")
	point := filepath.Join(ours, "a", "mount")
	must(t, Mkdir(ours), os.MkdirAll(point, 0o755))
	if err := syscall.Mount(users, point, "", syscall.MS_BIND, ""); err != nil {
		t.Skip("nothing can be mounted here:", err)
	}
	err := Remove(ours)
	must(t, syscall.Unmount(point, syscall.MNT_DETACH))
	if !errors.Is(err, syscall.EBUSY) || !strings.Contains(err.Error(), point) {
		t.Errorf("got %v, want that %s is busy", err, point)
	}
	_, err = os.Stat(notes)
	must(t, err, Remove(ours)) // the mark has remained
}

func TestReadOnlyDirectoriesAreRemoved(t *testing.T) {
	base := t.TempDir()
	if os.Getuid() == 0 { // root ignores permissions, so this thread acts as another user
		must(t, os.Chmod(filepath.Dir(base), 0o755), os.Chmod(base, 0o777))
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		must(t, syscall.Setfsuid(65534))
		defer func() { must(t, syscall.Setfsuid(0)) }()
	}
	ours := filepath.Join(base, "ours")
	cache := filepath.Join(ours, "cache")
	must(t, Mkdir(ours), os.MkdirAll(filepath.Join(cache, "module"), 0o755), os.Chmod(cache, 0o555))
	must(t, Remove(ours))
}
