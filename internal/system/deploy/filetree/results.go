package filetree

import (
	"io/fs"
	"path/filepath"

	"github.com/raftcheck/raftcheck/internal/files/runsdir"
)

// Excluded returns the patterns of [Ignored], and patterns for the results of raftcheck in dir.
func Excluded(dir, dockerfile string) ([]string, error) {
	ignored, err := Ignored(dir, dockerfile)
	if err != nil {
		return nil, err
	}
	var results []string
	err = walk(dir, ignored, func(path, name string) bool {
		found := runsdir.IsResults(path)
		if found {
			results = append(results, runsdir.Quote(filepath.ToSlash(name)))
		}
		return found
	}, func(_, _ string, _ fs.FileMode) error { return nil })
	return append(ignored, results...), err
}
