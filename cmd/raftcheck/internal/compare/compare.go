// Package compare runs the same fault plans on two builds, OLD and NEW, and decides whether NEW is
// worse: whether it breaks a promise that OLD keeps, breaks a promise more often, or is slower.
package compare

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/catalog"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/hint"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/output"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/provision"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/results"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/settings"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/report"
)

// Options are the flags of `raftcheck compare` that are not settings of a run.
type Options struct {
	// Pairs is the maximum number of plans, each of which runs on both builds.
	Pairs int
	// AllPairs runs all pairs, even if the answer is clear earlier.
	AllPairs bool
	// Budget is the time after which no run should end; 0 means no limit.
	Budget time.Duration
	// Tolerance is how much slower NEW may be: 0.1 is 10 %.
	Tolerance float64
	// JSON prints the comparison as JSON instead of text.
	JSON bool
	// Fake lists the bugs to plant in NEW, see [config.Config].
	Fake string
}

// resultsDir is the folder of the store that has the results of the last comparison.
const resultsDir = "compare"

// Retract removes the results of the last comparison from the store. It fails if a file that
// raftcheck did not write has the name of a result.
func Retract(storeDir string) error {
	dir := filepath.Join(storeDir, resultsDir)
	return results.Retract(dir, results.ComparisonFile, results.JUnitFile, results.SummaryFile)
}

// build is OLD or NEW, with the configuration of its runs.
type build struct {
	name string
	cfg  config.Config
}

// readBuild parses the argument that names a build: an executable, an image, or a settings file.
// common has the settings that both builds share.
func readBuild(c catalog.Catalog, name string, common config.Config) (build, error) {
	s := build{name: name, cfg: common}
	var from settings.Places
	if ext := filepath.Ext(name); ext == ".yaml" || ext == ".yml" {
		var err error
		if from, err = settings.Read(name, settings.Flags(&s.cfg)); err != nil {
			return s, err
		}
	} else {
		src, err := provision.Named(name, common.Runtime)
		if err != nil {
			return s, hint.Add(err, "a build can also be given as a settings file (YAML)")
		}
		s.cfg.Binary, s.cfg.Image = src.Binary, src.Image
	}
	err := s.cfg.Validate()
	if err == nil {
		_, err = run.Resolve(c, s.cfg, nil)
	}
	return s, from.Locate(err)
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
}

// hasVerdict reports whether a run was valid or invalid.
func hasVerdict(r run.Result) bool {
	return r.Outcome() == report.RunValid || r.Outcome() == report.RunInvalid
}

// Run compares the two builds, OLD first, prints the result, and writes it to the store. Its error
// has the exit code.
func Run(ctx context.Context, env run.Env, builds []string, cfg config.Config, opts Options) error {
	// The two runs of a pair run in parallel if there is enough CPU for both. That also gives both
	// runs the same conditions.
	all := campaign.Campaign{AtOnce: maxAtOnce(), InOrder: true}
	within := ""
	if opts.Budget > 0 {
		all.Until, within = time.Now().Add(opts.Budget), fmt.Sprintf(" within %v", opts.Budget)
	}
	c := &comparer{env: env, opts: opts, seed: cfg.Seed, fits: all.Fits}
	var err error
	for i, name := range builds {
		if i == 1 {
			cfg.Fake = opts.Fake
		}
		if c.sides[i], err = readBuild(env.Catalog, name, cfg); err != nil {
			return exit.With(exit.Usage, err)
		}
	}
	fmt.Fprintf(env.Stderr, "up to %d pairs of runs%s, from seed %d on; clients work for %v in "+
		"each run\n", opts.Pairs, within, cfg.Seed, cfg.TimeLimit)
	if err := all.Run(ctx, c.next); err != nil {
		return err
	}
	r := c.result()
	if opts.JSON {
		err = output.WriteJSON(env.Stdout, r)
	} else {
		r.writeText(env.Stdout)
	}
	dir := filepath.Join(cfg.Store, resultsDir)
	err = errors.Join(err, output.SaveState(filepath.Join(dir, results.ComparisonFile), r),
		output.Write(filepath.Join(dir, results.JUnitFile), r.writeJUnit),
		output.Write(filepath.Join(dir, results.SummaryFile), r.writeMarkdown),
		results.AppendJobSummary(r.writeMarkdown))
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

// failed reports whether raftcheck itself failed in a run.
func (c *comparer) failed() bool {
	return slices.ContainsFunc(slices.Concat(c.runs[0], c.runs[1]), func(r run.Result) bool {
		return r.Outcome() == report.RunFailed
	})
}

// sideNames are the names of the two builds in texts.
var sideNames = [2]string{"OLD", "NEW"}
