package program

import (
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/command/regression"
	"github.com/raftcheck/raftcheck/command/reproduce"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/settings"
)

func replayCmd() *cobra.Command {
	var opts reproduce.ReplayOptions
	cmd := &cobra.Command{
		Use:   "replay RUN|FILE|DIR|latest",
		Short: "Run the plan of a saved run again, or run regression files",
		Long: "Run the plan of a saved run again, from its directory, its bundle or its history file.\n" +
			"The clients send the same operations, and the same faults start at the same times, but\n" +
			"their targets are selected again. Real processes never behave exactly the same twice, so\n" +
			"the result is a rate: how many of n runs showed the failure, with the 95 % confidence\n" +
			"interval of the true rate (Clopper-Pearson).\n\n" +
			"A run on the runtime sim is repeated exactly instead, if the builds of the store and of\n" +
			"raftcheck are the same. With -n, the rate under other schedules follows.\n\n" +
			"The runs use raftcheck's copy of the saved run's build, even if the original has been\n" +
			"replaced. If the copy is gone, replay says which build it uses. Replay asks before it\n" +
			"starts a program that only a run from elsewhere names; see --trust.\n\n" +
			"Replay follows one failure: the run's headline, or the one that --failure names. Each\n" +
			"run ends soon after the time of that failure. Replay stops when more runs would not\n" +
			"change the conclusion; on another build (--image, --binary), that is \"fixed\" or\n" +
			"\"not fixed\". Other failures are listed separately.\n\n" +
			"If a node failed on a crash state, replay first starts it on the saved state.\n\n" +
			"If the plan of a failed run does not fail again, replay tries focused plans, which\n" +
			"repeat the faults that preceded the failure many times. With -n, it does so\n" +
			"only if --search-budget is set.\n\n" + deadlineHelp("--search-budget") + "\n\n" +
			"To run regression files, which shrink --keep-as writes, pass their paths or their\n" +
			"directory. Each file is replayed until its failure shows or enough runs have passed.\n\n" +
			"A run that could not have shown the failure is replaced by another run.\n\n" +
			"Exit code 1 if a run showed the failure, or another that is not known, else 255 if\n" +
			"raftcheck failed, else 2 if too few runs could have shown the failure or the runs of\n" +
			"another build do not prove a fix, else 0.",
		Example: "  raftcheck replay latest -n 20\n" +
			"  raftcheck replay history.jsonl --binary bin/store\n" +
			"  raftcheck replay regressions/ --binary bin/store",
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 && !slices.ContainsFunc(args, isRun) {
				return nil
			}
			return wantArgs(1, "raftcheck replay latest",
				"replay requires one run or \"latest\", or regression files")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error { return runReplay(cmd, args, opts) },
	}
	f := cmd.Flags()
	f.IntVarP(&opts.Runs, "runs", "n", 20, "maximum number of runs")
	f.DurationVar(&opts.SearchBudget, "search-budget", 5*time.Minute,
		"how long to try variations of the plan if the failure does not recur")
	f.BoolVar(&opts.ExactTargets, "exact-targets", false,
		"hit the same nodes as before, whatever their roles are now")
	f.BoolVar(&opts.NoEarlyStop, "all", false, "do not stop early")
	f.BoolVar(&opts.Accept, "accept", false,
		"accept newly refused requests and new rules; edits a regression file")
	buildFlags(f, &opts.Options)
	savedPlanFlags(f, &opts.Options)
	describeDefault(f, f.Lookup("runs").DefValue+", or as many as are needed to confirm a fix",
		"runs")
	describeDefault(f, opts.SearchBudget.String()+"; no search if -n is set", "search-budget")
	mainFlags(cmd, "image binary trust failure runs")
	return cmd
}

// isRun reports whether an argument of replay names a saved run.
func isRun(arg string) bool { return !regression.IsRegressionPath(arg) }

// buildFlags adds the flags that name the build on which a saved plan runs.
func buildFlags(f *pflag.FlagSet, opts *campaign.Options) {
	f.StringVar(&opts.Image, "image", "", "the image to run (default: the run's build)")
	f.StringVar(&opts.Binary, "binary", "", "the static Linux executable to run")
}

