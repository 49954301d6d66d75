// Package compare runs the same fault plans on two builds, OLD and NEW, and decides whether NEW is
// worse: whether it breaks a promise that OLD keeps, breaks a promise more often, or is slower.
// With [Options.Search] it is a release gate, whose plans come from a search of NEW.
package compare

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/output"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/provision"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/results"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/report"
)

// Options are the flags of `raftcheck compare` that are not settings of a run.
type Options struct {
	// Pairs is the maximum number of plans, each of which runs on both builds.
	Pairs int
	// AllPairs runs all pairs, even if the answer is clear earlier.
	AllPairs bool
	// Budget is the time after which runs are cut; 0 means no limit.
	Budget time.Duration
	// Tolerance is how much slower NEW may be: 0.1 is 10 %.
	Tolerance float64
	// JSON prints the comparison as JSON instead of text.
	JSON bool
	// Fake lists the bugs to plant in NEW, see [config.Config].
	Fake string

	// Search searches NEW for failures, which requires a Budget. The fields below belong to it.
	Search bool
	// Known is the file of known issues, or "". Regressions are regression files or their directories.
	Known       string
	Regressions []string
	// Changed reports whether the user has set a flag, which the search then does not vary.
	Changed func(flag string) bool
}

// resultsDir is the folder of the store that has the results of the last comparison.
const resultsDir = "compare"

// Retract removes the results of the last comparison from the store. It fails if a file that
// raftcheck did not write has the name of a result.
func Retract(storeDir string) error {
	dir := filepath.Join(storeDir, resultsDir)
	return results.Retract(dir, results.ComparisonFile, results.JUnitFile, results.SummaryFile)
}

// comparer is a comparison in progress.
type comparer struct {
	env   run.Env
	opts  Options
	sides [2]build
	seed  uint64          // the seed of the first pair; each further pair adds 1
	runs  [2][]run.Result // the runs of OLD and of NEW, in the order of the pairs
	// extraRuns are further runs of OLD on a plan with which only NEW broke a promise. extraRequested
	// counts the extra runs that have started.
	extraRuns      []run.Result
	extraRequested int
	// begun counts the runs of pairs that have started. inProgress counts the runs that have not
	// ended, including extra runs.
	begun, inProgress int
	startErr          error // why a build did not start its first run
	// early reports that the answer was clear before all pairs ran.
	early bool
	// fits reports whether a run whose clients work for limit would end within the budget. It is only
	// called if there is a budget. outOfBudget reports that a run did not fit.
	fits        func(limit time.Duration) bool
	outOfBudget bool
	// onlySpeed leaves broken promises to the caller.
	onlySpeed bool
	// common is the preparation of the builds, which all runs share.
	common provision.Common
}

// hasVerdict reports whether a run was valid or invalid.
func hasVerdict(r run.Result) bool {
	return r.Outcome() == report.RunValid || r.Outcome() == report.RunInvalid
}

// isComplete reports whether a run had a verdict, and all of its time.
func isComplete(r run.Result) bool { return hasVerdict(r) && !r.Cut }

// Run compares the two builds, OLD first, prints the result, and writes it to the store. Its error
// has the exit code.
func Run(ctx context.Context, env run.Env, builds []string, cfg config.Config, opts Options) error {
	sides, err := readBuilds(builds, cfg, opts.Fake)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	if opts.Search {
		return runGate(ctx, env, sides, cfg.Store, opts)
	}
	for i, b := range sides {
		sides[i].cfg.Paced = false // a slow build must not get more time than the other build
		if _, err := run.Resolve(env.Catalog, sides[i].cfg, nil); err != nil {
			return exit.With(exit.Usage, b.from.Locate(err))
		}
	}
	until, within := time.Time{}, ""
	if opts.Budget > 0 {
		until, within = time.Now().Add(opts.Budget), fmt.Sprintf(" within %v", opts.Budget)
	}
	c := &comparer{env: env, opts: opts, sides: sides, seed: cfg.Seed}
	fmt.Fprintf(env.Stderr, "up to %d pairs of runs%s, from seed %d on; clients work for %v in "+
		"each run\n", opts.Pairs, within, cfg.Seed, cfg.TimeLimit)
	if err := c.run(ctx, until); err != nil {
		return err
	}
	r := c.result()
	err = publish(env, r, cfg.Store, opts)
	switch {
	case ctx.Err() != nil:
		return exit.With(exit.Interrupted, nil)
	case err != nil:
		return err
	case r.Verdict == tooFew && c.failed():
		return exit.With(exit.Failure, nil)
	}
	return exit.With(r.exitCode(), nil)
}

// document is a result in all its formats.
type document interface {
	writeText(io.Writer)
	writeJUnit(io.Writer) error
	writeMarkdown(io.Writer) error
}

// publish prints a result, and writes it to the store.
func publish(env run.Env, r document, store string, opts Options) (err error) {
	if opts.JSON {
		err = output.WriteJSON(env.Stdout, r)
	} else {
		r.writeText(env.Stdout)
	}
	dir := filepath.Join(store, resultsDir)
	return errors.Join(err, output.SaveState(filepath.Join(dir, results.ComparisonFile), r),
		output.Write(filepath.Join(dir, results.JUnitFile), r.writeJUnit),
		output.Write(filepath.Join(dir, results.SummaryFile), r.writeMarkdown),
		results.AppendJobSummary(r.writeMarkdown))
}

// failed reports whether raftcheck itself failed in a run.
func (c *comparer) failed() bool {
	return slices.ContainsFunc(slices.Concat(c.runs[0], c.runs[1]), func(r run.Result) bool {
		return r.Outcome() == report.RunFailed
	})
}

// sideNames are the names of the two builds in texts.
var sideNames = [2]string{"OLD", "NEW"}
