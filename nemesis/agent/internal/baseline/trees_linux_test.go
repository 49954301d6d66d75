package baseline

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// newTree makes a directory with some old files the working directory.
func newTree(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, os.MkdirAll("root/etc/empty", 0o750), os.Mkdir("root/mounted", 0o755),
		os.WriteFile("root/etc/conf", []byte("first"), 0o640), os.WriteFile("root/blank", nil, 0o644),
		os.Symlink("etc/conf", "root/link"), os.WriteFile("outside", []byte("mine"), 0o644))
	old := time.Unix(1e9, 0) // so that each change shows, however coarse the clock of files is
	for _, name := range []string{"etc/conf", "blank", "etc/empty", "etc", "."} {
		must(t, os.Chtimes(filepath.Join("root", name), old, old))
	}
}

// describe returns a line for each file in the working directory.
func describe(t *testing.T) (lines []string) {
	t.Helper()
	must(t, filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		info, statErr := d.Info()
		content, _ := os.ReadFile(path) // directories have none
		lines = append(lines, fmt.Sprintf("%s %v %v %q", path, info.Mode(), info.ModTime(), content))
		return errors.Join(err, statErr)
	}))
	return lines
}

func TestRestore(t *testing.T) {
	write := func(name string) error { return os.WriteFile(name, []byte("later"), 0o600) }
	for name, c := range map[string]struct {
		change func() error
		// unless lists the files that must have been saved.
		unless []string
	}{
		"nothing": {change: func() error { return nil }},
		"new files": {change: func() error {
			return errors.Join(os.MkdirAll("root/etc/a/b", 0o700), write("root/etc/a/b/c"),
				write("root/new"), os.Symlink("../outside", "root/out"))
		}},
		"mode of a directory": {change: func() error { return os.Chmod("root/etc", 0o777) }},
		"directory replaced by a link": {change: func() error {
			return errors.Join(os.Remove("root/etc/empty"), os.Symlink("../..", "root/etc/empty"))
		}},
		"content of the same length": {func() error { return write("root/etc/conf") },
			[]string{"root/etc/conf"}},
		"empty file":     {func() error { return write("root/blank") }, []string{"root/blank"}},
		"mode of a file": {func() error { return os.Chmod("root/blank", 0o600) }, []string{"root/blank"}},
		"file replaced by a link": {func() error {
			return errors.Join(os.Remove("root/blank"), os.Symlink("../outside", "root/blank"))
		}, []string{"root/blank"}},
		"removed directory": {func() error { return os.RemoveAll("root/etc") },
			[]string{"root/etc/conf"}},
	} {
		for _, saves := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, saved %v", name, saves), func(t *testing.T) {
				newTree(t)
				before, save, want := describe(t), []string(nil), c.unless
				if saves {
					save, want = want, nil
				}
				all, err := recordTrees([]string{"root"}, nil, save)
				must(t, err)
				for range 2 { // a tree is restored after each run
					must(t, c.change())
					if got := all.restore("root"); !slices.Equal(got, want) {
						t.Fatalf("got the changes %q, want %q", got, want)
					}
					if want != nil {
						return
					}
					if diff := cmp.Diff(before, describe(t)); diff != "" {
						t.Fatal(diff)
					}
				}
			})
		}
	}
}

func TestRestoreReportsWhatItCannotUndo(t *testing.T) {
	newTree(t)
	all, err := recordTrees([]string{"root"}, nil, []string{"root/link"})
	must(t, err, os.Remove("root/link"), os.WriteFile("root/link", nil, 0o644))
	want := []string{"root/link"}
	if unix.Setxattr("root/etc", "user.cluster", []byte("id"), 0) == nil {
		want = []string{"root/etc", "root/link"}
		must(t, os.Chmod("root/etc", 0o700))
	}
	if got := slices.Sorted(slices.Values(all.restore("root"))); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRestoreStopsAtMountPoints(t *testing.T) {
	newTree(t)
	all, err := recordTrees([]string{"root"}, []string{"root/mounted"}, nil)
	must(t, err, os.WriteFile("root/mounted/data", nil, 0o644))
	if changed := all.restore("root"); changed != nil {
		t.Errorf("got the changes %q", changed)
	}
	if _, err := os.Stat("root/mounted/data"); err != nil {
		t.Error(err)
	}
}

func TestVolumeUsesThePathsOfTheContainer(t *testing.T) {
	newTree(t)
	v, err := recordVolume("root", "/data", []string{"/data/etc/conf", "/blank"})
	must(t, err, os.Remove("root/etc/conf"), os.Remove("root/blank"))
	if got, want := v.restore(), []string{"/data/blank"}; !slices.Equal(got, want) {
		t.Errorf("got the changes %q, want %q", got, want)
	}
}
