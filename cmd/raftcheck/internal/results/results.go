// Package results writes and retracts the result files of suites, searches and comparisons.
//
// These commands write their results under fixed names, into a directory that may also hold files
// of the user. Two rules apply:
//
//  1. A file is replaced or removed only if its content shows that raftcheck wrote it.
//  2. A command retracts the earlier results before it does anything that may fail. That needs no
//     free space, so however the command ends, old results never pass for new ones.
package results

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/output"
)

// The names of result files.
const (
	PageFile       = "index.html"
	JUnitFile      = "junit.xml"
	SummaryFile    = "summary.md"
	ComparisonFile = "compare.json"
	// SuiteFile is the file from which --resume continues, and which scripts read.
	SuiteFile = "suite.json"
	// earlierState is a retracted SuiteFile. It keeps the earlier nights until there is a new one.
	earlierState = "suite.earlier.json"
)

// stateSign matches the beginning of a suite's state.
var stateSign = regexp.MustCompile(`^\{\s*"schema":\s*\d+,\s*"(verdict|file)":`)

// resultSigns has a pattern for the beginning of each result file, as any release has written it.
var resultSigns = map[string]*regexp.Regexp{
	PageFile:       regexp.MustCompile(`<title>[^<]*: raftcheck suite `),
	JUnitFile:      regexp.MustCompile(`<testsuite name="raftcheck (suite|compare)"`),
	SummaryFile:    regexp.MustCompile(`^### (suite |raftcheck (suite|compare))`),
	ComparisonFile: regexp.MustCompile(`^\{\s*"schema":\s*\d+,\s*"old":`),
	SuiteFile:      stateSign,
	earlierState:   stateSign,
}

// isResult reports whether the file with that name in dir is a result of raftcheck.
func isResult(dir, name string) bool {
	path := filepath.Join(dir, name)
	if output.BeginsWith(path, resultSigns[name]) {
		return true
	}
	if name != SuiteFile && name != earlierState || !output.IsRegular(path) {
		return false
	}
	_, err := ReadSuite(path) // a script may have formatted it
	return err == nil
}

// checkResults returns an error if writing results with these names would overwrite another file.
func checkResults(dir string, names ...string) error {
	for _, name := range names {
		path := filepath.Join(dir, name)
		info, err := os.Lstat(path)
		if err != nil || info.Mode().IsRegular() && info.Size() == 0 || isResult(dir, name) {
			continue
		}
		return exit.Usagef("move it away, or choose another directory; nothing is overwritten",
			"%s is in the way, and is not a result of raftcheck", path)
	}
	return nil
}

// Remove removes the results with these names. Other files stay.
func Remove(dir string, names ...string) error {
	var errs []error
	for _, name := range names {
		if !isResult(dir, name) {
			continue
		}
		if err := os.Remove(filepath.Join(dir, name)); !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, err)
		}
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("remove the earlier results: %w", err)
	}
	return nil
}

// Retract removes the results with these names. It fails if other files have these names.
func Retract(dir string, names ...string) error {
	return cmp.Or(Remove(dir, names...), checkResults(dir, names...))
}
