package results

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/dirlock"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/output"
	"github.com/raftcheck/raftcheck/harness/report"
)

// Lock creates the directory of a suite or search, and locks it until the file is closed. It fails
// if another process holds a lock that conflicts with mode.
func Lock(dir string, mode dirlock.Mode) (*os.File, error) {
	held, err := dirlock.Lock(dir, mode|dirlock.NoWait)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		err = fmt.Errorf("another suite is running in %s", dir)
	}
	if err != nil {
		return nil, exit.Usagef("choose another directory with --out", "%w", err)
	}
	return held, nil
}

// RetractSuite retracts the results of the last suite or search in dir. It fails if other files
// have their names.
func RetractSuite(dir string) error {
	var err error
	state := filepath.Join(dir, SuiteFile)
	switch _, unreadable := ReadSuite(state); {
	case errors.Is(unreadable, fs.ErrNotExist):
	case unreadable == nil:
		if err = checkResults(dir, earlierState); err == nil {
			err = os.Rename(state, filepath.Join(dir, earlierState))
		}
	case isResult(dir, SuiteFile), isResult(dir, PageFile): // it is ours, but damaged
		err = os.Remove(state)
	}
	return cmp.Or(err, Remove(dir, PageFile, JUnitFile, SummaryFile),
		checkResults(dir, PageFile, JUnitFile, SummaryFile, SuiteFile))
}

// WriteSuite writes all files of a suite. It is called before the first run and after each run, so
// that they show the progress. A page that cannot be written is removed, since it is out of date.
func WriteSuite(dir string, s *report.Suite) error {
	s.Dir = dir
	if err := checkResults(dir, SuiteFile, PageFile, JUnitFile, SummaryFile); err != nil {
		return err
	}
	first := output.Write(filepath.Join(dir, SuiteFile), s.WriteJSON)
	if first == nil {
		first = Remove(dir, earlierState)
	}
	for _, f := range []struct {
		name  string
		write func(io.Writer) error
	}{{JUnitFile, s.WriteJUnit}, {SummaryFile, s.WriteMarkdown}, {PageFile, s.WriteHTML}} {
		if err := output.Write(filepath.Join(dir, f.name), f.write); err != nil {
			first = cmp.Or(first, err, Remove(dir, f.name))
		}
	}
	return first
}

// Publish prints the results of a suite, and calls save to write its files into dir.
func Publish(out io.Writer, dir string, s *report.Suite, save func() error) error {
	err := errors.Join(s.WriteText(out), save())
	if os.Getenv("GITHUB_ACTIONS") == "true" {
		err = errors.Join(err, s.WriteAnnotations(out), AppendJobSummary(s.WriteMarkdown))
	}
	if isResult(dir, PageFile) {
		fmt.Fprintf(out, "page: %s\n", filepath.Join(dir, PageFile))
	}
	return err
}

// ReadLastSuite reads the last suite in dir, even if it has been retracted.
func ReadLastSuite(dir string) (*report.Suite, error) {
	s, err := ReadSuite(filepath.Join(dir, SuiteFile))
	if errors.Is(err, fs.ErrNotExist) && isResult(dir, earlierState) {
		return ReadSuite(filepath.Join(dir, earlierState))
	}
	return s, err
}

// ReadSuite reads the state of a suite.
func ReadSuite(path string) (s *report.Suite, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if s, err = report.ReadSuite(f); err != nil {
		err = fmt.Errorf("%s: %w", f.Name(), err)
	}
	return s, err
}

// ExitError returns the exit code of a suite. failed is an error with its files; a broken promise
// takes precedence over it.
func ExitError(s *report.Suite, failed error) error {
	verdict := s.Judge()
	switch {
	case verdict == report.RunInvalid:
		return exit.With(exit.Invalid, failed)
	case failed != nil:
		return failed
	case verdict == report.CutShort && s.BudgetOK:
		return exit.With(exit.Valid, nil)
	case verdict == report.CutShort:
		return exit.With(exit.Unknown, nil)
	}
	return exit.With(exit.CodeFor(verdict), nil)
}
