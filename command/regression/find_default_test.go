package regression

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"
)

func TestDefaultFilesAreFoundOnceInEachDirectory(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, fstest.MapFS{
		"regressions/a.yaml": {}, "ci/regressions/b.yaml": {}, "ci/store.yaml": {},
	}); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	got, err := FindDefault(".", dir, "ci", "missing")
	want := []string{
		filepath.FromSlash("regressions/a.yaml"), filepath.FromSlash("ci/regressions/b.yaml")}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}
