package program

import (
	"cmp"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/command/suite"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/files/dirlock"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/settings"
)

// exploreFlags are the flags of `raftcheck explore`.
type exploreFlags struct {
	suite.ExploreOptions
	cfg        config.Config
	configFile string
}

// runTimeUsage describes --time-limit for the commands that make many runs.
const runTimeUsage = "how long clients work in each run"

func exploreCmd() *cobra.Command {
	flags := exploreFlags{cfg: explore.Defaults(config.Default())}
	cmd := &cobra.Command{
		Use:   "explore",
		Short: "Search for bugs with many short, varied runs",
		Long: "Make many short runs, several at once. Each run chooses its cluster, store options,\n" +
			"clients, faults and fault durations at random; values that you set with flags stay\n" +
			"fixed. A third of the time goes to scenarios, which inject faults in a window in which\n" +
			"Raft is vulnerable. Scenarios with the fewest runs in earlier searches go first.\n\n" +
			"Each run ends with a liveness phase: a minimal quorum must serve clients, leadership\n" +
			"moves to other nodes, and all nodes restart. After some runs, each node starts alone on\n" +
			"disk states that a crash could have left.\n\n" +
			"When a run breaks a promise in a new way, explore runs its plan again to measure the\n" +
			"failure rate, and shrinks the plan to a regression file. raftcheck suite runs the same\n" +
			"search and writes the same reports, but it also tracks failures from night to night.\n\n" +
			"Exit code 1 if any run was invalid, else 255 if raftcheck failed, else 2 if most runs\n" +
			"had no verdict, else 0; 130 if interrupted.\n\n" + deadlineHelp("--budget"),
		Example: "  raftcheck explore --system store.yaml --budget 30m\n" +
			"  raftcheck explore --system etcd --binary bin/etcd-3.6.16 --workload register",
		RunE: func(cmd *cobra.Command, _ []string) error { return runExplore(cmd, &flags) },
	}
	f := cmd.Flags()
	f.DurationVar(&flags.Budget, "budget", 10*time.Minute, "time limit for the whole search")
	f.IntVar(&flags.Jobs, "jobs", campaign.MaxClusters(explore.Nodes),
		"maximum number of clusters at once; fewer while the CPUs are busy")
	f.Float64Var(&flags.Scenarios, "scenarios", explore.ScenarioShare,
		"share of the time for scenarios, from 0 to 1; the other runs are random")
	f.IntVar(&flags.Replays, "replays", 5,
		"how many times to replay a plan that fails in a new way,\nbefore it is shrunk")
	f.BoolVar(&flags.FailFast, "fail-fast", false,
		"start no new run after an invalid one; with --replays 0,\nstop immediately, without shrinking "+
			"its plan")
	f.StringVar(&flags.Known, "known", "", knownUsage)
	f.StringVar(&flags.Out, "out", "", "directory of the reports (default: explore in --runs-dir)")
	f.StringVar(&flags.configFile, "config", "", "a settings file (YAML); flags take precedence")
	f.AddFlagSet(settings.Flags(&flags.cfg))
	fakeFlag(f, &flags.cfg.Fake)
	hideFlags(f, "plan", "keep")
	f.Lookup("time-limit").Usage = runTimeUsage
	describeDefault(f, "random for each run", explore.RandomizedSettings()...)
	describeDefault(f, "random for each run, to fit its faults", "crash-states")
	mainFlags(cmd, "system image binary budget known")
	return cmd
}

// runExplore is `raftcheck explore`, with its arguments parsed.
func runExplore(cmd *cobra.Command, flags *exploreFlags) error {
	// Earlier results are retracted even after a usage error, so that they cannot be mistaken for the
	// results of this search.
	space, usageErr := flags.space(cmd)
	if flags.Out == "" {
		flags.Out = filepath.Join(flags.cfg.Store, "explore")
	}
	if _, err := os.Stat(flags.Out); usageErr != nil && err != nil {
		return usageErr // there are no results to retract
	}
	lock, err := resultfiles.Lock(flags.Out, dirlock.Exclusive)
	if err != nil {
		return cmp.Or(usageErr, err)
	}
	defer lock.Close()
	if err := cmp.Or(usageErr, resultfiles.RetractSuite(flags.Out)); err != nil {
		return err
	}
	return suite.Explore(cmd.Context(), envOf(cmd), space, flags.ExploreOptions)
}

// space reads the settings, and returns the space of settings from which the search chooses. Every
// error is a usage error.
func (f *exploreFlags) space(cmd *cobra.Command) (space explore.Space, err error) {
	positions, err := readSettings(&f.cfg, f.configFile, cmd.Flags())
	switch {
	case f.Budget <= 0 || f.Jobs < 1 || f.Replays < 0:
		return space, exit.Usagef("raftcheck explore --help",
			"--budget %v, --jobs %d, --replays %d: want a positive budget, 1 or more jobs, and 0 or "+
				"more replays", f.Budget, f.Jobs, f.Replays)
	case !(f.Scenarios >= 0 && f.Scenarios <= 1): // this form also rejects NaN
		return space, exit.Usagef("--scenarios 0.5", "--scenarios %v: want a share from 0 to 1",
			f.Scenarios)
	case err != nil:
		return space, err
	}
	if space, err = explore.SpaceOf(envOf(cmd).Catalog, f.cfg, cmd.Flags().Changed); err != nil {
		return space, exit.With(exit.Usage, positions.Locate(err))
	}
	return space, nil
}
