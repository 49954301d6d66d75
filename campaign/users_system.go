package campaign

import (
	"path/filepath"
	"strings"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/run/catalog"
)

// hasUsersSystem reports whether the run in dir has saved the system file that the user has too, as
// a run from the user's CI does. The user's file is the one at the same path below the working
// directory. It does not count if it may have been unpacked together with the run.
func hasUsersSystem(dir string, cfg config.Config) bool {
	top := topEntry(cfg.System)
	if cfg.SystemSpec == "" || top == ".." || top == topEntry(dir) || topEntry(dir) == "." {
		return false
	}
	differing, _ := catalog.CompareWithDisk(cfg)
	return differing == ""
}

// topEntry returns the entry of the working directory that contains path, or "..".
func topEntry(path string) string {
	here, _ := filepath.Abs(".")
	path, _ = filepath.Abs(path)
	relative, err := filepath.Rel(here, path)
	if err != nil {
		return ".."
	}
	top, _, _ := strings.Cut(relative, string(filepath.Separator))
	return top
}
