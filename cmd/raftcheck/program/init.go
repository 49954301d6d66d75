package program

import (
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/command/scaffold"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/command/suite"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/setup/settings"
	"github.com/raftcheck/raftcheck/harness/config"
)

const initHelp = `Print a draft of a file. Its comments mark the parts that you must fill in.

With SOURCE, print a system file, which tells raftcheck how to start your store and how
to talk to it. SOURCE is a Compose file, a Dockerfile, a directory with either, a
binary, or the name of an image. Save the file in the current directory, because its
paths are relative to that directory. Then try it with raftcheck doctor --system FILE.`

const (
	initSystemExample = "raftcheck init docker-compose.yml > store.yaml"
	initSuiteExample  = "raftcheck init --suite --system store.yaml > nightly.yaml"
)

// suiteSystemFlags are the flags that name the store of a new suite file.
var suiteSystemFlags = []string{"system", "binary", "image", "dockerfile"}

func initCmd() *cobra.Command {
	var wantSuite, wantSettings bool
	var budget time.Duration
	cfg := config.Default()
	suiteFlags := slices.Concat(suiteSystemFlags, []string{"runtime", "budget"})
	cmd := &cobra.Command{
		Use:   "init SOURCE|--suite|--settings",
		Short: "Draft a system file, a suite file or a settings file",
		Long:  initHelp,
		Example: "  " + initSystemExample + "\n  " + initSuiteExample +
			"\n  raftcheck init --settings > run.yaml",
		Args: func(cmd *cobra.Command, args []string) error {
			switch i := slices.IndexFunc(suiteFlags, cmd.Flags().Changed); {
			case i >= 0 && !wantSuite:
				return exit.Usagef(initSuiteExample, "--%s requires --suite", suiteFlags[i])
			case !wantSuite && !wantSettings:
				return wantArgs(1, initSystemExample,
					"init requires a Compose file, a Dockerfile, an image or a binary")(cmd, args)
			case wantSuite && wantSettings || len(args) > 0:
				return exit.Usagef(initSuiteExample, "init takes only one of SOURCE, --suite and --settings")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case wantSuite:
				return suite.Init(envOf(cmd), cfg, budget)
			case wantSettings:
				return initSettings(cmd)
			}
			if err := scaffold.Write(cmd.Context(), cmd.OutOrStdout(), args[0]); err != nil {
				return exit.Usagef("raftcheck init --help", "%w", err)
			}
			return nil
		},
	}
	f, runFlags := cmd.Flags(), settings.Flags(&cfg)
	f.BoolVar(&wantSuite, "suite", false, "print a suite file, for raftcheck suite")
	f.BoolVar(&wantSettings, "settings", false,
		"print a file for --config, with all settings and their meaning")
	runFlags.DurationVar(&budget, "budget", 0, "time limit for the night (default: 1h)")
	for _, name := range suiteFlags {
		flag := runFlags.Lookup(name)
		flag.Usage = "with --suite, " + flag.Usage
		f.AddFlag(flag)
	}
	return cmd
}

// initSettings is `raftcheck init --settings`.
func initSettings(cmd *cobra.Command) error {
	_, err := fmt.Fprint(cmd.OutOrStdout(), settings.Example)
	return err
}
