package suite

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/dirlock"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/output"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/results"
	"github.com/raftcheck/raftcheck/harness/report"
)

// suiteParts is the folder for parts of a suite that share a directory. Each part has a folder of
// its own in it; the files above it combine all parts.
const suiteParts = "parts"

// suiteFiles are the files of a running suite: its own, and those that it shares with other parts.
type suiteFiles struct {
	out  string
	part string        // folder of this part; empty for a whole suite
	last *report.Suite // the suite to resume or to remember; may be nil
	// lastErr is the error from reading the last suite, if there is one.
	lastErr error
	held    []*os.File // locks
}

// openSuite creates and locks the directory of a suite. Other parts of the same suite may use it at
// the same time. The locks are released when the process ends, and leave no file. The results of an
// earlier night are retracted. If a suite is resumed without naming a part, part is set to the one
// that ran.
func openSuite(out, file string, part *Shard, resume bool) (*suiteFiles, error) {
	f := &suiteFiles{out: out}
	last, err := results.ReadLastSuite(out)
	if resume && err == nil && part.of == 0 && last.Shard != "" {
		err = part.Set(last.Shard)
	}
	if resume && err == nil && part.of == 0 && len(last.Missing) > 0 {
		return nil, exit.Usagef("name the part with --shard", "there are several parts of a suite in %s", out)
	}
	if resume && err != nil {
		return nil, exit.Usagef("omit --resume to start over", "there is no suite to resume: %w", err)
	}
	if f.last = last; !errors.Is(err, fs.ErrNotExist) {
		f.lastErr = err
	}
	how := dirlock.Exclusive
	if part.of > 0 {
		how = dirlock.Shared
		f.part = filepath.Join(out, suiteParts, strings.ReplaceAll(part.String(), "/", "-of-"))
	}
	if err := f.hold(out, how); err != nil {
		return nil, err
	}
	if part.of == 0 {
		err = f.takeOver(resume)
	} else {
		err = f.join(file, part, resume)
	}
	if err != nil {
		f.close()
		return nil, err
	}
	return f, nil
}

// takeOver removes the parts of an earlier suite and, unless it is resumed, retracts its results.
func (f *suiteFiles) takeOver(resume bool) error {
	if !resume {
		if err := results.RetractSuite(f.out); err != nil {
			return err
		}
	}
	dirs := partDirs(f.out)
	for _, dir := range dirs {
		if err := results.Remove(dir, results.SuiteFile); err != nil {
			return err
		}
		_ = os.Remove(dir) // it stays if it has other files
	}
	if len(dirs) > 0 {
		_ = os.Remove(filepath.Join(f.out, suiteParts)) // likewise
	}
	return nil
}

// hold creates a directory and locks it until the suite ends.
func (f *suiteFiles) hold(dir string, how dirlock.Mode) error {
	held, err := results.Lock(dir, how)
	if err == nil {
		f.held = append(f.held, held)
	}
	return err
}

// close unlocks the directories.
func (f *suiteFiles) close() {
	for _, held := range f.held {
		_ = held.Close() // it was only read
	}
}

// join adds this part to the existing parts. It starts a new night instead if the part has already
// run, or if the suite is a different one.
func (f *suiteFiles) join(file string, part *Shard, resume bool) error {
	all, err := dirlock.Lock(filepath.Join(f.out, suiteParts), dirlock.Exclusive)
	if err != nil {
		return err
	}
	defer all.Close()
	if err := f.hold(f.part, dirlock.Exclusive); err != nil {
		return err
	}
	if resume {
		if f.last, err = results.ReadLastSuite(f.part); err != nil {
			return exit.Usagef("omit --resume to start over",
				"there is no part %s to resume: %w", part, err)
		}
		return nil
	}
	parts, err := readParts(partDirs(f.out))
	if err != nil {
		return cmp.Or(err, results.RetractSuite(f.out))
	}
	earlier := slices.ContainsFunc(parts, func(p *report.Suite) bool {
		var other Shard
		_ = other.Set(p.Shard) // we wrote it
		return other == *part || other.of != part.of || p.File != file
	})
	if earlier || len(parts) == 0 {
		return cmp.Or(results.RetractSuite(f.out), f.sweep())
	}
	f.last = &report.Suite{Nights: parts[0].Nights} // tonight's other parts hold the earlier results
	return nil
}

// sweep removes the parts of the last night, except for running ones.
func (f *suiteFiles) sweep() error {
	for _, dir := range partDirs(f.out) {
		if dir != f.part {
			held, err := dirlock.Lock(dir, dirlock.Exclusive|dirlock.NoWait)
			if err != nil {
				continue // it is running
			}
			_ = held.Close() // all parts are locked, so that no other process can start one
		}
		if err := results.Remove(dir, results.SuiteFile); err != nil {
			return err
		}
	}
	return nil
}

// write saves the progress of the suite, and the report on all parts.
func (f *suiteFiles) write(s *report.Suite) error {
	if f.part == "" {
		return results.WriteSuite(f.out, s)
	}
	all, err := dirlock.Lock(filepath.Join(f.out, suiteParts), dirlock.Exclusive)
	if err != nil {
		return err
	}
	defer all.Close()
	if err := output.Write(filepath.Join(f.part, results.SuiteFile), s.WriteJSON); err != nil {
		return cmp.Or(err, results.Remove(f.out, results.PageFile, results.JUnitFile, results.SummaryFile))
	}
	parts, err := readParts(partDirs(f.out))
	if err != nil {
		return err
	}
	whole, err := report.Merge(parts)
	if err != nil {
		return err
	}
	return results.WriteSuite(f.out, whole)
}

// partName matches the name of a part's folder.
var partName = regexp.MustCompile(`^\d+-of-\d+$`)

// partDirs returns the folders of the parts that share the directory out.
func partDirs(out string) (dirs []string) {
	entries, _ := os.ReadDir(filepath.Join(out, suiteParts)) // without that folder there are none
	for _, e := range entries {
		if e.IsDir() && partName.MatchString(e.Name()) {
			dirs = append(dirs, filepath.Join(out, suiteParts, e.Name()))
		}
	}
	return dirs
}

// readParts reads the suites in those of the directories that have one.
func readParts(dirs []string) (all []*report.Suite, err error) {
	for _, dir := range dirs {
		s, err := results.ReadSuite(filepath.Join(dir, results.SuiteFile))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		all = append(all, s)
	}
	return all, nil
}
