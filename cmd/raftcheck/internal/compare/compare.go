// Package compare runs the same fault plans on two builds, OLD and NEW, and decides whether NEW is
// worse: whether it breaks a promise that OLD keeps, breaks a promise more often, or is slower.
package compare

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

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
	// Tolerance is how much slower NEW may be: 0.1 is 10 %.
	Tolerance float64
	// JSON prints the comparison as JSON instead of text.
	JSON bool
	// Fake lists the bugs to plant in NEW, see [config.Config].
	Fake string
}

// comparisonDir is the folder of the store that has the results of the last comparison.
const comparisonDir = "compare"

// Retract removes the results of the last comparison. It fails if other files have their
// names.
func Retract(storeDir string) error {
	dir := filepath.Join(storeDir, comparisonDir)
	return results.Retract(dir, results.ComparisonFile, results.JUnitFile, results.SummaryFile)
}

// build is one of the two builds, with the configuration of its runs.
type build struct {
	name string
	cfg  config.Config
}

// readSide parses the argument for one build: an executable, an image, or a settings file.
func readSide(c catalog.Catalog, name string, common config.Config) (build, error) {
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
	seed  uint64          // of the first pair
	runs  [2][]run.Result // OLD and NEW, pair by pair
	// again holds the extra runs of OLD on a plan with which only NEW broke a promise; asked counts
	// those that were requested.
	again []run.Result
	asked int
	// begun counts the started runs of pairs, inProgress all runs that are in progress.
	begun, inProgress int
	noStart           error // why a build did not start its first run
	// early reports that the answer was clear before all pairs ran.
	early bool
}

// isDecided reports whether a run was valid or invalid.
func isDecided(r run.Result) bool {
	return r.Outcome() == report.RunValid || r.Outcome() == report.RunInvalid
}

// Run compares the two builds, OLD first, prints the result, and writes it to the store. Its error
// has the exit code.
func Run(ctx context.Context, env run.Env, builds []string, cfg config.Config, opts Options) error {
	c := &comparer{env: env, opts: opts, seed: cfg.Seed}
	var err error
	for i, name := range builds {
		if i == 1 {
			cfg.Fake = opts.Fake
		}
		if c.sides[i], err = readSide(env.Catalog, name, cfg); err != nil {
			return exit.With(exit.Usage, err)
		}
	}
	fmt.Fprintf(env.Stderr, "up to %d pairs of runs, from seed %d on; clients work for %v in "+
		"each run\n", opts.Pairs, cfg.Seed, cfg.TimeLimit)
	// The two runs of a pair run in parallel if there is enough CPU for both, which also gives them
	// the same conditions.
	all := campaign.Campaign{AtOnce: atOnce(), InOrder: true}
	if err := all.Run(ctx, c.next); err != nil {
		return err
	}
	r := c.result()
	if opts.JSON {
		err = output.WriteJSON(env.Stdout, r)
	} else {
		r.writeText(env.Stdout)
	}
	dir := filepath.Join(cfg.Store, comparisonDir)
	err = errors.Join(err, output.SaveState(filepath.Join(dir, results.ComparisonFile), r),
		output.Write(filepath.Join(dir, results.JUnitFile), r.writeJUnit),
		output.Write(filepath.Join(dir, results.SummaryFile), r.writeMarkdown), results.AppendJobSummary(r.writeMarkdown))
	switch {
	case ctx.Err() != nil:
		return exit.With(exit.Interrupted, nil)
	case err != nil:
		return err
	case r.Verdict == tooFew && c.failed():
		return exit.With(exit.Failure, nil)
	}
	return exit.With(r.code(), nil)
}

// failed reports whether raftcheck itself failed in a run.
func (c *comparer) failed() bool {
	return slices.ContainsFunc(slices.Concat(c.runs[0], c.runs[1]), func(r run.Result) bool {
		return r.Outcome() == report.RunFailed
	})
}

// sideNames are the names of the two builds in texts.
var sideNames = [2]string{"OLD", "NEW"}
