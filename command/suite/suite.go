// Package suite makes the runs of a night, in this order: the controls, the regression files and
// the saved plans of open failures, the matrix, and a search, which gets at least half of the
// budget. The matrix is every combination of the systems, workloads, faults and seeds in the suite
// file. [Explore] is a night that only searches.
//
// A suite usually runs once a night. It reads the results of earlier nights to decide which runs
// come first, and to tell new failures from old failures. A suite can be resumed, and can be split
// into shards that run on one machine or on several; [Merge] combines the results of the shards.
package suite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/knownissue"
	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// suite is a suite in progress.
type suite struct {
	env   run.Env
	opts  Options
	dir   *directory
	known knownissue.Issues
	began time.Time
	// allRuns has the runs of all shards, and todo the runs to make, in order.
	allRuns, todo []*suiteRun
	// searches has the search of each system that is still to be made.
	searches []*search
	// replayers has an entry for each already running cluster. These use a [search] only to
	// replay saved plans, and make no random runs.
	replayers []*search
	// controlSetups has the setups whose controls this shard runs.
	controlSetups []controlSetup
	controls      controlRuns
	// file is the parsed suite file. It is nil for [Explore].
	file *suiteFile

	// ownRunDirs has the directories of the night's runs that this machine made. Only those are
	// shrunk or bisected: others may come from a CI cache, and cannot be trusted to name programs.
	ownRunDirs      []string
	printedFailures []failureKey
	// summary has a row for each run, and the results of earlier nights.
	summary  *suitereport.Suite
	coverage nightCoverage
	// progress is nil until the runs begin.
	progress *terminal.Progress
}

// Run runs the suite in the file at path, prints its results, and writes them to opts.Out. Its
// error has the exit code.
func Run(ctx context.Context, env run.Env, path string, opts Options) error {
	s := &suite{env: env, began: time.Now()}
	s.env.Coverage = s.coverage.add
	file, usageErr := s.read(path, &opts)
	if _, err := os.Stat(opts.Out); usageErr != nil && err != nil {
		// There is no output directory, so no earlier results can be mistaken for those of this night.
		return usageErr
	}
	var err error
	if s.dir, err = openDirectory(path, &opts); err != nil {
		return cmp.Or(usageErr, err)
	}
	defer s.dir.close()
	if err := cmp.Or(usageErr, opts.Bisect.check(ctx, env.Stderr)); err != nil {
		return err
	}
	last := s.dir.last
	if opts.Resume {
		opts.Seed = last.Seed
		s.resumeCoverage()
	}
	s.opts, s.file = opts, file
	if err := s.admitRunningClusters(file); err != nil {
		return exit.With(exit.Usage, err)
	}
	all, skipped, err := s.resolve(file)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	all = opts.Shard.pick(all)
	if len(all)+len(s.searches) == 0 {
		return exit.Usagef("use fewer shards", "shard %v has no runs", opts.Shard.String())
	}
	planCtx, cancel := campaign.WithBudget(ctx, s.deadline()) // a resumed suite builds its systems
	defer cancel()
	if err := s.planRuns(planCtx, path, all, last); err != nil {
		return err
	}
	s.addReplayers(last)
	if err := s.loadOpenFailures(); err != nil {
		return err
	}
	s.reviewPlans()
	s.noteCompose(all)
	s.rememberControls(last, file.acceptedMisses)
	s.summary.Owners = file.owners
	if s.dir.lastErr != nil {
		s.addNote("could not read the results of earlier nights: %v", s.dir.lastErr)
	}
	for _, text := range skipped {
		s.addNote("left out: %s", text)
	}
	if err := s.dir.write(s.summary); err != nil {
		return err
	}
	return s.finish(ctx, s.runAll(ctx))
}

// read reads the suite file and the known issues, and completes and checks the options.
func (s *suite) read(path string, opts *Options) (*suiteFile, error) {
	file, err := readSuiteFile(path)
	if err != nil {
		return nil, exit.Usagef("raftcheck init --suite prints a valid file", "%w", err)
	}
	opts.Budget, opts.Known = cmp.Or(opts.Budget, file.budget), cmp.Or(opts.Known, file.known)
	if err := opts.check(); err != nil {
		return nil, err
	}
	return file, s.readKnown(opts.Known, opts.Out)
}

