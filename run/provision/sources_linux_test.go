package provision

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestEachVersionOfTheModuleHasItsOwnCopy(t *testing.T) {
	cache := t.TempDir()
	t.Setenv("XDG_CACHE_HOME", cache)
	for _, version := range []string{"v1.0.0", "v1.1.0", "v1.0.0"} {
		module := filepath.Join(t.TempDir(), "raftcheck@"+version)
		if err := os.Mkdir(module, 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(module, "file"), []byte(version), 0o444); err != nil {
			t.Fatal(err)
		}
		dir, err := copyModule(module)
		if err != nil || !strings.HasPrefix(dir, cache) {
			t.Fatalf("got %q, %v; want a directory in %s", dir, err, cache)
		}
		if got, err := os.ReadFile(filepath.Join(dir, "file")); string(got) != version {
			t.Errorf("got %q, %v; want %q", got, err, version)
		}
	}
}
