package program

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/hint"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/results"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/report"
)

// suite is a suite in progress.
type suite struct {
	cmd   *cobra.Command
	flags suiteFlags
	files *suiteFiles
	known knownIssues
	began time.Time
	todo  []*suiteRun

	sum *report.Suite
}

// runSuite is `raftcheck suite` with parsed arguments.
func runSuite(cmd *cobra.Command, path, storeDir string, flags suiteFlags) error {
	s := &suite{cmd: cmd, began: time.Now()}
	file, wrong := s.read(path, flags)
	if _, err := os.Stat(flags.out); wrong != nil && err != nil {
		return wrong // there are no results to retract
	}
	var err error
	if s.files, err = openSuite(flags.out, path, &flags.shard, flags.resume); err != nil {
		return cmp.Or(wrong, err)
	}
	defer s.files.close()
	if err := cmp.Or(wrong, checkNightBisect(cmd, flags.bisect)); err != nil {
		return err
	}
	last := s.files.last
	if flags.resume {
		flags.seed = last.Seed
	}
	s.flags = flags
	file.catalog, file.fake = envOf(cmd).Catalog, flags.fake
	all, skipped, err := file.runs(drawSeeds(flags.seed, file.newSeeds), flags.over)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	all = flags.shard.pick(all)
	if len(all) == 0 {
		return exit.Usagef("use fewer parts", "no run falls into part %v", flags.shard.String())
	}
	if err := s.plan(path, all, last); err != nil {
		return err
	}
	s.sum.Owners = file.owners
	if s.files.lastErr != nil {
		s.sum.Notes = append(s.sum.Notes,
			fmt.Sprintf("could not read the results of earlier nights: %v", s.files.lastErr))
	}
	for _, text := range skipped {
		s.sum.Notes = append(s.sum.Notes, "left out: "+text)
	}
	if err := s.files.write(s.sum); err != nil {
		return err
	}
	return s.finish(s.runAll(), storeDir)
}

// read checks the flags, and reads the file of the suite and its known issues.
func (s *suite) read(path string, flags suiteFlags) (*suiteFile, error) {
	if err := flags.check(); err != nil {
		return nil, err
	}
	file, err := readSuite(path)
	if err != nil {
		return nil, exit.Usagef("raftcheck suite --init prints a valid file", "%w", err)
	}
	if s.known, err = readKnown(flags.known, s.began); err != nil {
		return nil, exit.Usagef("docs/CI.md shows such a file", "%w", err)
	}
	return file, nil
}

// runAll makes the runs for which there is time. It returns an error if a full disk ended them.
func (s *suite) runAll() error {
	s.announce()
	c := campaign.Campaign{AtOnce: s.flags.jobs}
	left := s.todo
	full := c.Run(s.cmd.Context(), func() (*campaign.Job, error) {
		for len(left) > 0 {
			r := left[0]
			left = left[1:]
			if s.skips(r) {
				continue
			}
			first := !slices.ContainsFunc(s.sum.Runs, func(o report.SuiteRun) bool {
				return o.System == r.System && o.Outcome != report.NotRun
			})
			ended := func(res run.Result) { s.ended(r, res, first) }
			return &campaign.Job{Request: envOf(s.cmd).RequestFor(r.spec), Ended: ended,
				Interrupted: ended}, nil
		}
		return nil, nil
	})
	why := "the suite was interrupted before this run"
	if full != nil {
		why = "the suite ended before this run, since a disk was full"
	}
	for _, r := range left {
		s.result(r.Name).Why = []string{why}
	}
	return full
}

// announce prints the number of runs, and why the first ones come first.
func (s *suite) announce() {
	work := time.Duration(0)
	for _, r := range s.todo {
		work += r.TimeLimit
	}
	out := s.cmd.ErrOrStderr()
	fmt.Fprintf(out, "%d runs, seed %d: %v of work, %d at once, plus the time to start and check "+
		"each run\n", len(s.todo), s.flags.seed,
		(work / time.Duration(s.flags.jobs)).Round(time.Second), s.flags.jobs)
	const most = 10
	for _, r := range s.todo[:min(len(s.todo), most)] {
		fmt.Fprintf(out, "  %s: %s\n", report.Printable(r.Name), report.Printable(r.Place))
	}
	if more := len(s.todo) - most; more > 0 {
		fmt.Fprintf(out, "  and %d more; suite.json has the reason for the position of each\n", more)
	}
}

// skips reports whether a run is left out, and records the reason.
func (s *suite) skips(r *suiteRun) bool {
	got := s.result(r.Name)
	switch {
	case s.flags.failFast && s.sum.Count(report.RunInvalid) > 0:
		got.Why = []string{"an earlier run was invalid, and --fail-fast was given"}
	case s.flags.budget > 0 && time.Since(s.began)+s.expected(r) > s.flags.budget:
		got.Why = []string{fmt.Sprintf("the budget of %v left no time for it", s.flags.budget)}
		got.OutOfBudget = true
	}
	return got.Why != nil
}

// result returns the row of a run.
func (s *suite) result(name string) *report.SuiteRun {
	i := slices.IndexFunc(s.sum.Runs, func(r report.SuiteRun) bool { return r.Name == name })
	return &s.sum.Runs[i]
}

// ended saves the result of a run, so that even a killed suite can be resumed. first reports that
// the run had to wait until its system was built.
func (s *suite) ended(r *suiteRun, res run.Result, first bool) {
	got := r.SuiteRun
	got.First = first
	results.FillRow(&got, res, s.flags.out)
	if res.Report != nil {
		s.known.apply(&got, res.Report)
	}
	if got.Outcome == report.NotRun { // partial results say nothing about the whole run
		got.Why, got.Problems = []string{"it was interrupted, and must be repeated"}, nil
	}
	*s.result(r.Name) = got
	s.sum.Took = time.Since(s.sum.Began)
	fmt.Fprintf(s.cmd.ErrOrStderr(), "%3d of %d  %-8s %s  %v\n", len(s.sum.Runs)-s.sum.Count(
		report.NotRun), len(s.sum.Runs), got.Outcome, report.Printable(r.Name),
		got.Took.Round(time.Second/10))
	if err := s.files.write(s.sum); err != nil {
		fmt.Fprintf(s.cmd.ErrOrStderr(), "could not save the progress of the suite: %v\n", err)
	}
}

// finish prints and saves the results, and returns the exit code. full is the error of runAll.
func (s *suite) finish(full error, storeDir string) error {
	interrupted := s.cmd.Context().Err() != nil
	s.sum.Interrupted = interrupted
	for _, issue := range s.known {
		s.sum.Known = append(s.sum.Known, issue.seen)
	}
	if full == nil {
		s.bisectNew()
	}
	failed := errors.Join(full, results.Publish(s.cmd.OutOrStdout(), s.flags.out, s.sum,
		func() error { return s.files.write(s.sum) }))
	if s.flags.keepLast > 0 && !interrupted {
		failed = errors.Join(failed, thin(storeDir, s.flags.keepLast))
	}
	if interrupted {
		return exit.With(exit.Interrupted, hint.Add(errors.Join(errors.New("interrupted"), failed),
			"add --resume to the same command to continue"))
	}
	return results.ExitError(s.sum, failed)
}
