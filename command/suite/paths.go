package suite

import (
	"os"
	"path/filepath"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/run/catalog"
)

// resolvePaths interprets the paths in cfg as relative to the directory of the suite's file. A path
// that exists relative to the current directory keeps that meaning, since init prints such paths
// and does not know where its output is saved.
func (sf *suiteFile) resolvePaths(cfg *config.Config) {
	paths := []*string{&cfg.Binary, &cfg.Dockerfile, &cfg.Plan, &cfg.UpgradeTo}
	if catalog.IsFile(cfg.System) {
		paths = append(paths, &cfg.System)
	}
	for _, path := range paths {
		*path = sf.resolvePath(*path)
	}
}

// resolvePath is [suiteFile.resolvePaths] for one path.
func (sf *suiteFile) resolvePath(path string) string {
	beside := filepath.Join(filepath.Dir(sf.path), path)
	if path != "" && !filepath.IsAbs(path) && !exists(path) && exists(beside) {
		return beside
	}
	return path
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
