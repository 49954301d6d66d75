package runsdir

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/coverage"
)

// ListFile is the name of a manifest in which raftcheck records the files that it writes into a
// directory, so that builds can leave those files out. The manifest begins with listHeader. Each
// further line is a pattern for [path.Match], relative to the directory, with at most maxDepth path
// elements.
const ListFile = ".raftcheck-files"

const (
	listHeader = "# raftcheck files 1. raftcheck wrote these files, and leaves them out of builds.\n"
	maxDepth   = 3
)

// Claim creates dir, and records that the files which match the patterns are results and not
// sources. Call it before writing them. Several processes may call it at once.
func Claim(dir string, patterns ...string) error {
	listed, found := readList(dir)
	var text string
	if !found {
		text = listHeader
	}
	for _, p := range patterns {
		if !slices.Contains(listed, p) && !slices.Contains(listed, "*") {
			text += p + "\n"
		}
	}
	if text == "" {
		return nil
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	return appendText(filepath.Join(dir, ListFile), text)
}

// ClaimFile claims a file that is about to be written, but only if its directory already has a
// [ListFile]. In any other directory the user has asked for the file, and may want it in a build.
func ClaimFile(file string) error {
	if dir := filepath.Dir(file); hasAny(dir, ListFile) {
		return Claim(dir, Quote(filepath.Base(file)))
	}
	return nil
}

// reportPatterns match the files in the directory of a suite or a search.
var reportPatterns = []string{"index.html", "junit.xml", "summary.md", "suite.json",
	"suite.earlier.json", "parts/[0-9]*-of-[0-9]*", PlanPattern, "plans/systems",
	"open/*.json", "open/*.yaml"}

// PlanPattern matches the regression files that a suite writes into its directory.
const PlanPattern = "plans/*-[0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f].yaml"

// ClaimReports claims the reports in the output directory of a suite or a search. If the directory
// has no files of the user yet, the claim also covers everything that is put there later.
func ClaimReports(dir string) error {
	if err := Claim(dir, reportPatterns...); err != nil || !hasOnlyResults(dir) {
		return err
	}
	return Claim(dir, "*")
}

// globMetachars matches the characters that do not stand for themselves in a pattern.
var globMetachars = regexp.MustCompile(`[*?\[\]\\!#]`)

// Quote returns the pattern that matches only name.
func Quote(name string) string { return globMetachars.ReplaceAllString(name, `\$0`) }

// readList returns the lines of the [ListFile] of dir, and whether there is such a file.
func readList(dir string) (patterns []string, found bool) {
	text, err := os.ReadFile(filepath.Join(dir, ListFile))
	return strings.Split(string(text), "\n"), err == nil
}

// IsResults reports whether a path holds only output of raftcheck, and no sources of the user. The
// path may name a file or a directory. A directory qualifies if it is claimed, if it is recognized
// as a run or as a folder of reports or coverage, or if it has entries and all of them qualify.
func IsResults(file string) bool {
	info, err := os.Lstat(file)
	switch {
	case err != nil:
		return false
	case info.Name() == ListFile, info.Name() == SumsFile, isClaimed(file), isOwnGitignore(file):
		return true
	case info.Name() == Latest && LatestRun(file) != "":
		return true
	case !info.IsDir():
		return temporaryName.MatchString(info.Name()) && hasAny(filepath.Dir(file), ListFile)
	}
	return IsRun(file) || coverage.IsFolder(file) || isUnlistedReports(file) || hasOnlyResults(file)
}

// temporaryName matches the names that files and the [Latest] link have while they are being
// written. Such files remain if raftcheck is killed.
var temporaryName = regexp.MustCompile(`^\.(latest-` + runPattern + `|.+\.[a-z]+-\d+)$`)

func hasOnlyResults(dir string) bool {
	entries, _ := os.ReadDir(dir) // the caller's walk reports the error
	return len(entries) > 0 && !slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		return !IsResults(filepath.Join(dir, e.Name()))
	})
}

// isClaimed reports whether file matches the [ListFile] of a directory above it, or has one of the
// standard names of results within a directory of runs.
func isClaimed(file string) bool {
	dir, name := filepath.Dir(file), filepath.Base(file)
	matches := func(pattern string) bool {
		ok, _ := path.Match(pattern, name) // a damaged line matches nothing
		return ok
	}
	for range maxDepth {
		listed, _ := readList(dir)
		if slices.ContainsFunc(listed, matches) ||
			slices.ContainsFunc(standardPatterns, matches) && isRunsDir(dir) {
			return true
		}
		dir, name = filepath.Dir(dir), filepath.Base(dir)+"/"+name
	}
	return false
}
