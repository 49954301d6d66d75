package program

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/bisection"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
)

func bisectCmd() *cobra.Command {
	var opts bisection.Options
	cmd := &cobra.Command{
		Use:   "bisect RUN|FILE|latest --good REV --build COMMAND",
		Short: "Find the commit that introduced a failure",
		Long: "Find the commit that introduced the failure of a saved run. Call it in the git " +
			"repository of the\nstore. It builds revisions in a clone of its own and runs the plan of " +
			"the saved run on them.\nSince a failure may show in only some runs, each commit has a " +
			"probability of being the first bad\none, which every run updates; the search ends when one " +
			"commit has 97 %. Revisions that do not\nbuild are skipped. After an interruption, the same " +
			"command continues the search.\n\nExit code 0 if the commit was found, 2 if not, 130 if " +
			"interrupted, 255 if raftcheck failed.",
		Example: "  raftcheck bisect latest --good v1.4 --build 'make store' --binary bin/store",
		Args: wantArgs(1, "raftcheck bisect latest --good v1.4 --build 'make store'",
			"bisect requires one run or \"latest\""),
		RunE: func(cmd *cobra.Command, args []string) error { return runBisect(cmd, args[0], opts) },
	}
	f := cmd.Flags()
	f.StringVar(&opts.Good, "good", "", "a revision without the failure")
	f.StringVar(&opts.Bad, "bad", "HEAD", "a revision with the failure")
	f.StringVar(&opts.Build, "build", "", "the shell command that builds the store")
	f.StringVar(&opts.Binary, "binary", "",
		"the executable that the command creates, in the repository (default: that of the run)")
	f.IntVarP(&opts.Runs, "runs", "n", 1000, "maximum number of runs")
	savedPlanFlags(f, &opts.Options)
	f.StringVar(&opts.Out, "out", "", "directory of the builds (default: bisect/RUN in --runs-dir)")
	mainFlags(cmd, "good bad build binary runs jobs")
	return cmd
}

func runBisect(cmd *cobra.Command, ref string, opts bisection.Options) error {
	switch {
	case opts.Good == "":
		return exit.Usagef("--good v1.4", "bisect requires a revision without the failure")
	case opts.Build == "":
		return exit.Usagef("--build 'make store'", "bisect requires the command that builds the store")
	case opts.Runs < 1 || opts.Jobs < 0:
		return exit.Usagef("raftcheck bisect --help", "-n %d, --jobs %d: want 1 run or more, and 0 jobs "+
			"or more", opts.Runs, opts.Jobs)
	}
	found, err := bisection.Run(cmd.Context(), envOf(cmd), ref, opts)
	if found.Text != "" {
		fmt.Fprintf(cmd.OutOrStdout(), "\n%s\n", found.Text)
	}
	return err
}