// resolve sets up the searches and controls of a file, and returns the results of [suiteFile.runs].
func (s *suite) resolve(file *suiteFile) (all []*suiteRun, skipped []string, err error) {
	file.catalog, file.fake = s.env.Catalog, s.opts.Fake
	all, skipped, err = file.runs(generateSeeds(s.opts.Seed, file.newSeeds), s.opts.Overrides)
	s.allRuns = slices.Clone(all)
	if err == nil {
		err = s.allowMaintenance()
	}
	if err == nil {
		err = s.addSearchesOf(file)
	}
	if err == nil && file.controls && s.opts.Shard.index <= 1 { // the first shard runs all controls
		s.controlSetups, err = s.setupsOf(file)
	}
	return all, skipped, err
}

// readKnown reads the known issues. The error carries the exit code.
func (s *suite) readKnown(path, out string) (err error) {
	if resultfiles.IsOffersFile(out, path) { // each night would accept the failures of the last
		return exit.Usagef("copy the entries that you accept to a file of your own",
			"%s cannot hold the known issues, because each night replaces it", path)
	}
	if s.known, err = knownissue.Read(path, s.began); err != nil {
		return exit.Usagef("docs/CI.md shows such a file", "%w", err)
	}
	s.env.Known = s.known
	return nil
}

// deadline returns the end of the budget, or the zero time if there is no budget.
func (s *suite) deadline() time.Time {
	if s.opts.Budget == 0 {
		return time.Time{}
	}
	return s.began.Add(s.opts.Budget)
}

// splitDeadline returns the deadline for the first of n tasks that share the time from now to until
// equally. The zero time is no limit.
func splitDeadline(until time.Time, n int) time.Time {
	if until.IsZero() {
		return until
	}
	return time.Now().Add(time.Until(until) / time.Duration(n))
}

// failedFast reports whether --fail-fast forbids further runs.
func (s *suite) failedFast() bool {
	return s.opts.FailFast && s.summary.Tally()[failure.Invalid] > 0
}

func (s *suite) addNote(format string, args ...any) {
	s.summary.Notes = append(s.summary.Notes, fmt.Sprintf(format, args...))
}

// runAll makes the runs for which there is time. It returns the error that ended the night early,
// such as a full disk.
func (s *suite) runAll(ctx context.Context) (err error) {
	s.announce()
	s.startProgress(ctx)
	// Regression files are left to runRegressionsAndPlans. All other runs form the matrix.
	isRegression := func(r *suiteRun) bool { return r.test != nil }
	matrix := slices.DeleteFunc(slices.Clone(s.todo), isRegression)
	if len(s.searches) == 0 {
		until := s.deadline()
		s.beginControls(ctx, splitDeadline(until, 4))
		err = errors.Join(s.endControls(), s.runRegressionsAndPlans(ctx, s.opts.Jobs, until))
		if !campaign.IsFatal(err) {
			err = errors.Join(err, s.runMatrix(ctx, matrix, until))
		}
		if !campaign.IsFatal(err) {
			s.bisectNewFailures(ctx, s.summary.Failures(), until)
		}
		return err
	}
	err = s.runBeforeSearch(ctx, matrix, s.began.Add(s.opts.Budget/2))
	if campaign.IsFatal(err) {
		return err
	}
	searchShare, controlsShare := campaign.Split(s.opts.SearchJobs, usualPart)
	searchCtx := searchShare.Context(ctx)
	s.beginControls(controlsShare.Context(ctx), s.deadline())
	for i, x := range s.searches {
		if !campaign.IsFatal(err) {
			err = errors.Join(err, x.run(searchCtx, splitDeadline(s.deadline(), len(s.searches)-i)))
		}
	}
	if campaign.IsFatal(err) || s.failedFast() {
		s.controls.cancel()
	}
	return errors.Join(err, s.endControls())
}

