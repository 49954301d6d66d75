package suite

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/internal/files/dirlock"
	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/run/cli/exit"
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
	whole, err := suitereport.Merge(shards)
	if err != nil {
		return exit.Usagef("create shards with raftcheck suite --shard, such as --shard 1/4", "%w", err)
	}
	// report.Merge returns a single shard as it is, so mark the other shards as missing here.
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
func tonightsShards(all []*suitereport.Suite) (shards []*suitereport.Suite, notes []string) {
	for _, shard := range all {
		isLater := func(o *suitereport.Suite) bool { return isFromEarlierNight(shard, o) }
		if !slices.ContainsFunc(all, isLater) {
			shards = append(shards, shard)
			continue
		}
		notes = append(notes, fmt.Sprintf("left out: shard %s of %s UTC, which is from an earlier night",
			shard.Shard, shard.Began.UTC().Format(time.DateTime)))
	}
	return shards, notes
}

// isFromEarlierNight reports whether shard is left over from a night before that of laterShard. It
// uses the previous night that laterShard remembers. If shard began before that night ended, it is
// certainly old. Otherwise it is old if [isSameNight] is false for the two shards, and it began
// closer to the previous night than to laterShard.
func isFromEarlierNight(shard, laterShard *suitereport.Suite) bool {
	if len(laterShard.Nights) == 0 || !shard.Began.Add(shard.Took).Before(laterShard.Began) {
		return false
	}
	last, gap := laterShard.Nights[0], laterShard.Began.Sub(shard.Began)
	return shard.Began.Before(last.Ended) ||
		!isSameNight(shard, laterShard.Seed, laterShard.Began) && shard.Began.Sub(last.Began) < gap
}

// isSameNight reports whether another shard, with this seed and start time, belongs to the same
// night as shard. Some users give every night the same seed, so the time counts too.
func isSameNight(shard *suitereport.Suite, seed uint64, began time.Time) bool {
	const longestRetry = 12 * time.Hour
	return seed == shard.Seed && began.Sub(shard.Began) <= longestRetry
}

// findAllShards reads the shards in several directories, see [findShards].
func findAllShards(dirs []string, out string) (shards []*suitereport.Suite, err error) {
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
func findShards(dir, out string) (all []*suitereport.Suite, err error) {
	for _, suiteDir := range []string{dir, filepath.Join(dir, "suite")} {
		matches, _ := filepath.Glob(suiteDir) // for shells that do not expand patterns
		for _, dirs := range [][]string{shardDirs(suiteDir), {suiteDir}, matches} {
			if all, err = readShards(dirs); err != nil || len(all) > 0 {
				for _, s := range all {
					rebaseLinks(s, suiteDir, out)
				}
				return all, err
			}
		}
	}
	return nil, fmt.Errorf("there is no %s in %s", resultfiles.SuiteFile, dir)
}
