package program

import (
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/command/reproduce"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
)

// deadlineHelp returns the paragraph of a command's help about the flag that sets its budget.
func deadlineHelp(flag string) string {
	return flag + " is a deadline: runs in progress are stopped, and their partial histories\nare " +
		"checked for safety. Cleaning up and reporting take at most " +
		campaign.CleanupTime.String() + " more."
}

// openAndCheckBefore is [openAndCheck] with the deadline of the command.
func openAndCheckBefore(
	cmd *cobra.Command, until time.Time, runsDir string, refs []string, checkOpts run.CheckOptions,
) (*run.CheckedRun, error) {
	parent := cmd.Context()
	defer cmd.SetContext(parent)
	ctx, cancel := campaign.WithBudget(parent, until)
	defer cancel()
	cmd.SetContext(ctx)
	terminal.ProgressOf(ctx).SetDeadline(until)
	defer terminal.ProgressOf(ctx).Doing("checking the history")()
	checked, err := openAndCheck(cmd, runsDir, refs, checkOpts)
	if err != nil && ctx.Err() != nil && parent.Err() == nil {
		err = exit.With(exit.Unknown, exit.WithHint(
			errors.New("the budget ran out while the history was being checked"), "use a larger --budget"))
	}
	return checked, err
}

func shrinkCmd() *cobra.Command {
	var opts reproduce.ShrinkOptions
	var checkOpts run.CheckOptions
	cmd := &cobra.Command{
		Use:   "shrink RUN|FILE|latest",
		Short: "Reduce a failure to a few operations and faults",
		Long: "Reduce the history of a run that broke a promise to a minimal counterexample, and\n" +
			"write it to a file. raftcheck check finds the same violation in that file.\n\n" +
			"--with-plan also reduces the plan. Shrink repeats the faults that preceded the\n" +
			"failure many times in a run, until some of them reproduce it often. It then removes\n" +
			"and shortens the faults of that plan. The result and its failure rate are written to\n" +
			"a file for raftcheck test --plan.\n\n" +
			"--keep-as reduces the plan in the same way, and writes a regression file to commit\n" +
			"to the store's repository. You can run that file with raftcheck replay, in a suite,\n" +
			"or with raftchecktest. If there is time, shrink measures its failure rate with ten\n" +
			"or more runs.\n\n" + deadlineHelp("--budget"),
		Example: "  raftcheck shrink latest\n  raftcheck shrink latest --with-plan --budget 15m\n" +
			"  raftcheck shrink history.jsonl --binary bin/store --keep-as regressions/stale-read.yaml",
		Args: wantArgs(1, "raftcheck shrink latest", "shrink requires one run, file or \"latest\""),
		RunE: func(cmd *cobra.Command, args []string) error {
			if opts.Budget <= 0 || opts.Jobs < 0 {
				return exit.Usagef("--budget 10m",
					"--budget %v, --jobs %d: want a positive budget and 0 or more jobs",
					opts.Budget, opts.Jobs)
			}
			if err := checkBuildFlags(opts.Options); err != nil {
				return err
			}
			env, err := savedPlanEnv(cmd, &opts.Options)
			if err != nil {
				return err
			}
			opts.Began = time.Now()
			checked, err := openAndCheckBefore(cmd, opts.Began.Add(opts.Budget), opts.Store, args, checkOpts)
			if err != nil {
				return err
			}
			defer checked.Run.Close()
			return reproduce.Shrink(cmd.Context(), env, checked, args[0], opts)
		},
	}
	checkingFlags(cmd, &checkOpts)
	f := cmd.Flags()
	f.StringVar(&opts.Out, "out", "", "file for the counterexample (default: core.jsonl in the run)")
	f.BoolVar(&opts.Faults, "with-plan", false, "also shrink the plan, which takes many runs")
	f.StringVar(&opts.OutPlan, "out-plan", "",
		"file for the plan (default: core-plan.yaml in the run)")
	f.DurationVar(&opts.Budget, "budget", 10*time.Minute, "time limit for the whole command")
	f.StringVar(&opts.KeepAs, "keep-as", "", "shrink the plan, and write it to this regression file")
	buildFlags(f, &opts.Options)
	savedPlanFlags(f, &opts.Options)
	mainFlags(cmd, "keep-as with-plan failure budget trust")
	return cmd
}
