package program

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
	"github.com/raftcheck/raftcheck/harness/store"
)

// Suites, searches and comparisons write their results under fixed names, into a directory that may
// also hold files of the user. Two rules apply:
//
//  1. A file is replaced or removed only if its content shows that raftcheck wrote it.
//  2. A command retracts the earlier results before it does anything that may fail. That needs no
//     free space, so however the command ends, old results never pass for new ones.

// The names of result files.
const (
	pageFile       = "index.html"
	junitFile      = "junit.xml"
	summaryFile    = "summary.md"
	comparisonFile = "compare.json"
	// suiteState is the file from which --resume continues, and which scripts read.
	suiteState = "suite.json"
	// earlierState is a retracted suiteState. It keeps the earlier nights until there is a new one.
	earlierState = "suite.earlier.json"
)

// stateSign matches the beginning of a suite's state.
var stateSign = regexp.MustCompile(`^\{\s*"schema":\s*\d+,\s*"(verdict|file)":`)

// resultSigns has a pattern for the beginning of each result file, as any release has written it.
var resultSigns = map[string]*regexp.Regexp{
	pageFile:       regexp.MustCompile(`<title>[^<]*: raftcheck suite `),
	junitFile:      regexp.MustCompile(`<testsuite name="raftcheck (suite|compare)"`),
	summaryFile:    regexp.MustCompile(`^### (suite |raftcheck (suite|compare))`),
	comparisonFile: regexp.MustCompile(`^\{\s*"schema":\s*\d+,\s*"old":`),
	suiteState:     stateSign,
	earlierState:   stateSign,
}

// isResult reports whether the file with that name in dir is a result of raftcheck.
func isResult(dir, name string) bool {
	path := filepath.Join(dir, name)
	if output.BeginsWith(path, resultSigns[name]) {
		return true
	}
	if name != suiteState && name != earlierState || !output.IsRegular(path) {
		return false
	}
	_, err := readSuiteFile(path) // a script may have formatted it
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

// removeResults removes the results with these names. Other files stay.
func removeResults(dir string, names ...string) error {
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

// retractLatest removes the link to the latest run unless it leads to failed, the directory (if
// any) of a run in which raftcheck failed. The link would present an earlier run as its result.
func retractLatest(storeDir, failed string) {
	link := filepath.Join(storeDir, store.Latest)
	if target, err := os.Readlink(link); err == nil && target != filepath.Base(failed) {
		_ = os.Remove(link) // the failure of the run is reported in any case
	}
}

// retractSuite retracts the results of the last suite or search in dir. It fails if other files
// have their names.
func retractSuite(dir string) error {
	var err error
	state := filepath.Join(dir, suiteState)
	switch _, unreadable := readSuiteFile(state); {
	case errors.Is(unreadable, fs.ErrNotExist):
	case unreadable == nil:
		if err = checkResults(dir, earlierState); err == nil {
			err = os.Rename(state, filepath.Join(dir, earlierState))
		}
	case isResult(dir, suiteState), isResult(dir, pageFile): // it is ours, but damaged
		err = os.Remove(state)
	}
	return cmp.Or(err, removeResults(dir, pageFile, junitFile, summaryFile),
		checkResults(dir, pageFile, junitFile, summaryFile, suiteState))
}