// runBeforeSearch runs the regression files and saved plans, and then the matrix. The first leave
// at least half of the time to the matrix, if it needs that.
func (s *suite) runBeforeSearch(ctx context.Context, matrix []*suiteRun, until time.Time) error {
	var matrixTime time.Duration
	for _, r := range matrix {
		matrixTime += 2 * s.expectedDuration(r) / time.Duration(s.opts.Jobs) // estimates are rough
	}
	err := s.runRegressionsAndPlans(ctx, s.opts.SearchJobs,
		until.Add(-min(matrixTime, time.Until(until)/2)))
	if err == nil {
		err = s.runMatrix(ctx, matrix, until)
	}
	return err
}

// runMatrix makes the runs of the matrix that fit before until. It returns only fatal errors, see
// [campaign.IsFatal].
func (s *suite) runMatrix(ctx context.Context, remaining []*suiteRun, until time.Time) error {
	c := campaign.Campaign{AtOnce: s.opts.Jobs, Until: until, Progress: s.env.Stderr}
	terminal.ProgressOf(ctx).ExpectRuns(len(remaining))
	fatal := c.Run(ctx, func() (*campaign.Job, error) {
		for len(remaining) > 0 {
			r := remaining[0]
			remaining = remaining[1:]
			if s.skip(r, until) {
				continue
			}
			isFirst := !slices.ContainsFunc(s.summary.Runs, func(o night.Run) bool {
				return o.System == r.System && o.Outcome != failure.NotRun
			})
			onEnd := func(res run.Result) { s.recordRun(r, res, isFirst) }
			q := s.env.RequestFor(r.spec)
			q.Identify, q.MustServe = true, true
			return &campaign.Job{Request: q, Ended: onEnd, Interrupted: onEnd}, nil
		}
		return nil, nil
	})
	for _, r := range remaining {
		switch {
		case fatal != nil:
			s.rowOf(r.Name).Why = []string{whyEnded(fatal)}
		case ctx.Err() != nil || !s.skip(r, until):
			s.rowOf(r.Name).Why = []string{"the suite was interrupted before this run"}
		}
	}
	return fatal
}

// startProgress tells the command's progress how long the night may take.
func (s *suite) startProgress(ctx context.Context) {
	s.progress = terminal.ProgressOf(ctx)
	s.progress.SetDeadline(s.deadline())
	s.progress.ExpectRuns(len(s.todo))
	s.showCounts(true)
}

// showCounts gives the progress the counts of the reports. Grouping the failures takes time, so it
// is done only if they may have changed.
func (s *suite) showCounts(failuresChanged bool) {
	results := &s.summary.Results
	s.progress.SetCounts(results.Counts())
	if failuresChanged {
		s.progress.SetFailures(len(results.Found()))
	}
}

// announce prints the number of runs, and for the first runs the reason for their position.
func (s *suite) announce() {
	if len(s.todo) == 0 {
		return
	}
	work := time.Duration(0)
	for _, r := range s.todo {
		work += r.TimeLimit
	}
	out := s.env.Stderr
	fmt.Fprintf(out, "%d runs, seed %d: expect %v with %d at once, plus the time to start and "+
		"check each run\n", len(s.todo), s.opts.Seed,
		(work / time.Duration(s.opts.Jobs)).Round(time.Second), s.opts.Jobs)
	const maxListed = 10
	for _, r := range s.todo[:min(len(s.todo), maxListed)] {
		fmt.Fprintf(out, "  %s: %s\n", render.Printable(r.Name), render.Printable(r.Place))
	}
	if more := len(s.todo) - maxListed; more > 0 {
		fmt.Fprintf(out, "  and %d more; suite.json explains the order of all runs\n", more)
	}
}

// skip reports whether a run must be left out, and records the reason in its row. The run must end
// before until, unless that is zero.
func (s *suite) skip(r *suiteRun, until time.Time) bool {
	row := s.rowOf(r.Name)
	switch {
	case s.failedFast():
		row.Why = []string{whyFailedFast}
	case !until.IsZero() && time.Until(until) < s.expectedDuration(r):
		row.Why, row.OutOfBudget = []string{s.whyNoTime(until)}, true
	}
	return row.Why != nil
}

const whyFailedFast = "an earlier run was invalid, and --fail-fast was given"

