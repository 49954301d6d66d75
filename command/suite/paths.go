package suite

import (
	"os"
	"path/filepath"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/run/catalog"
)

// resolvePaths interprets the paths in cfg as relative to the directory of the suite's file.
func (sf *suiteFile) resolvePaths(cfg *config.Config) {
	paths := []*string{&cfg.Binary, &cfg.Dockerfile, &cfg.Plan}
	if catalog.IsFile(cfg.System) {
		paths = append(paths, &cfg.System)
	}
	if _, err := os.Stat(sf.resolvePath(cfg.UpgradeTo)); err == nil { // or else it is an image
		paths = append(paths, &cfg.UpgradeTo)
	}
	for _, path := range paths {
		*path = sf.resolvePath(*path)
	}
}

// resolvePath is [suiteFile.resolvePaths] for one path.
func (sf *suiteFile) resolvePath(path string) string {
	dir := filepath.Dir(sf.path)
	if path == "" || dir == "." || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
