package filetree

import (
	"io/fs"
	"path/filepath"

	"github.com/raftcheck/raftcheck/harness/store/runsdir"
)

// Excluded returns the patterns of all files to leave out of the build context dir: the patterns of
// [Ignored], and a pattern for each of raftcheck's own results.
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
