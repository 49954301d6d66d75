package program

import (
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/hint"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/reproduce"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
)

// deadlineHelp returns the paragraph of a command's help about the flag that sets its budget.
func deadlineHelp(flag string) string {
	return flag + " is a deadline: runs in progress are cut, and judged for safety on what\n" +
		"they recorded. Cleaning up and reporting take at most " +
		campaign.CleanupTime.String() + " more."
}

// judgeWithin is [openAndJudge] with a deadline.
func judgeWithin(
	cmd *cobra.Command, until time.Time, runsDir string, refs []string, how run.How,
) (*run.Judged, error) {
	whole := cmd.Context()
	defer cmd.SetContext(whole)
	ctx, cancel := campaign.WithBudget(whole, until)
	defer cancel()
	cmd.SetContext(ctx)
	defer campaign.Waiting(cmd.ErrOrStderr(), "judging the history")()
	j, err := openAndJudge(cmd, runsDir, refs, how)
	if err != nil && ctx.Err() != nil && whole.Err() == nil {
		err = exit.With(exit.Unknown, hint.Add(
			errors.New("the budget ended while the history was being judged"), "use a larger --budget"))
	}
	return j, err
}

func shrinkCmd() *cobra.Command {
	var opts reproduce.ShrinkOptions
	var how run.How
	cmd := &cobra.Command{
		Use:   "shrink RUN|FILE|latest",
		Short: "Reduce a failure to a few operations and faults",
		Long: "Reduce the history of a run that broke a promise to the few operations that prove\n" +
			"it, and write them to a file. raftcheck check finds the same violation in that file.\n\n" +
			"--with-plan also reduces the plan. Parts of it run again and again, repeated in\n" +
			"each run, until a part shows the same failure often; that part then gets fewer and\n" +
			"shorter faults. The result is written to a file for raftcheck test --plan, with its\n" +
			"failure rate.\n\n" +
			"--keep-as reduces the plan in the same way, and writes a regression file for the\n" +
			"repository of the store, which raftcheck replay, a suite and raftchecktest run. Ten\n" +
			"or more runs measure its failure rate, if there is time.\n\n" + deadlineHelp("--budget"),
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
			opts.Began = time.Now()
			j, err := judgeWithin(cmd, opts.Began.Add(opts.Budget), opts.Store, args, how)
			if err != nil {
				return err
			}
			defer j.Run.Close()
			return reproduce.Shrink(cmd.Context(), envOf(cmd), j, args[0], opts)
		},
	}
	judgingFlags(cmd, &how)
	f := cmd.Flags()
	f.StringVar(&opts.Out, "out", "", "file for the operations (default: core.jsonl in the run)")
	f.BoolVar(&opts.Faults, "with-plan", false, "also shrink the plan, which takes many runs")
	f.StringVar(&opts.OutPlan, "out-plan", "",
		"file for the plan (default: core-plan.yaml in the run)")
	f.DurationVar(&opts.Budget, "budget", 10*time.Minute, "time limit for the whole command")
	f.StringVar(&opts.KeepAs, "keep-as", "", "shrink the plan, and write it to this regression file")
	buildFlags(f, &opts.Options)
	savedPlanFlags(f, &opts.Options)
	mainFlags(cmd, "keep-as with-plan budget image binary jobs")
	return cmd
}
