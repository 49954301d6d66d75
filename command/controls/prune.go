package controls

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/store/runsdir"
)

// keptRuns is how many runs of each control are kept for each system.
const keptRuns = 5

// prune removes the oldest runs of each control and system from dir.
func prune(dir string) error {
	entries, err := os.ReadDir(dir) // the names of runs begin with their time
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	runsSeen := map[[2]string]int{}
	for _, e := range slices.Backward(entries) {
		path := filepath.Join(dir, e.Name())
		cfg, readErr := config.ReadSaved(filepath.Join(path, store.ConfigFile))
		if readErr != nil || !e.IsDir() || cfg.Control == "" || store.Running(path) {
			continue
		}
		kind := [2]string{cfg.System, cfg.Control}
		if runsSeen[kind]++; runsSeen[kind] > keptRuns && runsdir.IsOriginal(path) {
			err = errors.Join(err, runsdir.Remove(path))
		}
	}
	return err
}
