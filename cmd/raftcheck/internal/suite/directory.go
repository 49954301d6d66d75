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
	"github.com/raftcheck/raftcheck/internal/coverage"
)

// partsFolder is the folder for the parts of a suite that share an output directory. Each part has
// its own folder in partsFolder. The files in the output directory combine all parts.
const partsFolder = "parts"

// directory is the locked output directory of a running suite. The parts of a suite may share it.
type directory struct {
	out  string
	part string        // the folder of this part; empty for a whole suite
	last *report.Suite // the suite to resume, or the suite of the last night; may be nil
	// lastErr says why the last suite could not be read; nil if it was read or does not exist.
	lastErr error
	// joined reports that another part has begun tonight's suite, and has given last.
	joined bool
	locks  []*os.File
}

// openDirectory creates and locks the output directory of a suite, and retracts the results of an
// earlier night. Other parts of the same suite may use the directory at the same time. The locks
// are released when the process ends, and leave no file. If a suite is resumed without --shard,
// openDirectory sets *part to the part that ran before.
func openDirectory(out, file string, part *Shard, resume bool) (*directory, error) {
	d := &directory{out: out}
	last, err := results.ReadLastSuite(out)
	if resume && err == nil && part.total == 0 && last.Shard != "" {
		err = part.Set(last.Shard)
	}
	if resume && err == nil && part.total == 0 && len(last.Missing) > 0 {
		return nil, exit.Usagef("name the part with --shard",
			"there are several parts of a suite in %s", out)
	}
	if resume && err != nil {
		return nil, exit.Usagef("omit --resume to start over", "there is no suite to resume: %w", err)
	}
	if d.last = last; !errors.Is(err, fs.ErrNotExist) {
		d.lastErr = err
	}
	mode := dirlock.Exclusive
	if part.total > 0 {
		mode = dirlock.Shared
		d.part = filepath.Join(out, partsFolder, strings.ReplaceAll(part.String(), "/", "-of-"))
	}
	if err := d.lock(out, mode); err != nil {
		return nil, err
	}
	if part.total == 0 {
		err = d.takeOver(resume)
	} else {
		err = d.join(file, part, resume)
	}
	if err != nil {
		d.close()
		return nil, err
	}
	return d, nil
}

// takeOver prepares the directory for a whole suite. It removes the parts of an earlier suite, and
// retracts the results of that suite unless the suite is resumed.
func (d *directory) takeOver(resume bool) error {
	if !resume {
		if err := results.RetractSuite(d.out); err != nil {
			return err
		}
	}
	dirs := partDirs(d.out)
	for _, dir := range dirs {
		if err := removePart(dir); err != nil {
			return err
		}
		_ = os.Remove(dir) // the folder stays if it has other files
	}
	if len(dirs) > 0 {
		_ = os.Remove(filepath.Join(d.out, partsFolder)) // so does this folder
	}
	return nil
}

// lock creates a directory and locks it until the suite ends.
func (d *directory) lock(dir string, mode dirlock.Mode) error {
	lock, err := results.Lock(dir, mode)
	if err == nil {
		d.locks = append(d.locks, lock)
	}
	return err
}

// close unlocks the directories.
func (d *directory) close() {
	for _, lock := range d.locks {
		_ = lock.Close() // nothing was written to the file
	}
}

// lockParts keeps other parts from changing the files that all parts share, until unlock is called.
// A whole suite has the directory to itself.
func (d *directory) lockParts() (unlock func(), err error) {
	if d.part == "" {
		return func() {}, nil
	}
	lock, err := dirlock.Lock(filepath.Join(d.out, partsFolder), dirlock.Exclusive)
	return func() { _ = lock.Close() }, err // nothing was written to the file
}

