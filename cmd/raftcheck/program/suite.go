package program

import (
	"cmp"
	"path/filepath"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/command/suite"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/settings"
)

const suiteHelp = `Run a suite. One execution of a suite is called a night.

Up to half of the budget goes to these steps, in order: the controls that are due, the
regression files and the plans of open failures, and the matrix (every combination of
the systems, workloads, fault sets and seeds in the file). The rest goes to a search for
bugs. If the file has no "search" key, the search is skipped.

The command then shows which failures are new, remaining or fixed, and writes index.html,
junit.xml, summary.md and suite.json to --out. Keep that directory between nights. It
holds the earlier results, and its subdirectory "open" holds the open failures.

Exit code 1 if any run was invalid, else 255 if raftcheck failed, else 2 if the night
tested too little or ran out of time (see --budget-exhausted), else 0; 130 if
interrupted. --resume continues an interrupted suite.`

const knownUsage = "a file of known issues (YAML), which are not failures; see docs/reference/CI.md"

func suiteCmd() *cobra.Command {
	var opts suite.Options
	cfg := config.Default()
	cmd := &cobra.Command{
		Use:   "suite FILE",
		Short: "Run a nightly suite: controls, regression files, a test matrix, a search",
		Long:  suiteHelp + "\n\n" + deadlineHelp("--budget"),
		Example: "  " + initSuiteExample + "\n  raftcheck suite nightly.yaml\n" +
			"  raftcheck suite nightly.yaml --budget 2h --shard 1/4 --known known.yaml\n" +
			"  raftcheck suite merge shard-*/",
		Args: wantArgs(1, initSuiteExample, "suite requires one file"),
		RunE: func(cmd *cobra.Command, args []string) error {
			opts.Store, opts.SearchJobs = cfg.Store, opts.Jobs
			if opts.Out == "" {
				opts.Out = filepath.Join(cfg.Store, "suite")
			}
			if !cmd.Flags().Changed("seed") {
				opts.Seed = newSeed()
			}
			if !cmd.Flags().Changed("jobs") {
				opts.Jobs, opts.SearchJobs = 1, campaign.MaxClusters(explore.Nodes)
			}
			return suite.Run(cmd.Context(), envOf(cmd), args[0], opts)
		},
	}
	f, runFlags := cmd.Flags(), settings.Flags(&cfg)
	opts.Overrides = pflag.NewFlagSet("over", pflag.ContinueOnError)
	for _, name := range []string{"runs-dir", "runtime", "time-limit"} {
		opts.Overrides.AddFlag(runFlags.Lookup(name))
	}
	addSuiteFlags(f, &opts)
	cmd.AddCommand(suiteMergeCmd(), suiteCloseCmd())
	f.Lookup("time-limit").Usage = runTimeUsage
	describeDefault(f, "from the suite file, or else as in raftcheck test or raftcheck explore",
		"time-limit", "runtime")
	mainFlags(cmd, "budget known shard runs-dir")
	return cmd
}

// addSuiteFlags adds the flags with which a night is run.
func addSuiteFlags(f *pflag.FlagSet, opts *suite.Options) {
	f.DurationVar(&opts.Budget, "budget", 0, "time limit for the night (default: as in the file)")
	f.StringVar(&opts.BudgetExhausted, "budget-exhausted", "unknown",
		"the result if the budget runs out early and\nall finished runs are valid: ok (exit code "+
			"0) or unknown (2)")
	f.IntVar(&opts.Jobs, "jobs", 0, "maximum number of runs at once (default: 1 for the matrix, to "+
		"keep\nspeeds comparable; for a search, as many as the CPUs allow)")
	f.BoolVar(&opts.FailFast, "fail-fast", false, "start no run after an invalid one")
	f.Var(&opts.Shard, "shard", "run only shard I of N, such as 1/4")
	f.BoolVar(&opts.Resume, "resume", false, "continue the interrupted suite in --out")
	f.Uint64Var(&opts.Seed, "seed", 0, "seed for the search and for generating the seeds of runs "+
		"(default: random)")
	f.StringVar(&opts.Known, "known", "", knownUsage)
	f.IntVar(&opts.KeepLast, "keep-last", 0, "at the end, compress the valid runs in --runs-dir "+
		"except the last N;\nthey can still be checked and shown (default: none)")
	f.StringVar(&opts.Out, "out", "", "directory of the reports (default: suite in --runs-dir)")
	addSuiteBisectFlags(f, &opts.Bisect)
	f.AddFlagSet(opts.Overrides)
	fakeFlag(f, &opts.Fake)
}

func suiteMergeCmd() *cobra.Command {
	var runsDir, out string
	cmd := &cobra.Command{
		Use:   "merge DIR...",
		Short: "Merge the shards of a suite that ran with --shard",
		Long: "Merge the shards of a suite that ran on several machines into one page, one junit.xml,\n" +
			"one summary and one exit code. DIR is the --out directory of a shard, or the --runs-dir\n" +
			"that contains it. If a shard is missing, the verdict is unknown. Keep the merged\n" +
			"suite.json, because every shard needs it in the next night.\n\n" + exit.Help,
		Example: "  raftcheck suite merge shard-1 shard-2 shard-3 shard-4 --out night",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return exit.Usagef("raftcheck suite merge shard-*/",
					"merge requires the directories of the shards")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if out == "" {
				out = filepath.Join(runsDir, "suite")
			}
			return suite.Merge(cmd.OutOrStdout(), args, out)
		},
	}
	runsDirFlag(cmd.Flags(), &runsDir)
	cmd.Flags().StringVar(&out, "out", "",
		"directory of the reports (default: suite in --runs-dir)")
	return cmd
}

func suiteCloseCmd() *cobra.Command {
	const example = `raftcheck suite close nightly.yaml 'stale read' --reason 'reads may be stale now'`
	var runsDir, out, reason string
	cmd := &cobra.Command{
		Use:   "close FILE FAILURE",
		Short: "Close an open failure of a suite by hand",
		Long: "Close a failure whose fix cannot be confirmed by replaying its saved plan, for example\n" +
			"because the store has dropped the feature or the promise. FILE is the suite file, and\n" +
			"FAILURE is the failure's name in the reports. The next night reports the reason. If the\n" +
			"failure occurs again, it is reopened.",
		Example: "  " + example,
		Args:    wantArgs(2, example, "close requires a suite file and a failure"),
		RunE: func(cmd *cobra.Command, args []string) error {
			out = cmp.Or(out, filepath.Join(runsDir, "suite"))
			return suite.Close(cmd.OutOrStdout(), args[0], out, args[1], reason)
		},
	}
	cmd.Flags().StringVar(&reason, "reason", "", "why the failure needs no further runs (required)")
	runsDirFlag(cmd.Flags(), &runsDir)
	cmd.Flags().StringVar(&out, "out", "", "directory of the reports (default: suite in --runs-dir)")
	return cmd
}

// addSuiteBisectFlags adds the flags with which a suite searches for the commits that introduced
// its new failures.
func addSuiteBisectFlags(f *pflag.FlagSet, bisect *suite.Bisect) {
	f.StringVar(&bisect.Good, "bisect-from", "", "a known good revision; the remaining budget is "+
		"used to bisect\nnew failures, starting from this revision")
	f.StringVar(&bisect.BuildCommand, "bisect-build", "", "the shell command that builds a revision")
	f.StringVar(&bisect.Binary, "bisect-binary", "",
		"path of the built executable in the repository (default: as in the run)")
}
