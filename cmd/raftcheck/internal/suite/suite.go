// Package suite runs every combination of the systems, workloads, faults and seeds in a suite file.
//
// A suite usually runs once a night. It reads the results of earlier nights to decide which runs
// come first, and to tell new failures from old failures. A suite can be resumed, and can be split
// into parts that run on one machine or on several; [Merge] combines the results of the parts.
package suite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/hint"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/results"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/report"
)

// suite is a suite in progress.
type suite struct {
	env   run.Env
	opts  Options
	files *suiteFiles
	known knownIssues
	began time.Time
	todo  []*suiteRun

	sum *report.Suite
}

// Run runs the suite in the file at path, prints its results, and writes them to opts.Out. Its
// error has the exit code.
func Run(ctx context.Context, env run.Env, path string, opts Options) error {
	s := &suite{env: env, began: time.Now()}
	file, wrong := s.read(path, opts)
	if _, err := os.Stat(opts.Out); wrong != nil && err != nil {
		return wrong // there are no results to retract
	}
	var err error
	if s.files, err = openSuite(opts.Out, path, &opts.Shard, opts.Resume); err != nil {
		return cmp.Or(wrong, err)
	}
	defer s.files.close()
	if err := cmp.Or(wrong, opts.Bisect.check(ctx, env.Stderr)); err != nil {
		return err
	}
	last := s.files.last
	if opts.Resume {
		opts.Seed = last.Seed
	}
	s.opts = opts
	file.catalog, file.fake = env.Catalog, opts.Fake
	all, skipped, err := file.runs(drawSeeds(opts.Seed, file.newSeeds), opts.Overrides)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	all = opts.Shard.pick(all)
	if len(all) == 0 {
		return exit.Usagef("use fewer parts", "no run falls into part %v", opts.Shard.String())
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
	return s.finish(ctx, s.runAll(ctx))
}

// read checks the flags, and reads the file of the suite and its known issues.
func (s *suite) read(path string, opts Options) (*suiteFile, error) {
	if err := opts.check(); err != nil {
		return nil, err
	}
	file, err := readSuite(path)
	if err != nil {
		return nil, exit.Usagef("raftcheck suite --init prints a valid file", "%w", err)
	}
	if s.known, err = readKnown(opts.Known, s.began); err != nil {
		return nil, exit.Usagef("docs/CI.md shows such a file", "%w", err)
	}
	return file, nil
}

// runAll makes the runs for which there is time. It returns an error if a full disk ended them.
func (s *suite) runAll(ctx context.Context) error {
	s.announce()
	c := campaign.Campaign{AtOnce: s.opts.Jobs}
	left := s.todo
	full := c.Run(ctx, func() (*campaign.Job, error) {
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
			return &campaign.Job{Request: s.env.RequestFor(r.spec), Ended: ended,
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
	out := s.env.Stderr
	fmt.Fprintf(out, "%d runs, seed %d: %v of work, %d at once, plus the time to start and check "+
		"each run\n", len(s.todo), s.opts.Seed,
		(work / time.Duration(s.opts.Jobs)).Round(time.Second), s.opts.Jobs)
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
	case s.opts.FailFast && s.sum.Count(report.RunInvalid) > 0:
		got.Why = []string{"an earlier run was invalid, and --fail-fast was given"}
	case s.opts.Budget > 0 && time.Since(s.began)+s.expected(r) > s.opts.Budget:
		got.Why = []string{fmt.Sprintf("the budget of %v left no time for it", s.opts.Budget)}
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
	results.FillRow(&got, res, s.opts.Out)
	if res.Report != nil {
		s.known.apply(&got, res.Report)
	}
	if got.Outcome == report.NotRun { // partial results say nothing about the whole run
		got.Why, got.Problems = []string{"it was interrupted, and must be repeated"}, nil
	}
	*s.result(r.Name) = got
	s.sum.Took = time.Since(s.sum.Began)
	fmt.Fprintf(s.env.Stderr, "%3d of %d  %-8s %s  %v\n", len(s.sum.Runs)-s.sum.Count(
		report.NotRun), len(s.sum.Runs), got.Outcome, report.Printable(r.Name),
		got.Took.Round(time.Second/10))
	if err := s.files.write(s.sum); err != nil {
		fmt.Fprintf(s.env.Stderr, "could not save the progress of the suite: %v\n", err)
	}
}

// finish prints and saves the results, and returns the exit code. full is the error of runAll.
func (s *suite) finish(ctx context.Context, full error) error {
	interrupted := ctx.Err() != nil
	s.sum.Interrupted = interrupted
	for _, issue := range s.known {
		s.sum.Known = append(s.sum.Known, issue.seen)
	}
	if full == nil {
		s.bisectNew(ctx)
	}
	failed := errors.Join(full, results.Publish(s.env.Stdout, s.opts.Out, s.sum,
		func() error { return s.files.write(s.sum) }))
	if s.opts.KeepLast > 0 && !interrupted {
		failed = errors.Join(failed, thin(s.opts.Store, s.opts.KeepLast))
	}
	if interrupted {
		return exit.With(exit.Interrupted, hint.Add(errors.Join(errors.New("interrupted"), failed),
			"add --resume to the same command to continue"))
	}
	return results.ExitError(s.sum, failed)
}