// join adds this part to the existing parts. It starts a new night instead if this part has already
// run, or if the existing parts belong to a different suite.
func (d *directory) join(file string, part *Shard, resume bool) error {
	unlock, err := d.lockParts()
	if err != nil {
		return err
	}
	defer unlock()
	if err := d.lock(d.part, dirlock.Exclusive); err != nil {
		return err
	}
	if resume {
		if d.last, err = results.ReadLastSuite(d.part); err != nil {
			return exit.Usagef("omit --resume to start over",
				"there is no part %s to resume: %w", part, err)
		}
		return nil
	}
	parts, _ := readParts(partDirs(d.out)) // a damaged part is missing until it runs again
	earlier := slices.ContainsFunc(parts, func(p *report.Suite) bool {
		var other Shard
		_ = other.Set(p.Shard) // raftcheck wrote the value, so it is valid
		return other == *part || other.total != part.total || p.File != file
	})
	if earlier || len(parts) == 0 {
		return cmp.Or(results.RetractSuite(d.out), d.removeEarlierParts())
	}
	// Tonight's other parts have the earlier nights.
	d.last = &report.Suite{Nights: parts[0].Nights, Plans: parts[0].Plans, Started: parts[0].Started}
	d.joined, d.lastErr = true, nil
	return nil
}

// removeEarlierParts removes the results of the parts of the last night. It skips parts that are
// running.
func (d *directory) removeEarlierParts() error {
	for _, dir := range partDirs(d.out) {
		if dir != d.part {
			lock, err := dirlock.Lock(dir, dirlock.Exclusive|dirlock.NoWait)
			if err != nil {
				continue // the part is running
			}
			_ = lock.Close() // no part can start now, since the caller has locked the folder of all parts
		}
		if err := removePart(dir); err != nil {
			return err
		}
	}
	return nil
}

// removePart removes the results from the folder of a part.
func removePart(dir string) error {
	return errors.Join(results.Remove(dir, results.SuiteFile), coverage.Remove(dir))
}

// own returns the directory that only this suite or part writes to.
func (d *directory) own() string { return cmp.Or(d.part, d.out) }

// write saves the progress of the suite. For a part, it also writes the files that combine all
// parts.
func (d *directory) write(s *report.Suite) error {
	if d.part == "" {
		return errors.Join(record(d.out, s), results.WriteSuite(d.out, s))
	}
	unlock, err := d.lockParts()
	if err != nil {
		return err
	}
	defer unlock()
	if err := output.Write(filepath.Join(d.part, results.SuiteFile), s.WriteJSON); err != nil {
		return cmp.Or(err,
			results.Remove(d.out, results.PageFile, results.JUnitFile, results.SummaryFile))
	}
	parts, _ := readParts(partDirs(d.out)) // a damaged part is missing until it runs again
	whole, err := report.Merge(parts)
	if err != nil {
		return err
	}
	whole.Coverage = results.SaveCoverage(d.out, coverageOf(parts))
	dropDeadLinks(whole, d.out) // another part may have removed runs
	err = record(d.out, whole)
	s.Lost = cmp.Or(s.Lost, whole.Lost)
	return errors.Join(err, results.WriteSuite(d.out, whole))
}

// partName matches the name of a part's folder.
var partName = regexp.MustCompile(`^\d+-of-\d+$`)

// partDirs returns the folders of the parts that share the directory out.
func partDirs(out string) (dirs []string) {
	entries, _ := os.ReadDir(filepath.Join(out, partsFolder)) // without that folder there are no parts
	for _, e := range entries {
		if e.IsDir() && partName.MatchString(e.Name()) {
			dirs = append(dirs, filepath.Join(out, partsFolder, e.Name()))
		}
	}
	return dirs
}

// readParts reads the suite in each directory. It skips directories without a suite, and returns
// the errors of the suites that it cannot read together with the other suites.
func readParts(dirs []string) (all []*report.Suite, err error) {
	for _, dir := range dirs {
		switch s, readErr := results.ReadSuite(filepath.Join(dir, results.SuiteFile)); {
		case readErr == nil:
			s.Dir = dir
			all = append(all, s)
		case !errors.Is(readErr, fs.ErrNotExist):
			err = errors.Join(err, readErr)
		}
	}
	return all, err
}
