package suite

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/dirlock"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/results"
	"github.com/raftcheck/raftcheck/harness/report"
)

// Merge combines the parts of a suite in dirs, prints the results, and writes them to the directory
// out. Its error has the exit code.
func Merge(stdout io.Writer, dirs []string, out string) error {
	parts, readErr := findAllParts(dirs, out) // before retracting, since out may be among dirs
	lock, err := results.Lock(out, dirlock.Exclusive)
	if err != nil {
		return err
	}
	defer lock.Close()
	parts, notes := tonightsParts(parts)
	covered := coverageOf(parts)
	if err := cmp.Or(readErr, results.RetractSuite(out)); err != nil {
		return err
	}
	whole, err := report.Merge(parts)
	if err != nil {
		return exit.Usagef("raftcheck suite --shard 1/4 makes a part", "%w", err)
	}
	var only Shard
	if only.Set(whole.Shard) == nil && only.total > 1 { // report.Merge returns a single part as it is
		whole.Shard = ""
		for i := 1; i <= only.total; i++ {
			if i != only.part {
				whole.Missing = append(whole.Missing, (&Shard{i, only.total}).String())
			}
		}
	}
	whole.Notes = append(whole.Notes, notes...)
	whole.Coverage = results.SaveCoverage(out, covered)
	err = record(out, whole)
	save := func() error { return results.WriteSuite(out, whole) }
	return results.ExitError(whole, errors.Join(err, results.Publish(stdout, out, whole, save)))
}

// tonightsParts leaves out the parts of earlier nights, and returns a note for each such part. An
// old part remains in the store of a machine that did not start tonight.
func tonightsParts(all []*report.Suite) (parts []*report.Suite, notes []string) {
	for _, p := range all {
		if !slices.ContainsFunc(all, func(o *report.Suite) bool { return isFromEarlierNight(p, o) }) {
			parts = append(parts, p)
			continue
		}
		notes = append(notes, fmt.Sprintf("left out: part %s of %s UTC, which is from an earlier night",
			p.Shard, p.Began.UTC().Format(time.DateTime)))
	}
	return parts, notes
}

// isFromEarlierNight reports whether part p belongs to a night that a later part remembers. That is
// certain if that night was merged after p began. Otherwise p must be nearer to that night than to
// the later part. A later part with the same seed may be a retry, unless it began much later.
func isFromEarlierNight(p, later *report.Suite) bool {
	const longestRetry = 12 * time.Hour
	if len(later.Nights) == 0 || !p.Began.Add(p.Took).Before(later.Began) {
		return false
	}
	last, gap := later.Nights[0], later.Began.Sub(p.Began)
	return p.Began.Before(last.Ended) ||
		(later.Seed != p.Seed || gap > longestRetry) && p.Began.Sub(last.Began) < gap
}

// findAllParts reads the parts in several directories, see [findParts].
func findAllParts(dirs []string, out string) (parts []*report.Suite, err error) {
	for _, dir := range dirs {
		found, err := findParts(dir, out)
		if err != nil {
			return nil, exit.Usagef("name the --out directory of the part, or the store", "%w", err)
		}
		parts = append(parts, found...)
	}
	return parts, nil
}

// findParts reads the parts in dir, or in the subdirectory "suite" of dir. It makes the links of
// the parts relative to out.
func findParts(dir, out string) (all []*report.Suite, err error) {
	for _, at := range []string{dir, filepath.Join(dir, "suite")} {
		matches, _ := filepath.Glob(at) // for shells that do not expand patterns
		for _, dirs := range [][]string{partDirs(at), {at}, matches} {
			if all, err = readParts(dirs); err != nil || len(all) > 0 {
				for _, s := range all {
					rebaseLinks(s, at, out)
				}
				return all, err
			}
		}
	}
	return nil, fmt.Errorf("there is no %s in %s", results.SuiteFile, dir)
}
