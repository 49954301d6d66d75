package suite

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/exit"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/files/dirlock"
)

// Merge combines the shards of a suite in dirs, prints the results, and writes them to the
// directory out. Its error has the exit code.
func Merge(stdout io.Writer, dirs []string, out string) error {
	shards, readErr := findAllShards(dirs, out) // before retracting, since out may be among dirs
	lock, err := resultfiles.Lock(out, dirlock.Exclusive)
	if err != nil {
		return err
	}
	defer lock.Close()
	shards, notes := tonightsShards(shards)
	covered := coverageOf(shards)
	if err := cmp.Or(readErr, resultfiles.RetractSuite(out)); err != nil {
		return err
	}
	whole, err := report.Merge(shards)
	if err != nil {
		return exit.Usagef("create shards with raftcheck suite --shard, such as --shard 1/4", "%w", err)
	}
	// report.Merge returns a single shard as it is.
	if others := siblingShards(whole.Shard); others != nil {
		whole.Shard, whole.Missing = "", others
	}
	whole.Notes = append(whole.Notes, notes...)
	whole.Coverage = resultfiles.SaveCoverage(out, covered)
	err = recordOpenFailures(out, whole)
	save := func() error { return resultfiles.WriteSuite(out, whole) }
	return resultfiles.ExitError(whole,
		errors.Join(err, resultfiles.Publish(stdout, out, whole, save)))
}

// tonightsShards leaves out the shards of earlier nights, and returns a note for each such shard.
// An old shard remains in the runs directory of a machine that did not start tonight.
func tonightsShards(all []*report.Suite) (shards []*report.Suite, notes []string) {
	for _, p := range all {
		if !slices.ContainsFunc(all, func(o *report.Suite) bool { return isFromEarlierNight(p, o) }) {
			shards = append(shards, p)
			continue
		}
		notes = append(notes, fmt.Sprintf("left out: shard %s of %s UTC, which is from an earlier night",
			p.Shard, p.Began.UTC().Format(time.DateTime)))
	}
	return shards, notes
}

// isFromEarlierNight reports whether shard p is left over from a night before that of the shard
// later. It compares p with the previous night that later remembers. If p began before that night
// ended, p is certainly old. Otherwise p is old if later is not a retry within p's night, and p
// began closer to the previous night than to later.
func isFromEarlierNight(p, later *report.Suite) bool {
	if len(later.Nights) == 0 || !p.Began.Add(p.Took).Before(later.Began) {
		return false
	}
	last, gap := later.Nights[0], later.Began.Sub(p.Began)
	return p.Began.Before(last.Ended) ||
		!isSameNight(p, later.Seed, later.Began) && p.Began.Sub(last.Began) < gap
}

// isSameNight reports whether a shard with this seed and start belongs to the night of p. Some
// users give every night the same seed, so the time counts too.
func isSameNight(p *report.Suite, seed uint64, began time.Time) bool {
	const longestRetry = 12 * time.Hour
	return seed == p.Seed && began.Sub(p.Began) <= longestRetry
}

// findAllShards reads the shards in several directories, see [findShards].
func findAllShards(dirs []string, out string) (shards []*report.Suite, err error) {
	for _, dir := range dirs {
		found, err := findShards(dir, out)
		if err != nil {
			return nil, exit.Usagef("name the --out directory of the shard, or the runs directory",
				"%w", err)
		}
		shards = append(shards, found...)
	}
	return shards, nil
}

// findShards reads the shards in dir, or in the subdirectory "suite" of dir. It makes the links of
// the shards relative to out.
func findShards(dir, out string) (all []*report.Suite, err error) {
	for _, at := range []string{dir, filepath.Join(dir, "suite")} {
		matches, _ := filepath.Glob(at) // for shells that do not expand patterns
		for _, dirs := range [][]string{shardDirs(at), {at}, matches} {
			if all, err = readShards(dirs); err != nil || len(all) > 0 {
				for _, s := range all {
					rebaseLinks(s, at, out)
				}
				return all, err
			}
		}
	}
	return nil, fmt.Errorf("there is no %s in %s", resultfiles.SuiteFile, dir)
}
