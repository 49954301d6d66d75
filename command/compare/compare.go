// Package compare runs the same fault plans on two builds, OLD and NEW, and decides whether NEW is
// worse: whether it breaks a promise that OLD keeps, breaks a promise more often, is slower, or
// fails over more slowly. With [Options.Search] it is a release gate, whose plans come from a
// search of NEW.
//
// The unit of evidence is a pair: two runs of the same plan, one on each build. Random pairs
// measure speed, failover pairs measure outages, and replays repeat a plan with which NEW has
// failed.
package compare

import (
	"cmp"
	"context"
	"errors"
	"io"
	"path/filepath"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/observe/coverage"
	"github.com/raftcheck/raftcheck/harness/sut/rights"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/output"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// Options are the flags of `raftcheck compare` that are not settings of a run.
type Options struct {
	// MaxPairs is the maximum number of random plans, each of which runs on both builds.
	MaxPairs int
	// AllPairs runs all pairs, even if speed is decided earlier.
	AllPairs bool
	// Budget is the time after which all runs are stopped; 0 means no limit.
	Budget time.Duration
	// Tolerance is how much slower NEW may be: 0.1 is 10 %. NEW is worse if it is shown to be slower
	// than that. It is no worse only if it is shown to be slower by less than Margin.
	Tolerance, Margin float64
	// Jobs is the maximum number of clusters at once; 0 leaves it to the machine.
	Jobs int
	// KnownIssuesFile is the file of known issues, or "".
	KnownIssuesFile string
	// JSON prints the comparison as JSON instead of text.
	JSON bool
	// FakeBugs lists the bugs to enable in NEW, see [config.Config].
	FakeBugs string
	// Arguments are the flags of the command line as words for a shell, except for --budget, --pairs
	// and --system-option. SystemOptions has the values of --system-option, which may be secret.
	Arguments     []string
	SystemOptions map[string]string

	// Search searches NEW for failures, which requires a Budget. The fields below apply only to a
	// search.
	Search bool
	// Regressions are regression files or their directories, or "none". Nil selects the default.
	Regressions []string
	// FlagChanged reports whether the user has set a flag, which the search then does not vary.
	FlagChanged func(flag string) bool
}

// The defaults of [Options]. With the usual noise between runs, an hour cannot show that equal
// builds differ by less than DefaultTolerance, so DefaultMargin is wider.
const (
	DefaultPairs                    = 60
	DefaultTolerance, DefaultMargin = 0.1, 0.25
)

// MaxPairs is the largest value of [Options.MaxPairs].
const MaxPairs = 200

// resultsDir is the folder of the runs directory that has the results of the last comparison.
const resultsDir = "compare"

// Retract removes the results of the last comparison from the runs directory. It fails if a file
// that raftcheck did not write has the name of a result.
func Retract(storeDir string) error {
	dir := filepath.Join(storeDir, resultsDir)
	return cmp.Or(resultfiles.Retract(dir, resultfiles.ComparisonFile, resultfiles.JUnitFile,
		resultfiles.SummaryFile, resultfiles.PageFile), coverage.Remove(dir))
}

// isComplete reports whether a run had a verdict, and its clients worked until the time limit.
func isComplete(r run.Result) bool {
	hasVerdict := r.Outcome().HasVerdict() || r.Checked.Verdict == check.Invalid
	return (hasVerdict || onlyMeasures(r)) && !r.Cut && !r.Interrupted && r.EndedBy.IsZero() &&
		r.Boot == nil
}

// onlyMeasures reports whether a run lacks a verdict only since it had no fault that shows whose
// state a response comes from. It still measures speed, and other pairs compare the responses.
func onlyMeasures(r run.Result) bool {
	if r.Outcome() != failure.Unknown || r.Report == nil {
		return false
	}
	var undecided []string
	for _, row := range r.Report.Properties {
		if row.Validity == check.Unknown {
			undecided = append(undecided, row.Code)
		}
	}
	return slices.Equal(undecided, []string{api.NotTwoStates})
}

// Run compares the two builds, OLD first, prints the result, and writes it to the runs directory.
// Its error has the exit code.
func Run(ctx context.Context, env run.Env, builds []string, cfg config.Config, opts Options) error {
	if !rights.On(cfg.Runtime).RealTime {
		return exit.Usagef("use --runtime docker", "compare measures speed, which a simulation cannot")
	}
	sides, err := readBuilds(builds, cfg, opts.FakeBugs)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	if opts.Budget > 0 {
		terminal.ProgressOf(ctx).SetDeadline(time.Now().Add(opts.Budget))
	}
	g := newGate(env, sides, opts)
	if err := g.prepare(ctx); err != nil {
		return exit.With(exit.Usage, err)
	}
	if opts.Search {
		g.runSearch(ctx)
	} else if err := g.runPlain(ctx); err != nil {
		return err
	}
	g.saveRates()
	r := g.evaluate(ctx.Err() != nil)
	if opts.Search {
		r.Coverage = g.coverage.save(filepath.Join(cfg.Store, resultsDir))
		g.removeMeasuredRuns(r)
		err = campaign.MarkLatest(cfg.Store, r.keptRuns()...)
	}
	err = errors.Join(publish(env, r, cfg.Store, opts), err)
	undecidedByError := r.Verdict == tooFew && (g.firstErr != nil || g.hadHarnessError())
	switch {
	case ctx.Err() != nil:
		return exit.With(exit.Interrupted, nil)
	case err != nil, undecidedByError:
		return exit.With(exit.Failure, errors.Join(g.firstErr, err))
	}
	return exit.With(r.exitCode(), nil)
}

// fitsBudget reports whether a run whose clients work for limit would end within the budget.
func (g *gate) fitsBudget(limit time.Duration) bool { return g.campaign.Fits(limit) }

// addNote adds a sentence to the report, once.
func (g *gate) addNote(text string) { g.notes = collect.AppendUnique(g.notes, text) }

// printProgress prints a line of progress.
func (g *gate) printProgress(format string, args ...any) {
	printLine(g.env.Stderr, format, args...)
}

// publish prints a result, and writes it to the runs directory.
func publish(env run.Env, r *comparison, store string, opts Options) (err error) {
	if opts.JSON {
		err = output.WriteJSON(env.Stdout, r)
	} else {
		r.writeText(env.Stdout)
	}
	dir := filepath.Join(store, resultsDir)
	page := filepath.Join(dir, resultfiles.PageFile)
	err = errors.Join(err, output.SaveState(filepath.Join(dir, resultfiles.ComparisonFile), r),
		output.Write(page, func(w io.Writer) error { return r.page().write(w, dir) }),
		output.Write(filepath.Join(dir, resultfiles.JUnitFile), r.writeJUnit),
		output.Write(filepath.Join(dir, resultfiles.SummaryFile), r.writeMarkdown),
		resultfiles.AppendJobSummary(r.writeMarkdown))
	if err == nil && !opts.JSON {
		printLine(env.Stdout, "")
		printLine(env.Stdout, "page: %s", page)
	}
	return err
}

// sideNames are the names of the two builds in texts.
var sideNames = [2]string{"OLD", "NEW"}