// savedPlanFlags adds the flags of all commands that run a saved plan.
func savedPlanFlags(f *pflag.FlagSet, opts *campaign.Options) {
	f.TextVar(&opts.Failure, "failure", cause.ID{},
		"the `name` of the failure to follow (default: the run's headline)")
	f.String("known", "", knownUsage)
	f.StringVar(&opts.UpgradeTo, "upgrade-to", "",
		"the build to upgrade to, if the plan has an upgrade (default: as in the run)")
	f.StringVar(&opts.System, "system", "",
		"the system file on this machine (default: the copy in the run)")
	f.StringVar(&opts.Runtime, "runtime", "", "where nodes run (default: as in the run)")
	f.BoolVar(&opts.TrustPrograms, "trust", false,
		"start what a saved run names without asking, and maintain a running cluster")
	f.IntVar(&opts.Jobs, "jobs", 0, "clusters at once (default: as many as the CPUs allow)")
	runsDirFlag(f, &opts.Store)
	fakeFlag(f, &opts.FakeBugs)
}

// savedPlanEnv reads the file that --known names into opts, and returns the environment for the
// runs. cmd must have the [savedPlanFlags].
func savedPlanEnv(cmd *cobra.Command, opts *campaign.Options) (env run.Env, err error) {
	env = envOf(cmd)
	opts.Known, err = readKnown(cmd.Flag("known").Value.String())
	env.Known = opts.Known
	return env, err
}

// checkBuildFlags returns an error if the flags name two builds, or an executable that is missing.
func checkBuildFlags(opts campaign.Options) error {
	if opts.Image != "" && opts.Binary != "" {
		return exit.Usagef("use only one of them", "--image and --binary contradict each other")
	}
	if _, err := os.Stat(opts.Binary); opts.Binary != "" && err != nil {
		return exit.Usagef("correct its path", "--binary: %w", err)
	}
	return nil
}

// runReplay is `raftcheck replay` with parsed arguments.
func runReplay(cmd *cobra.Command, args []string, opts reproduce.ReplayOptions) error {
	changed := cmd.Flags().Changed
	switch {
	case opts.Runs < 1 || opts.Runs > campaign.MaxRuns:
		return exit.Usagef("-n 20", "-n %d: want 1 to %d", opts.Runs, campaign.MaxRuns)
	case opts.SearchBudget < 0 || opts.Jobs < 0:
		return exit.Usagef("raftcheck replay --help", "--search-budget %v, --jobs %d: want 0 or more",
			opts.SearchBudget, opts.Jobs)
	}
	if err := checkBuildFlags(opts.Options); err != nil {
		return err
	}
	jobs, err := campaign.JobsFor(opts.System, opts.Jobs)
	wantsSearch := changed("search-budget") && opts.SearchBudget > 0
	if wantsSearch && !catalog.RightsOf(opts.System).CreatesNodes {
		err = catalog.NeedsFreshNodes("--search-budget", opts.System)
	}
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	env, err := savedPlanEnv(cmd, &opts.Options)
	if err != nil {
		return err
	}
	env.Catalog = env.Catalog.WithNamed(opts.System, nil)
	opts.Jobs = jobs
	if isRun(args[0]) {
		opts.UntilProved = !changed("runs")
		opts.Command = strings.Join(
			append([]string{run.ReplayCommand(args[0])}, settings.Given(cmd.Flags())...), " ")
		if changed("runs") && !changed("search-budget") {
			opts.SearchBudget = 0
		}
		return reproduce.Replay(cmd.Context(), env, args[0], opts)
	}
	for _, name := range []string{"failure", "search-budget", "exact-targets", "all"} {
		if changed(name) {
			return exit.Usagef("omit --"+name, "--%s is for a saved run, not for regression files", name)
		}
	}
	if !changed("runs") {
		opts.Runs = 0 // use the number in each file
	}
	return regression.Check(cmd.Context(), env, args, regression.CheckOptions{Options: opts.Options,
		Runs: opts.Runs, Accept: opts.Accept, Flags: settings.Given(cmd.Flags(), "accept")})
}
