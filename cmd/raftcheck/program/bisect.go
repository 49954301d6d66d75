package program

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/command/bisect"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

func bisectCmd() *cobra.Command {
	var opts bisect.Options
	cmd := &cobra.Command{
		Use:   "bisect RUN|FILE|latest --good REV --build COMMAND",
		Short: "Find the commit that introduced a failure",
		Long: "Find the commit that introduced the failure of a saved run. Run the command in the git\n" +
			"repository of the store. It builds revisions in a separate clone and runs the plan of\n" +
			"the saved run on them. A failure may appear in only some runs, so bisect estimates for\n" +
			"each commit the probability that it is the first bad commit. It stops when one commit\n" +
			"reaches 97 %. Revisions that do not build are skipped. After an interruption, the same\n" +
			"command continues the search.\n\n" +
			"Exit code 0 if the commit was found, 2 if not, 130 if interrupted, 255 if raftcheck failed.",
		Example: "  raftcheck bisect latest --good v1.4 --build 'make store' --binary bin/store",
		Args: wantArgs(1, "raftcheck bisect latest --good v1.4 --build 'make store'",
			"bisect requires one run or \"latest\""),
		RunE: func(cmd *cobra.Command, args []string) error { return runBisect(cmd, args[0], opts) },
	}
	f := cmd.Flags()
	f.StringVar(&opts.Good, "good", "", "a revision without the failure")
	f.StringVar(&opts.Bad, "bad", "HEAD", "a revision with the failure")
	f.StringVar(&opts.BuildCommand, "build", "", "the shell command that builds the store")
	f.StringVar(&opts.Binary, "binary", "",
		"path of the built executable in the repository (default: as in the run)")
	f.IntVarP(&opts.Runs, "runs", "n", 1000, "maximum number of runs")
	savedPlanFlags(f, &opts.Options)
	f.StringVar(&opts.OutDir, "out", "", "directory of the builds (default: bisect/RUN in --runs-dir)")
	mainFlags(cmd, "good bad build binary")
	return cmd
}

func runBisect(cmd *cobra.Command, ref string, opts bisect.Options) error {
	switch {
	case opts.Good == "":
		return exit.Usagef("--good v1.4", "bisect requires a revision without the failure")
	case opts.BuildCommand == "":
		return exit.Usagef("--build 'make store'", "bisect requires the command that builds the store")
	case opts.Runs < 1 || opts.Jobs < 0:
		return exit.Usagef("raftcheck bisect --help", "-n %d, --jobs %d: want at least 1 run, and 0 or "+
			"more jobs", opts.Runs, opts.Jobs)
	}
	env, err := savedPlanEnv(cmd, &opts.Options)
	if err != nil {
		return err
	}
	found, err := bisect.Run(cmd.Context(), env, ref, opts)
	if found.Text != "" {
		fmt.Fprintf(cmd.OutOrStdout(), "\n%s\n", found.Text)
	}
	return err
}
