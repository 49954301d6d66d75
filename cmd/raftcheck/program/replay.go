package program

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/reproduce"
)

func replayCmd() *cobra.Command {
	var opts reproduce.ReplayOptions
	cmd := &cobra.Command{
		Use:   "replay RUN|latest",
		Short: "Run the plan of a saved run again to measure its failure rate",
		Long: "Run the plan of a saved run again: the same operations are drawn, and the same\n" +
			"faults start at the same times, with newly selected targets. Real processes\n" +
			"never behave exactly the same twice, so the result is a rate: how many of n runs\n" +
			"broke a promise, with the 95 % confidence interval of the true rate (Clopper and\n" +
			"Pearson).\n\n" +
			"The runs use the build of the saved run, of which raftcheck keeps a copy, even if there\n" +
			"is now a different build at its path. If the copy is gone, replay says what it uses.\n\n" +
			"It ends early when more runs would not change the conclusion. On the same build that\n" +
			"is when the first six runs all broke a promise. On another build (--image, --binary)\n" +
			"it is when one run did, since the bug is not fixed then, or when enough clean runs\n" +
			"exclude the former rate. Several clusters run at once, and each run ends soon after\n" +
			"the time at which the saved run broke its promise.\n\n" +
			"If the plan of a failed run does not fail again, replay tries other plans: denser\n" +
			"ones, with other seeds, and with short timeouts of the store. With -n it only does\n" +
			"so if --search is set.\n\n" +
			"Exit code 1 if any run was invalid, else 255 if raftcheck failed, else 2 if any run\n" +
			"was unknown, else 0.",
		Example: "  raftcheck replay latest -n 20\n  raftcheck replay latest -n 90 --image store:fixed",
		Args:    wantArgs(1, "raftcheck replay latest", "replay requires one run or \"latest\""),
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("runs") && !cmd.Flags().Changed("search") {
				opts.Search = 0
			}
			return runReplay(cmd, args[0], opts)
		},
	}
	f := cmd.Flags()
	f.IntVarP(&opts.Runs, "runs", "n", 20, "maximum number of runs")
	f.DurationVar(&opts.Search, "search", 5*time.Minute,
		"time to search for another plan, if this one does not fail again")
	f.IntVar(&opts.Jobs, "jobs", 0, "clusters at once (default: as many as the CPUs allow)")
	f.StringVar(&opts.Image, "image", "", "another build (default: that of the run)")
	f.StringVar(&opts.Binary, "binary", "", "another build, a static Linux executable")
	f.BoolVar(&opts.ExactTargets, "exact-targets", false,
		"hit the same nodes as before, whatever their roles are now")
	f.BoolVar(&opts.All, "all", false, "do not end early")
	storeFlag(f, &opts.Store)
	fakeFlag(f, &opts.Fake)
	return cmd
}

// runReplay is `raftcheck replay` with parsed arguments.
func runReplay(cmd *cobra.Command, ref string, opts reproduce.ReplayOptions) error {
	switch {
	case opts.Runs < 1 || opts.Runs > campaign.MaxRuns:
		return exit.Usagef("-n 20", "-n %d: want 1 to %d", opts.Runs, campaign.MaxRuns)
	case opts.Search < 0 || opts.Jobs < 0:
		return exit.Usagef("raftcheck replay --help", "--search %v, --jobs %d: want 0 or more",
			opts.Search, opts.Jobs)
	case opts.Image != "" && opts.Binary != "":
		return exit.Usagef("use only one of them", "--image and --binary contradict each other")
	}
	return reproduce.Replay(cmd.Context(), envOf(cmd), ref, opts)
}
