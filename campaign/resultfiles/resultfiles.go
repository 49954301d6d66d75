// Package resultfiles writes and retracts the result files of suites, searches and comparisons.
//
// These commands write their results under fixed names, into a directory that may also hold files
// of the user. Two rules apply:
//
//  1. A file is replaced or removed only if its content shows that raftcheck wrote it.
//  2. A command retracts the earlier results, by removing or renaming them, before it does anything
//     that may fail. Retracting needs no free space, so however the command ends, old results are
//     never mistaken for new results.
package resultfiles

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"

	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/output"
	"github.com/raftcheck/raftcheck/triage/night"
)

// The names of result files.
const (
	PageFile       = "index.html"
	JUnitFile      = "junit.xml"
	SummaryFile    = "summary.md"
	ComparisonFile = "compare.json"
	ControlsFile   = "controls.json"
	// SuiteFile has the state of a suite. --resume continues from it, and scripts read it.
	SuiteFile = "suite.json"
	// retractedSuiteFile is the name of a SuiteFile after it has been retracted. The file keeps the
	// results of earlier nights until a new SuiteFile is written.
	retractedSuiteFile = "suite.earlier.json"
)

// suiteSignature matches the beginning of a [SuiteFile].
var suiteSignature = regexp.MustCompile(`^\{\s*"schema":\s*\d+,\s*"(verdict|file)":`)

// signatures has a pattern for the beginning of each result file. The patterns match the files of
// every release.
var signatures = map[string]*regexp.Regexp{
	PageFile:           regexp.MustCompile(`<title>[^<]*: raftcheck (suite|compare) `),
	JUnitFile:          regexp.MustCompile(`<testsuite name="raftcheck (suite|compare|controls)"`),
	SummaryFile:        regexp.MustCompile(`^### (suite |raftcheck (suite|compare))`),
	ComparisonFile:     regexp.MustCompile(`^\{\s*"schema":\s*\d+,\s*"old":`),
	ControlsFile:       regexp.MustCompile(`^\{\s*"schema":\s*\d+,\s*"controls":`),
	night.OffersFile:   regexp.MustCompile(`^# raftcheck offers `),
	SuiteFile:          suiteSignature,
	retractedSuiteFile: suiteSignature,
}

// isResult reports whether raftcheck wrote the file with that name in dir.
func isResult(dir, name string) bool {
	path := filepath.Join(dir, name)
	if output.BeginsWith(path, signatures[name]) {
		return true
	}
	if name != SuiteFile && name != retractedSuiteFile || !output.IsRegular(path) {
		return false
	}
	_, err := ReadSuite(path) // a script may have reformatted the JSON
	return err == nil
}

// checkReplaceable returns an error if writing results with these names would overwrite a file that
// raftcheck did not write.
func checkReplaceable(dir string, names ...string) error {
	for _, name := range names {
		path := filepath.Join(dir, name)
		info, err := os.Lstat(path)
		if err != nil || info.Mode().IsRegular() && info.Size() == 0 || isResult(dir, name) {
			continue
		}
		return exit.Usagef("move it away, or choose another directory; nothing is overwritten",
			"%s already exists, and raftcheck did not write it", path)
	}
	return nil
}

// Remove removes the files with these names from dir, if raftcheck wrote them.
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

// Retract removes the results with these names from dir. It fails if a file that raftcheck did not
// write has such a name.
func Retract(dir string, names ...string) error {
	return cmp.Or(Remove(dir, names...), checkReplaceable(dir, names...))
}
