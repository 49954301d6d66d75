package regression

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// Find returns the regression files that paths name: each file, and the YAML files in and below
// each directory. A directory without such files is an error, since it would pass without a run.
func Find(paths ...string) (files []string, err error) {
	for _, path := range paths {
		if info, err := os.Stat(path); err != nil {
			return nil, err
		} else if !info.IsDir() {
			files = append(files, path)
			continue
		}
		found, err := filesBelow(path)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		if found == nil {
			return nil, exit.WithHint(fmt.Errorf("%s has no regression files (*.yaml)", path),
				"raftcheck shrink RUN --keep-as "+shell.Quote(filepath.Join(path, "NAME.yaml")))
		}
		files = append(files, found...)
	}
	return files, nil
}

// DefaultDir is the usual name of a directory of regression files.
const DefaultDir = "regressions"

// FindDefault returns the regression files in the [DefaultDir] of each parent, each file once. A
// store has no such directory before its first bug.
func FindDefault(parents ...string) (files []string, err error) {
	var seen []fs.FileInfo
	for _, parent := range parents {
		dir := filepath.Join(parent, DefaultDir)
		info, err := os.Stat(dir)
		isSame := func(other fs.FileInfo) bool { return os.SameFile(other, info) }
		if err != nil || slices.ContainsFunc(seen, isSame) {
			continue
		}
		found, err := filesBelow(dir)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", dir, err)
		}
		files, seen = append(files, found...), append(seen, info)
	}
	return files, nil
}

// filesBelow returns the YAML files in and below dir, except hidden files and files of systems.
func filesBelow(dir string) (files []string, err error) {
	err = fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		switch hidden := strings.HasPrefix(e.Name(), "."); {
		case e.IsDir() && (hidden || e.Name() == systemsDir):
			return fs.SkipDir
		case !e.IsDir() && !hidden && isYAML(name):
			files = append(files, filepath.Join(dir, name))
		}
		return nil
	})
	return files, err
}

// isYAML reports whether a file has the extension of a regression file.
func isYAML(path string) bool {
	return slices.Contains([]string{".yaml", ".yml"}, strings.ToLower(filepath.Ext(path)))
}

// IsRegressionPath reports whether path is meant to name regression files: it is a YAML file, or a
// directory that is neither a run nor a store of runs.
func IsRegressionPath(path string) bool {
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return isYAML(path)
	}
	runs, _ := store.List(path) // if the directory cannot be read, Find says so
	for _, pattern := range []string{store.HistoryFile + "*", store.ConfigFile, store.LogFile} {
		if found, _ := fs.Glob(os.DirFS(path), pattern); found != nil { // the pattern is valid
			return false
		}
	}
	return runs == nil
}
