package resultfiles

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/gofrs/flock"

	"github.com/raftcheck/raftcheck/harness/observe/coverage"
	"github.com/raftcheck/raftcheck/harness/store/runsdir"
	"github.com/raftcheck/raftcheck/internal/files/dirlock"
	"github.com/raftcheck/raftcheck/internal/files/fileformat"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/output"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// Lock creates the directory of a suite or search, and locks it until the lock is closed. It fails
// if another process holds a lock that conflicts with mode.
func Lock(dir string, mode dirlock.Mode) (*flock.Flock, error) {
	lock, err := dirlock.TryLock(dir, mode)
	if errors.Is(err, dirlock.ErrLocked) {
		err = fmt.Errorf("another suite is running in %s", dir)
	}
	if err != nil {
		return nil, exit.Usagef("choose another directory with --out", "%w", err)
	}
	return lock, nil
}

// RetractSuite retracts the results of the last suite or search in dir. It fails if a file that
// raftcheck did not write has the name of a result.
func RetractSuite(dir string) error {
	var err error
	state := filepath.Join(dir, SuiteFile)
	switch _, readErr := ReadSuite(state); {
	case errors.Is(readErr, fs.ErrNotExist):
	case errors.Is(readErr, fileformat.ErrNewer):
		return readErr
	case readErr == nil:
		if err = checkReplaceable(dir, retractedSuiteFile); err == nil {
			err = os.Rename(state, filepath.Join(dir, retractedSuiteFile))
		}
	case isResult(dir, SuiteFile), isResult(dir, PageFile): // raftcheck wrote it, but it is damaged
		err = os.Remove(state)
	}
	err = cmp.Or(err, Remove(dir, PageFile, JUnitFile, SummaryFile), coverage.Remove(dir),
		checkReplaceable(dir, PageFile, JUnitFile, SummaryFile, SuiteFile))
	if err == nil {
		_ = runsdir.ClaimReports(dir) // a full disk is reported when the results are written
	}
	return err
}

// WriteSuite writes all result files of a suite into dir. A suite calls it before the first run and
// after each run, so that the files show the progress. If a page or a summary cannot be written,
// its old version is removed, since that version is out of date.
func WriteSuite(dir string, s *suitereport.Suite) error {
	s.Dir = dir
	if err := checkReplaceable(dir, SuiteFile, PageFile, JUnitFile, SummaryFile); err != nil {
		return err
	}
	firstErr := output.Write(filepath.Join(dir, SuiteFile), s.WriteJSON)
	if firstErr == nil {
		firstErr = Remove(dir, retractedSuiteFile)
	}
	for _, f := range []struct {
		name  string
		write func(io.Writer) error
	}{{JUnitFile, s.WriteJUnit}, {SummaryFile, s.WriteMarkdown}, {PageFile, s.WriteHTML}} {
		if err := output.Write(filepath.Join(dir, f.name), f.write); err != nil {
			firstErr = cmp.Or(firstErr, err, Remove(dir, f.name))
		}
	}
	return cmp.Or(firstErr, writeOffers(dir, s))
}

const offersHeader = `# raftcheck offers these known issues.
# Each night replaces this file, so copy the entries that you accept to a file of your own. Name
# your file with "known: FILE" in the suite file, or with --known FILE.
known:
`

// writeOffers writes the known issues that a suite offers, or removes the file if there are none.
// The user's own known issues may well have the same name, so that is no error.
func writeOffers(dir string, s *suitereport.Suite) error {
	path, entries := filepath.Join(dir, night.OffersFile), s.Offers()
	if len(entries) == 0 {
		return Remove(dir, night.OffersFile)
	}
	if isOurs := checkReplaceable(dir, night.OffersFile) == nil; !isOurs {
		s.Notes = collect.AppendUnique(s.Notes,
			"raftcheck did not write "+path+", so the offered known issues are only on the page")
		return nil
	}
	return cmp.Or(runsdir.ClaimFile(path), output.Write(path, func(w io.Writer) error {
		_, err := io.WriteString(w, offersHeader+strings.Join(entries, ""))
		return err
	}))
}

// IsOffersFile reports whether path is the file of offered known issues in dir.
func IsOffersFile(dir, path string) bool {
	return RelativeLink(dir, path) == night.OffersFile && isResult(dir, night.OffersFile)
}

// Publish calls save to write the files of a suite into dir, and prints its results.
func Publish(out io.Writer, dir string, s *suitereport.Suite, save func() error) error {
	s.Dir = dir
	err := save()
	if os.Getenv("GITHUB_ACTIONS") == "true" {
		err = errors.Join(err, s.WriteAnnotations(out), AppendJobSummary(s.WriteMarkdown))
	}
	if !isResult(dir, PageFile) {
		s.Dir = "" // the text cannot leave anything to the page
	}
	return errors.Join(err, s.WriteText(out))
}

// ReadLastSuite reads the last suite in dir, even if it has been retracted.
func ReadLastSuite(dir string) (*suitereport.Suite, error) {
	s, err := ReadSuite(filepath.Join(dir, SuiteFile))
	if errors.Is(err, fs.ErrNotExist) && isResult(dir, retractedSuiteFile) {
		return ReadSuite(filepath.Join(dir, retractedSuiteFile))
	}
	return s, err
}

// ReadSuite reads a [SuiteFile].
func ReadSuite(path string) (s *suitereport.Suite, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if s, err = suitereport.ReadSuite(f); err != nil {
		err = fmt.Errorf("%s: %w", f.Name(), err)
	}
	return s, err
}

// ExitError returns the error with the exit code of a suite or search. internalErr is a failure of
// raftcheck, such as an error from writing the files, or nil. A broken promise takes precedence
// over that failure.
func ExitError(s *suitereport.Suite, internalErr error) error {
	verdict := s.Judge()
	switch {
	case verdict == failure.Invalid:
		return exit.With(exit.Invalid, internalErr)
	case internalErr != nil:
		return internalErr
	case verdict == failure.CutShort && s.BudgetOK:
		return exit.With(exit.Valid, nil)
	case verdict == failure.CutShort:
		return exit.With(exit.Unknown, nil)
	}
	return exit.With(exit.CodeFor(verdict), nil)
}
