package program

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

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

type compareFlags struct {
	pairs      int
	all        bool // run all pairs, even if the answer is clear
	tolerance  percent
	json       bool
	configFile string
	fake       string // of NEW, see [config.Config]
}

func compareCmd() *cobra.Command {
	cfg := config.Default()
	flags := compareFlags{tolerance: 0.1}
	cmd := &cobra.Command{
		Use:   "compare OLD NEW",
		Short: "Compare two builds under the same fault plans",
		Long: "Run the same plans on two builds, in parallel if there is enough CPU.\n" +
			"A build is a static executable, an image, or a settings file (YAML) with the\n" +
			"differences, such as another version of a system.\n\n" +
			"If only NEW breaks a promise, that is proof. Fisher's exact test decides whether NEW\n" +
			"breaks a promise more often than by chance. Figures are compared with Wilcoxon's\n" +
			"signed-rank test over the pairs, at a level of 5 % for all figures together. With a\n" +
			"fixed --rate, throughput only shows losses; with a rate that is out of reach it\n" +
			"shows the capacity of a build.\n\n" +
			"Exit code 0 if NEW is no worse; 1 if it breaks a promise that OLD keeps, breaks one\n" +
			"more often, or is slower by more than --tolerance; 2 if there were too few runs;\n" +
			"130, 254 and 255 as for other commands. The folder compare of the store has the\n" +
			"result as compare.json, junit.xml and summary.md.",
		Example: "  raftcheck compare bin/store-1.4 bin/store-1.5\n" +
			"  raftcheck compare store:1.4 store:1.5 --pairs 20 --faults partition,kill --json\n" +
			"  raftcheck compare etcd-3.5.yaml etcd-3.6.yaml --config nightly.yaml",
		Args: wantArgs(2, "raftcheck compare bin/old bin/new", "compare requires two builds"),
		RunE: func(cmd *cobra.Command, args []string) error {
			_, wrong := readSettings(&cfg, flags.configFile, cmd.Flags()) // they may name the store
			if err := cmp.Or(wrong, retractComparison(cfg.Store)); err != nil {
				return err
			}
			if flags.pairs < 1 || flags.pairs > maxPairs {
				return exit.Usagef("--pairs 8", "--pairs %d: want 1 to %d", flags.pairs, maxPairs)
			}
			cfg.Paced = false // both builds get the same times
			flags.all = cmd.Flags().Changed("pairs")
			return runCompare(cmd, args, cfg, flags)
		},
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.IntVarP(&flags.pairs, "pairs", "n", 8, "number of plans, each run on both builds; without\n"+
		"this flag fewer are enough if the answer is clear")
	f.Var(&flags.tolerance, "tolerance", "how much slower NEW may be")
	f.BoolVar(&flags.json, "json", false, "print the comparison as JSON, on stdout; see docs/CI.md")
	f.StringVar(&flags.configFile, "config", "",
		"a settings file for both (YAML); flags take precedence")
	settings.Flags(&cfg).VisitAll(func(flag *pflag.Flag) {
		if !slices.Contains([]string{"image", "binary", "dockerfile", "keep"}, flag.Name) {
			f.AddFlag(flag)
		}
	})
	fakeFlag(f, &flags.fake)
	return cmd
}

const maxPairs = 200

// comparisonDir is the folder of the store that has the results of the last comparison.
const comparisonDir = "compare"

// retractComparison removes the results of the last comparison. It fails if other files have their
// names.
func retractComparison(storeDir string) error {
	dir := filepath.Join(storeDir, comparisonDir)
	return results.Retract(dir, results.ComparisonFile, results.JUnitFile, results.SummaryFile)
}

// percent is a ratio that is written as 10%.
type percent float64

// String implements pflag.Value.
func (p *percent) String() string { return fmt.Sprintf("%g%%", 100*float64(*p)) }

// Type implements pflag.Value.
func (p *percent) Type() string { return "percent" }

// Set implements pflag.Value.
func (p *percent) Set(text string) error {
	x, err := strconv.ParseFloat(strings.TrimSuffix(text, "%"), 64)
	if err != nil || !(x >= 0 && x <= 1000) {
		return errors.New("want a percentage such as 10%")
	}
	*p = percent(x / 100)
	return nil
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
	cmd   *cobra.Command
	flags compareFlags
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

// runCompare is `raftcheck compare`, with its arguments parsed.
func runCompare(cmd *cobra.Command, args []string, cfg config.Config, flags compareFlags) error {
	c := &comparer{cmd: cmd, flags: flags, seed: cfg.Seed}
	var err error
	for i, name := range args {
		if i == 1 {
			cfg.Fake = flags.fake
		}
		if c.sides[i], err = readSide(envOf(cmd).Catalog, name, cfg); err != nil {
			return exit.With(exit.Usage, err)
		}
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "up to %d pairs of runs, from seed %d on; clients work for %v in "+
		"each run\n", flags.pairs, cfg.Seed, cfg.TimeLimit)
	// The two runs of a pair run in parallel if there is enough CPU for both, which also gives them
	// the same conditions.
	all := campaign.Campaign{AtOnce: atOnce(), InOrder: true}
	if err := all.Run(cmd.Context(), c.next); err != nil {
		return err
	}
	r := c.result()
	if flags.json {
		err = output.WriteJSON(cmd.OutOrStdout(), r)
	} else {
		r.writeText(cmd.OutOrStdout())
	}
	dir := filepath.Join(cfg.Store, comparisonDir)
	err = errors.Join(err, output.SaveState(filepath.Join(dir, results.ComparisonFile), r),
		output.Write(filepath.Join(dir, results.JUnitFile), r.writeJUnit),
		output.Write(filepath.Join(dir, results.SummaryFile), r.writeMarkdown), results.AppendJobSummary(r.writeMarkdown))
	switch {
	case cmd.Context().Err() != nil:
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

// atOnce returns the maximum number of runs at once: one for each processor, and at least a pair.
func atOnce() int { return max(2, runtime.NumCPU()) }

// next returns the next run. It waits for the runs in progress if their results may make another
// pair unnecessary.
func (c *comparer) next() (*campaign.Job, error) {
	pair, side := c.begun/2, c.begun%2
	if c.noStart != nil {
		return nil, c.noStart
	}
	if side == 1 {
		return c.job(pair, side)
	}
	suspect := c.onlyNewBreaks()
	few := 2*(c.flags.pairs-pair) <= proofRuns // more informative than extra runs of OLD
	switch {
	case suspect >= 0 && !few && c.asked < proofRuns:
		c.asked++
		return c.job(suspect, again)
	case c.inProgress > 0 && (suspect >= 0 || pair == 1 || pair == enoughPairs ||
		c.inProgress+2 > atOnce()):
		return nil, nil
	}
	c.early = c.isProven() || !c.flags.all && pair == enoughPairs && c.isSettled()
	if c.early || pair == c.flags.pairs {
		return nil, nil
	}
	return c.job(pair, side)
}

// again is an extra run of OLD, in place of the side of a pair.
const again = -1

// job returns a run of the plan of a pair.
func (c *comparer) job(pair, side int) (*campaign.Job, error) {
	s := c.sides[max(side, 0)]
	s.cfg.Seed = c.seed + uint64(pair)
	q, err := envOf(c.cmd).Request(s.cfg, nil) // a runtime in memory can only be used once
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.name, err)
	}
	if side != again {
		c.begun++
	}
	c.inProgress++
	return &campaign.Job{Request: q, Ended: func(res run.Result) {
		c.inProgress--
		switch {
		case res.Report == nil && pair == 0:
			c.noStart = cmp.Or(c.noStart, fmt.Errorf("%s: %w", s.name, res.Failure))
			return
		case side == again:
			c.again = append(c.again, res)
		default:
			c.runs[side] = append(c.runs[side], res)
		}
		printRun(c.cmd.ErrOrStderr(), fmt.Sprintf("%3d of %d  %s", pair+1, c.flags.pairs,
			sideNames[max(side, 0)]), res)
	}}, nil
}

// enoughPairs is how many pairs have to be clean before the others may be skipped. A promise that
// NEW breaks in every second run is broken in one of them, with a probability of 97 %.
const enoughPairs = 5

// isSettled reports whether both builds kept all promises, and no figure can turn out worse,
// whatever the remaining pairs show.
func (c *comparer) isSettled() bool {
	r := c.result()
	broken := func(p promiseChange) bool { return p.OldBroken+p.NewBroken > 0 }
	return r.Pairs == enoughPairs && !slices.ContainsFunc(r.Promises, broken) &&
		!slices.ContainsFunc(r.Figures, func(f figureChange) bool { return f.open })
}

// proofRuns is how often OLD has to keep a promise on the plan with which only NEW broke it, before
// that counts as proof without the remaining pairs. Otherwise NEW could be blamed for a failure
// that both builds have now and then.
const proofRuns = 2

// onlyNewBreaks returns a pair in which NEW broke a promise that OLD has kept in all runs, or -1.
func (c *comparer) onlyNewBreaks() (pair int) {
	for _, p := range c.promises() {
		if p.OldJudged > 0 && p.OldBroken == 0 && p.NewBroken > 0 {
			return slices.IndexFunc(c.runs[1], func(r run.Result) bool {
				return r.Report != nil && r.Report.Run.Dir == p.Runs[0]
			})
		}
	}
	return -1
}

// isProven reports whether OLD kept, in all extra runs, the promise that only NEW broke.
func (c *comparer) isProven() bool {
	return c.onlyNewBreaks() >= 0 && len(c.again) == proofRuns &&
		!slices.ContainsFunc(c.again, func(r run.Result) bool { return !isDecided(r) })
}
