package tree

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
)

// IsResults reports whether raftcheck saved all that is at a path. The name of a directory does not
// tell: the default for saved runs is store, which in many projects also has sources.
func IsResults(path string) bool {
	info, err := os.Lstat(path)
	switch {
	case err != nil:
		return false
	case info.Mode().Type() == fs.ModeSymlink:
		return info.Name() == "latest" && isRun(path)
	case !info.IsDir():
		return info.Mode().IsRegular() && isOwnGitignore(path)
	case isRun(path) || isCampaign(path):
		return true
	}
	entries, _ := os.ReadDir(path) // the caller's walk reports the error
	return len(entries) > 0 && !slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		return !IsResults(filepath.Join(path, e.Name()))
	})
}

func isRun(dir string) bool {
	return hasAny(dir, "raftcheck.log", "raftcheck.log.zst") && hasAny(dir, "nodes", "config.json")
}

// suiteStart matches the beginning of the result of a suite or search.
var suiteStart = regexp.MustCompile(`^\{\s*"schema":\s*\d+,\s*"verdict":`)

// isCampaign reports whether dir belongs to a suite, a search or a bisection, finished or not.
func isCampaign(dir string) bool {
	if f, err := os.Open(filepath.Join(dir, "suite.json")); err == nil {
		defer f.Close()
		head, _ := io.ReadAll(io.LimitReader(f, 512)) // an unreadable file is not a result
		return suiteStart.Match(head)
	}
	store := filepath.Dir(dir)
	return slices.Contains([]string{"suite", "explore", "bisect"}, filepath.Base(dir)) &&
		(filepath.Base(store) == "store" || isRun(filepath.Join(store, "latest"))) && containsRun(dir)
}

func containsRun(dir string) bool {
	entries, _ := os.ReadDir(dir) // the caller's walk reports the error
	return isRun(dir) || slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		return e.IsDir() && containsRun(filepath.Join(dir, e.Name()))
	})
}

func hasAny(dir string, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		_, err := os.Stat(filepath.Join(dir, name))
		return err == nil
	})
}

// special matches the characters that do not stand for themselves in a pattern.
var special = regexp.MustCompile(`[*?\[\]\\!]`)

// Excluded returns the patterns of [Ignored], and patterns for the results of raftcheck in dir.
func Excluded(dir, dockerfile string) ([]string, error) {
	ignored, err := Ignored(dir, dockerfile)
	if err != nil {
		return nil, err
	}
	var results []string
	err = walk(dir, ignored, func(path, name string) bool {
		found := IsResults(path)
		if found {
			results = append(results, special.ReplaceAllString(filepath.ToSlash(name), `\$0`))
		}
		return found
	}, func(_, _ string, _ fs.FileMode) error { return nil })
	return append(ignored, results...), err
}
