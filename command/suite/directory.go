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
	"time"

	"github.com/gofrs/flock"

	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/harness/observe/coverage"
	"github.com/raftcheck/raftcheck/internal/files/dirlock"
	"github.com/raftcheck/raftcheck/internal/files/fileformat"
	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/output"
	"github.com/raftcheck/raftcheck/triage/night"
)

// shardsFolder is the folder for the shards of a suite that share an output directory. Each shard
// has its own folder in shardsFolder. The files in the output directory combine all shards.
const shardsFolder = "parts"

// directory is the locked output directory of a running suite. The shards of a suite may share it.
type directory struct {
	out      string
	shardDir string             // the folder of this shard; empty for a whole suite
	last     *suitereport.Suite // the suite to resume, or the suite of the last night; may be nil
	// lastErr says why the last suite could not be read; nil if it was read or does not exist.
	lastErr error
	// joined reports that another shard began tonight's suite first, and that last was taken from that
	// shard.
	joined bool
	locks  []*flock.Flock
}

// openDirectory creates and locks the output directory of a suite, and retracts the results of an
// earlier night. Other shards of the same suite may use the directory at the same time. The locks
// are released when the process ends, and leave no file. If a suite is resumed without --shard,
// openDirectory sets opts.Shard to the shard that ran before.
func openDirectory(file string, opts *Options) (*directory, error) {
	out, shard, resume := opts.Out, &opts.Shard, opts.Resume
	d := &directory{out: out}
	last, err := resultfiles.ReadLastSuite(out)
	if errors.Is(err, fileformat.ErrNewer) {
		return nil, err
	}
	if resume && err == nil && shard.total == 0 && last.Shard != "" {
		err = shard.Set(last.Shard)
	}
	if resume && err == nil && shard.total == 0 && len(last.Missing) > 0 {
		return nil, exit.Usagef("name the shard with --shard",
			"there are several shards of a suite in %s", out)
	}
	if resume && err != nil {
		return nil, exit.Usagef("omit --resume to start over", "there is no suite to resume: %w", err)
	}
	d.last = last
	if !errors.Is(err, fs.ErrNotExist) {
		d.lastErr = err
	}
	mode := dirlock.Exclusive
	if shard.total > 0 {
		mode = dirlock.Shared
		d.shardDir = filepath.Join(out, shardsFolder, shardFolder(shard.String()))
	}
	if err := d.lock(out, mode); err != nil {
		return nil, err
	}
	if shard.total == 0 {
		err = d.takeOver(resume)
	} else {
		err = d.join(file, opts)
	}
	if err != nil {
		d.close()
		return nil, err
	}
	return d, nil
}

// takeOver prepares the directory for a whole suite. It removes the shards of an earlier suite, and
// retracts the results of that suite unless the suite is resumed.
func (d *directory) takeOver(resume bool) error {
	if !resume {
		if err := resultfiles.RetractSuite(d.out); err != nil {
			return err
		}
	}
	dirs := shardDirs(d.out)
	for _, dir := range dirs {
		if err := removeShard(dir); err != nil {
			return err
		}
		_ = os.Remove(dir) // the folder stays if it has other files
	}
	if len(dirs) > 0 {
		_ = os.Remove(filepath.Join(d.out, shardsFolder)) // so does this folder
	}
	return nil
}

