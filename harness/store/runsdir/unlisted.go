package runsdir

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
)

// This file recognizes results without a [ListFile]. Earlier releases wrote no list, and archives
// often leave out hidden files.

// standardPatterns match the results in a directory of runs, apart from runs and suites. They are
// narrow, since the directory and its folders may also contain the user's source files.
var standardPatterns = []string{
	"hunt.json", "reports.json", "scenarios.json", "crash-states.json", BisectionPattern,
	"compare/compare.json", "compare/junit.xml", "compare/summary.md", "compare/index.html",
	"controls/controls.json", "controls/junit.xml",
	"replays/" + runGlob + ".json", "replays/history-*.json",
}

// BisectionPattern matches the folders of bisections in a directory of runs.
const BisectionPattern = "bisect/*/[0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f]"

// runGlob matches the name of a run.
const runGlob = "2???????T??????Z-*"

// stateStart matches the beginning of the JSON file in which a command saves its state. suiteStart
// does the same for a suite.
var (
	stateStart = regexp.MustCompile(`^\{\s*"schema":\s*\d+,\s*"(systems|old|controls|reports)":`)
	suiteStart = regexp.MustCompile(`^\{\s*"schema":\s*\d+,\s*"(verdict|file)":`)
)

// isRunsDir reports whether raftcheck has used dir as a directory of runs.
func isRunsDir(dir string) bool {
	entries, _ := os.ReadDir(dir) // the caller's walk reports the error
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		path := filepath.Join(dir, e.Name())
		switch name := e.Name(); name {
		case "scenarios.json", "reports.json":
			return stateStart.Match(readHead(path))
		case "compare", "controls":
			return stateStart.Match(readHead(filepath.Join(path, name+".json")))
		case "suite", "explore":
			return hasSuite(path)
		default:
			return name == ListFile || isOwnGitignore(path) || runName.MatchString(name) && IsRun(path)
		}
	})
}

// isUnlistedReports reports whether dir has no list, and belongs to a suite, a search or a
// bisection, finished or not.
func isUnlistedReports(dir string) bool {
	if hasAny(dir, ListFile) {
		return false
	}
	if hasSuite(dir) {
		return true
	}
	if !slices.Contains([]string{"suite", "explore", "bisect"}, filepath.Base(dir)) {
		return false
	}
	parent := filepath.Dir(dir)
	inRunsDir := filepath.Base(parent) == "store" || isRunsDir(parent)
	return inRunsDir && containsRun(dir)
}

// pageTitle matches the beginning of the page of a suite.
var pageTitle = regexp.MustCompile(`<title>[^<]*: raftcheck suite `)

// hasSuite reports whether dir has the JSON state of a suite or, in case that is damaged, its HTML
// report.
func hasSuite(dir string) bool {
	return suiteStart.Match(readHead(filepath.Join(dir, "suite.json"))) ||
		suiteStart.Match(readHead(filepath.Join(dir, "suite.earlier.json"))) ||
		pageTitle.Match(readHead(filepath.Join(dir, "index.html")))
}

func containsRun(dir string) bool {
	entries, _ := os.ReadDir(dir) // the caller's walk reports the error
	return IsRun(dir) || slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		return e.IsDir() && containsRun(filepath.Join(dir, e.Name()))
	})
}
