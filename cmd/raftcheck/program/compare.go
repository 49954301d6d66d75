package program

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/command/compare"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/settings"
)

const compareHelp = `Compare two builds. A build is a static executable, an image, or a
YAML file with the settings that differ, such as another version of a system.

With --search, run the regression files on NEW, and search NEW for bugs as explore
does; some runs upgrade from OLD to NEW. The first line of output says whether NEW may
ship. Without --search, run the same plans on both builds.

Each failure of NEW is replayed on both builds until a sequential test decides that the
failure is new, more frequent, or present in both builds. If time runs out first, the
failure stays undecided, and NEW is not cleared.

Then speed is compared; --search uses short runs without faults for this. NEW
counts as slower if Wilcoxon's signed-rank test is significant at 5 %, over all metrics
together. It counts as no slower only if the upper confidence bound of the slowdown is
within the margin: 25 %, or --tolerance if that is set. While a build keeps up, its
throughput is --rate plus the reads that raftcheck adds; to compare capacity, set a rate
that neither build can reach.

Failover is compared in further pairs, which kill and isolate the leader and restart a
node, if --faults includes kill and partition-leader. NEW passes only if writes are
shown to stop for less than twice as long as in OLD.

Exit code 0 if NEW is no worse; 1 if a failure is new, is more frequent or has returned,
or if NEW is slower by more than --tolerance; 2 if there were too few runs to tell; 130,
254 and 255 as for other commands. The results are written to the directory compare in
--runs-dir: the page index.html, compare.json, junit.xml and summary.md.`

func compareCmd() *cobra.Command {
	cfg := config.Default()
	opts := compare.Options{Tolerance: compare.DefaultTolerance, Margin: compare.DefaultMargin}
	var configFile string
	cmd := &cobra.Command{
		Use:   "compare OLD NEW",
		Short: "Decide whether a new build may ship, by comparing it with an old one",
		Long:  compareHelp,
		Example: "  raftcheck compare bin/store-1.4 bin/store-1.5 --search --budget 1h\n" +
			"  raftcheck compare store:1.4 store:1.5 --search --known known.yaml --regressions tests/\n" +
			"  raftcheck compare etcd-3.5.yaml etcd-3.6.yaml --search\n" +
			"  raftcheck compare store:1.4 store:1.5 --pairs 20 --faults partition,kill --json",
		Args: wantArgs(2, "raftcheck compare bin/old bin/new", "compare requires two builds"),
		RunE: func(cmd *cobra.Command, args []string) error {
			opts.Arguments = settings.Given(cmd.Flags(), "budget", "pairs", "system-option")
			opts.SystemOptions = maps.Clone(cfg.SystemOptions)
			if opts.Search {
				useSearchDefaults(&cfg, cmd.Flags())
			}
			// Read the settings first: they may set --runs-dir, in which Retract withdraws the results of
			// the previous comparison.
			_, usageErr := readSettings(&cfg, configFile, cmd.Flags())
			if err := cmp.Or(usageErr, compare.Retract(cfg.Store)); err != nil {
				return err
			}
			if err := completeCompare(&opts, cmd.Flags()); err != nil {
				return err
			}
			return compare.Run(cmd.Context(), envOf(cmd), args, cfg, opts)
		},
	}
	f := cmd.Flags()
	f.BoolVar(&opts.Search, "search", false, "search NEW for failures, and replay them on both builds")
	f.StringVar(&opts.KnownIssuesFile, "known", "", "a file of known issues (YAML)")
	f.StringArrayVar(&opts.Regressions, "regressions", nil,
		"with --search, the `path` of a regression file or a directory, or none; may be given more\n"+
			"than once (default: regressions/, here and beside the system file)")
	f.IntVarP(&opts.MaxPairs, "pairs", "n", compare.DefaultPairs,
		"number of plans, each run on both builds; without\nthis flag, compare stops early if the "+
			"result is clear")
	f.DurationVar(&opts.Budget, "budget", 0,
		"time limit for the whole comparison (default: 1h with --search, else no limit)")
	f.IntVar(&opts.Jobs, "jobs", 0, "clusters at once (default: as many as the CPUs allow)")
	f.Var((*percent)(&opts.Tolerance), "tolerance", "how much slower NEW may be")
	f.BoolVar(&opts.JSON, "json", false,
		"print the comparison as JSON, on stdout; see docs/reference/REPORT_JSON.md")
	f.StringVar(&configFile, "config", "",
		"a settings file for both builds (YAML); flags take precedence")
	settings.Flags(&cfg).VisitAll(func(flag *pflag.Flag) {
		if !slices.Contains([]string{"image", "binary", "dockerfile", "keep"}, flag.Name) {
			f.AddFlag(flag)
		}
	})
	fakeFlag(f, &opts.FakeBugs)
	describeSearchDefaults(f)
	describeDefault(f, fmt.Sprintf("NEW fails if over %v slower, and passes only if under %v slower",
		(*percent)(&opts.Tolerance), (*percent)(&opts.Margin)), "tolerance")
	mainFlags(cmd, "system search budget known regressions")
	return cmd
}

// describeSearchDefaults adds to the help how --search changes the settings.
func describeSearchDefaults(f *pflag.FlagSet) {
	f.Lookup("time-limit").Usage = runTimeUsage
	for _, name := range explore.RandomizedSettings() {
		if value := f.Lookup(name).DefValue; value != "" {
			describeDefault(f, value+"; random with --search", name)
		}
	}
	describeDefault(f, "partitions, pauses and kills; all with --search", "faults")
	for _, name := range []string{"plan", "upgrade-to"} {
		f.Lookup(name).Usage = "without --search, " + f.Lookup(name).Usage
	}
}

// useSearchDefaults applies the defaults of a search to cfg, except for settings that flags have
// set.
func useSearchDefaults(cfg *config.Config, flags *pflag.FlagSet) {
	given := *cfg
	*cfg = explore.Defaults(given)
	if flags.Changed("time-limit") {
		cfg.TimeLimit = given.TimeLimit
	}
	if flags.Changed("faults") {
		cfg.Faults = given.Faults
	}
	if flags.Changed("on-events") {
		cfg.OnEvents = given.OnEvents
	}
}

// completeCompare sets the options that depend on which flags were given, and checks all options.
func completeCompare(opts *compare.Options, flags *pflag.FlagSet) error {
	opts.AllPairs, opts.FlagChanged = flags.Changed("pairs"), flags.Changed
	if flags.Changed("tolerance") {
		opts.Margin = opts.Tolerance
	}
	if opts.Search && !flags.Changed("budget") {
		opts.Budget = time.Hour
	}
	switch {
	case opts.MaxPairs < 1 || opts.MaxPairs > compare.MaxPairs:
		return exit.Usagef("--pairs 8", "--pairs %d: want 1 to %d", opts.MaxPairs, compare.MaxPairs)
	case opts.Search && opts.Budget <= 0:
		return exit.Usagef("--budget 1h", "--budget %v: want a positive duration", opts.Budget)
	case opts.Jobs < 0:
		return exit.Usagef("--jobs 2", "--jobs %d: want 0 or more", opts.Jobs)
	case opts.Budget < 0:
		return exit.Usagef("--budget 30m", "--budget %v: want a positive duration, or 0 for no limit",
			opts.Budget)
	case !opts.Search && opts.Regressions != nil:
		return exit.Usagef("add --search", "--regressions requires --search")
	}
	return nil
}

// percent is a flag for a ratio that users write as a percentage, such as 10%.
type percent float64

// String implements pflag.Value.
func (p *percent) String() string { return fmt.Sprintf("%.12g%%", 100*float64(*p)) }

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