// lock creates a directory and locks it until the suite ends.
func (d *directory) lock(dir string, mode dirlock.Mode) error {
	lock, err := resultfiles.Lock(dir, mode)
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

// lockShards keeps other shards from changing the files that all shards share, until unlock is
// called. A whole suite has the directory to itself.
func (d *directory) lockShards() (unlock func(), err error) {
	if d.shardDir == "" {
		return func() {}, nil
	}
	lock, err := dirlock.Lock(filepath.Join(d.out, shardsFolder))
	return func() { _ = lock.Close() }, err // nothing was written to the file
}

// join adds this shard to the existing shards. It starts a new night instead if this shard has
// already run and is not being retried, or if the existing shards belong to a different suite.
func (d *directory) join(file string, opts *Options) error {
	unlock, err := d.lockShards()
	if err != nil {
		return err
	}
	defer unlock()
	if err := d.lock(d.shardDir, dirlock.Exclusive); err != nil {
		return err
	}
	if opts.Resume {
		if d.last, err = resultfiles.ReadLastSuite(d.shardDir); err != nil {
			return exit.Usagef("omit --resume to start over",
				"there is no shard %s to resume: %w", &opts.Shard, err)
		}
		return nil
	}
	shards, _ := readShards(shardDirs(d.out)) // a damaged shard is missing until it runs again
	// tonight has the folders of the other shards that certainly belong to this night.
	var tonight []string
	var lastAttempt *suitereport.Suite
	isNewNight := len(shards) == 0
	for _, shard := range shards {
		var other Shard
		_ = other.Set(shard.Shard) // raftcheck wrote the value, so it is valid
		switch {
		case other.total != opts.Shard.total || shard.File != file:
			isNewNight = true
		case !isSameNight(shard, opts.Seed, time.Now()):
			isNewNight = isNewNight || other == opts.Shard
		case other == opts.Shard:
			lastAttempt, isNewNight = shard, isNewNight || len(shards) == 1
		default:
			tonight = append(tonight, shard.Dir)
		}
	}
	if isNewNight {
		return cmp.Or(resultfiles.RetractSuite(d.out), d.removeEarlierShards(tonight))
	}
	// The first of tonight's shards has retracted the last night's results, so take the history of
	// earlier nights from an existing shard.
	d.last = &suitereport.Suite{
		Started: shards[0].Started, Results: night.Results{Nights: shards[0].Nights,
			Plans: shards[0].Plans}}
	d.joined, d.lastErr = true, nil
	if lastAttempt != nil {
		d.last.Plans = plansForRetry(d.out, lastAttempt)
	}
	return coverage.Remove(d.shardDir)
}

// plansForRetry returns the plans with which a shard starts again. The passes of its earlier
// attempt are replaced, but the failures stay open, unless the user has closed them since.
func plansForRetry(out string, lastAttempt *suitereport.Suite) []night.SavedPlan {
	plans := slices.Clone(lastAttempt.Plans)
	for _, p := range lastAttempt.HandOn().Plans {
		i := slices.IndexFunc(plans, func(o night.SavedPlan) bool {
			return o.System == p.System && o.File == p.File
		})
		if i >= 0 && p.Last.Equal(lastAttempt.Began) {
			plans[i] = p
		}
	}
	// A damaged file is reported later, when it is written.
	l, err := readOpenFailures(failuresFileOf(out, lastAttempt.File).path())
	return slices.DeleteFunc(plans,
		func(p night.SavedPlan) bool { return err == nil && l.ClosedAfter(p, p.Last) })
}

// removeEarlierShards removes the results of the shards of the last night. It skips the folders of
// tonight's shards, and shards that are running.
func (d *directory) removeEarlierShards(tonight []string) error {
	for _, dir := range shardDirs(d.out) {
		if slices.Contains(tonight, dir) {
			continue
		}
		if dir != d.shardDir {
			lock, err := dirlock.TryLock(dir, dirlock.Exclusive)
			if err != nil {
				continue // the shard is running
			}
			_ = lock.Close() // no shard can start now, since the caller has locked the folder of all shards
		}
		if err := removeShard(dir); err != nil {
			return err
		}
	}
	return nil
}

// removeShard removes the results from the folder of a shard.
func removeShard(dir string) error {
	return errors.Join(resultfiles.Remove(dir, resultfiles.SuiteFile), coverage.Remove(dir))
}

// ownDir returns the directory that only this suite or shard writes to.
func (d *directory) ownDir() string { return cmp.Or(d.shardDir, d.out) }

// write saves the progress of the suite. For a shard, it also writes the files that combine all
// shards.
func (d *directory) write(s *suitereport.Suite) error {
	if d.shardDir == "" {
		return errors.Join(recordOpenFailures(d.out, s), resultfiles.WriteSuite(d.out, s))
	}
	unlock, err := d.lockShards()
	if err != nil {
		return err
	}
	defer unlock()
	if err := output.Write(filepath.Join(d.shardDir, resultfiles.SuiteFile), s.WriteJSON); err != nil {
		return cmp.Or(err,
			resultfiles.Remove(d.out, resultfiles.PageFile, resultfiles.JUnitFile, resultfiles.SummaryFile))
	}
	shards, _ := readShards(shardDirs(d.out)) // a damaged shard is missing until it runs again
	whole, err := suitereport.Merge(shards)
	if err != nil {
		return err
	}
	if len(shards) == 1 { // a shard that has shared the directory is expected here again
		whole.Missing = slices.DeleteFunc(siblingShards(whole.Shard), func(shard string) bool {
			return !exists(filepath.Join(d.out, shardsFolder, shardFolder(shard)))
		})
	}
	whole.Coverage = resultfiles.SaveCoverage(d.out, coverageOf(shards))
	dropDeadLinks(whole, d.out) // another shard may have removed runs
	err = recordOpenFailures(d.out, whole)
	s.Lost = cmp.Or(s.Lost, whole.Lost)
	return errors.Join(err, resultfiles.WriteSuite(d.out, whole))
}

// shardFolder returns the name of the folder of a shard such as 1/4.
func shardFolder(shard string) string { return strings.ReplaceAll(shard, "/", "-of-") }

// shardName matches the name of a shard's folder.
var shardName = regexp.MustCompile(`^\d+-of-\d+$`)

// shardDirs returns the folders of the shards that share the directory out.
func shardDirs(out string) (dirs []string) {
	entries, _ := os.ReadDir(filepath.Join(out, shardsFolder)) // no folder means no shards
	for _, e := range entries {
		if e.IsDir() && shardName.MatchString(e.Name()) {
			dirs = append(dirs, filepath.Join(out, shardsFolder, e.Name()))
		}
	}
	return dirs
}

// readShards reads the suite in each directory. It skips directories without a suite, and returns
// the errors of the suites that it cannot read together with the other suites.
func readShards(dirs []string) (all []*suitereport.Suite, err error) {
	for _, dir := range dirs {
		switch s, readErr := resultfiles.ReadSuite(filepath.Join(dir, resultfiles.SuiteFile)); {
		case readErr == nil:
			s.Dir = dir
			all = append(all, s)
		case !errors.Is(readErr, fs.ErrNotExist):
			err = errors.Join(err, readErr)
		}
	}
	return all, err
}
