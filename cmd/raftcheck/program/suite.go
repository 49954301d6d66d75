package program

import (
	"fmt"
	"path/filepath"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/settings"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/suite"
	"github.com/raftcheck/raftcheck/harness/config"
)

func suiteCmd() *cobra.Command {
	var opts suite.Options
	var printExample bool
	overrides := config.Default()
	all := settings.Flags(&overrides)
	opts.Overrides = pflag.NewFlagSet("over", pflag.ContinueOnError)
	for _, name := range []string{"store", "runtime", "time-limit"} {
		opts.Overrides.AddFlag(all.Lookup(name))
	}
	cmd := &cobra.Command{
		Use:   "suite FILE",
		Short: "Make many runs from a YAML file: systems, workloads, faults, seeds",
		Long: "Run every combination of the systems, workloads, sets of faults and seeds in a YAML\n" +
			"file. Runs that failed the last time come first, then those for which there was no\n" +
			"time, then the combinations that add most. At the end it shows which failures are\n" +
			"new, remaining or fixed, and writes index.html, junit.xml, summary.md and suite.json\n" +
			"to --out. Keep suite.json between nights: it has the earlier results.\n\n" +
			"Exit code 1 if any run was invalid, else 255 if raftcheck failed, else 2 if any run\n" +
			"was unknown or there was no time for it (see --budget-exhausted), else 0; 130 if\n" +
			"interrupted. --resume continues an interrupted suite.",
		Example: "  raftcheck suite --init > nightly.yaml\n  raftcheck suite nightly.yaml --budget 2h\n" +
			"  raftcheck suite nightly.yaml --shard 1/4 --known known.yaml\n" +
			"  raftcheck suite merge part-*/",
		Args: func(_ *cobra.Command, args []string) error {
			if printExample == (len(args) == 0) && len(args) <= 1 {
				return nil
			}
			return exit.Usagef("raftcheck suite --init > nightly.yaml", "suite requires one file, or --init")
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if printExample {
				_, err := fmt.Fprint(cmd.OutOrStdout(), suite.Example)
				return err
			}
			opts.Store = overrides.Store
			if opts.Out == "" {
				opts.Out = filepath.Join(overrides.Store, "suite")
			}
			if !cmd.Flags().Changed("seed") {
				opts.Seed = newSeed()
			}
			return suite.Run(cmd.Context(), envOf(cmd), args[0], opts)
		},
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.BoolVar(&printExample, "init", false, "print an example file")
	f.DurationVar(&opts.Budget, "budget", 0, "start no run that would end later (default: no limit)")
	f.StringVar(&opts.BudgetExhausted, "budget-exhausted", "unknown",
		"what it means if the budget left no time for some runs and\n"+
			"all others were valid: ok (exit code 0) or unknown (2)")
	f.IntVar(&opts.Jobs, "jobs", 1, "maximum number of runs at once; each needs two "+
		"processors,\nor speed cannot be compared")
	f.BoolVar(&opts.FailFast, "fail-fast", false, "start no run after an invalid one")
	f.Var(&opts.Shard, "shard", "run only part I of N, such as 1/4")
	f.BoolVar(&opts.Resume, "resume", false, "continue the interrupted suite in --out")
	f.Uint64Var(&opts.Seed, "seed", 0, "seed for the new seeds (default: random)")
	f.StringVar(&opts.Known, "known", "", "a file of known issues (YAML), which do not make it "+
		"fail; see docs/CI.md")
	f.IntVar(&opts.KeepLast, "keep-last", 0, "at the end, compress the valid runs of the store "+
		"except the last N;\nthey can still be checked and shown (default: none)")
	f.StringVar(&opts.Out, "out", "", "directory of the suite's files (default: suite in the store)")
	addSuiteBisectFlags(f, &opts.Bisect)
	f.AddFlagSet(opts.Overrides)
	fakeFlag(f, &opts.Fake)
	cmd.AddCommand(suiteMergeCmd())
	return cmd
}

func suiteMergeCmd() *cobra.Command {
	var storeDir, out string
	cmd := &cobra.Command{
		Use:   "merge DIR...",
		Short: "Merge the parts of a suite that ran with --shard",
		Long: "Merge the parts of a suite that ran on several machines into one page, one\n" +
			"junit.xml, one summary and one exit code. DIR is the --out directory of a part, or\n" +
			"the store that contains it. If a part is missing, the suite is unknown. Keep the\n" +
			"merged suite.json for the next night: all parts need it.\n\n" + exit.Help,
		Example: "  raftcheck suite merge part-1 part-2 part-3 part-4 --out night",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return exit.Usagef("raftcheck suite merge part-*/",
					"merge requires the directories of the parts")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if out == "" {
				out = filepath.Join(storeDir, "suite")
			}
			return suite.Merge(cmd.OutOrStdout(), args, out)
		},
	}
	storeFlag(cmd.Flags(), &storeDir)
	cmd.Flags().StringVar(&out, "out", "",
		"directory of the suite's files (default: suite in the store)")
	return cmd
}

// addSuiteBisectFlags adds the flags with which a suite searches for the commits that introduced
// its new failures.
func addSuiteBisectFlags(f *pflag.FlagSet, bisect *suite.Bisect) {
	f.StringVar(&bisect.Good, "bisect-from", "", "a revision without failures: the rest of the "+
		"budget is spent\non finding the commits since then that introduced new ones")
	f.StringVar(&bisect.Build, "bisect-build", "", "the shell command that builds a revision")
	f.StringVar(&bisect.Binary, "bisect-binary", "",
		"the executable that the command creates, in the repository (default: that of the run)")
}