// whyNoTime says why a run that had to end before until was not made.
func (s *suite) whyNoTime(until time.Time) string {
	text := fmt.Sprintf("the budget of %v left no time for it", s.opts.Budget)
	if until.Before(s.deadline()) {
		text += ", because half of it is reserved for the search"
	}
	return text
}

func (s *suite) rowOf(name string) *night.Run {
	i := slices.IndexFunc(s.summary.Runs, func(r night.Run) bool { return r.Name == name })
	return &s.summary.Runs[i]
}

// recordRun saves the result of a run, so that even a killed suite can be resumed. isFirst reports
// that the run was the first of its system, and so had to wait until the system was built.
func (s *suite) recordRun(r *suiteRun, res run.Result, isFirst bool) {
	row := r.Run
	row.First, row.Inputs = isFirst, s.withGroups(r, res.Inputs)
	resultfiles.FillRow(&row, res, s.opts.Out, s.known)
	s.recordFaults(r, res)
	if row.Outcome == failure.NotRun { // partial results say nothing about the whole run
		row.Why, row.Problems = []string{"it was interrupted, and must be repeated"}, nil
		if res.Cut {
			row.Why = []string{s.whyCut(res)}
			// A run that has taken far longer than usual may be hung, so it does not count as merely out of
			// budget.
			row.OutOfBudget = res.Took < 2*s.expectedDuration(r)
		}
	}
	s.setRow(row)
}

// setRow replaces the row of a listed run that has ended, and prints the progress.
func (s *suite) setRow(row night.Run) {
	*s.rowOf(row.Name) = row
	s.ownRunDirs = append(s.ownRunDirs, row.Dir)
	done, total := 0, 0
	for _, o := range s.summary.Runs {
		if !o.IsFolded() {
			total++
			if o.Outcome != failure.NotRun {
				done++
			}
		}
	}
	fmt.Fprintf(s.env.Stderr, "%3d of %d  %-8s %s  %v\n", done, total, row.Outcome,
		render.Printable(row.Name), row.Took.Round(time.Second/10))
	s.printNewFailures(&row)
	s.saveProgress()
}

// whyCut says why a run that was cut has no verdict.
func (s *suite) whyCut(res run.Result) string {
	return fmt.Sprintf("the budget of %v ran out while the run was %s", s.opts.Budget, res.CutWhile)
}

// saveProgress writes the result files of the runs so far. A new failure is in the list of open
// failures before any report shows it.
func (s *suite) saveProgress() {
	s.openNewFailures()
	s.showCounts(true)
	s.saveCoverage()
	s.summary.Took = time.Since(s.summary.Began)
	if err := s.dir.write(s.summary); err != nil {
		fmt.Fprintf(s.env.Stderr, "could not save the progress of the suite: %v\n", err)
	}
}

// finish prints and saves the results, and returns the error with the exit code. runErr is the
// error of runAll.
func (s *suite) finish(ctx context.Context, runErr error) error {
	s.openNewFailures()
	for _, x := range s.replayers {
		x.updateEntries()
	}
	s.summary.Unhealed = run.UnhealedNotice(runErr)
	s.saveCoverage()
	interrupted := ctx.Err() != nil
	s.summary.Interrupted, s.summary.Took = interrupted, time.Since(s.summary.Began)
	s.summary.Known = append(s.summary.Known, s.known.Tally()...)
	s.applyRetention()
	if len(s.searches) > 0 { // the run that ended last has usually been removed
		runErr = errors.Join(runErr, campaign.MarkLatest(s.opts.Store))
	}
	runErr = errors.Join(runErr, resultfiles.Publish(s.env.Stdout, s.opts.Out, s.summary,
		func() error { return s.dir.write(s.summary) }))
	if s.opts.KeepLast > 0 && !interrupted {
		runErr = errors.Join(runErr, compressValidRuns(s.opts.Store, s.opts.KeepLast))
	}
	switch {
	case interrupted && s.summary.File == exploreFile:
		return exit.With(exit.Interrupted, runErr)
	case interrupted:
		return exit.With(exit.Interrupted, exit.WithHint(errors.Join(errors.New("interrupted"), runErr),
			"add --resume to the same command to continue"))
	}
	return resultfiles.ExitError(s.summary, runErr)
}
