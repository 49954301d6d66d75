package runsdir

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/raftcheck/raftcheck/internal/files/owned"
)

// This file recognizes results that are derived from a run but stored outside its directory:
// measured failure rates and bisections.

// rateFile and bisectionFile match exactly the names of failure rates and of a bisection's files.
var (
	rateFile      = regexp.MustCompile(`^(` + runPattern + `|history-[0-9a-f]{16})\.json$`)
	bisectionFile = regexp.MustCompile(`^(runs\.json|[0-9a-f]{40}([0-9a-f]{24})?(\.log|\.part)?)$`)
)

// owns reports whether raftcheck may treat a file as its own. A file with a checksum must be
// unchanged. Earlier releases wrote no checksums, so a file without a checksum only has to match
// namePattern.
func (s sums) owns(name string, namePattern *regexp.Regexp) bool {
	if s.has(name) {
		return s.matches(name)
	}
	return namePattern.MatchString(name) || isUnfinished(name, namePattern)
}

// IsUnmodifiedRateFile reports whether a file has a failure rate as raftcheck saved it.
func IsUnmodifiedRateFile(file string) bool {
	return readSums(filepath.Dir(file)).owns(filepath.Base(file), rateFile)
}

// IsOriginalBisection reports whether dir has only the unchanged builds and runs of a bisection.
func IsOriginalBisection(dir string) bool {
	recorded := readSums(dir)
	isForeign := func(e fs.DirEntry) bool {
		name, path := e.Name(), filepath.Join(dir, e.Name())
		switch {
		case name == SumsFile, name == ListFile, LatestRun(path) != "":
			return false
		case e.IsDir():
			return !IsOriginal(path) && !owned.Is(path) // a killed bisection leaves its clone
		}
		return !recorded.owns(name, bisectionFile)
	}
	entries, err := os.ReadDir(dir)
	return err == nil && isDir(dir) && !slices.ContainsFunc(entries, isForeign)
}
