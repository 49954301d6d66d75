package program

import (
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/command/scaffold"
	"github.com/raftcheck/raftcheck/command/scaffold/apidraft"
	"github.com/raftcheck/raftcheck/command/suite"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/settings"
)

const initHelp = `Print a draft of a file. Its comments mark the parts that you must fill in.

With SOURCE, print a system file, which tells raftcheck how to start your store and how
to talk to it. SOURCE is a Compose file, a Dockerfile, a directory with either, a
binary, or the name of an image. Save the file in the current directory, because its
paths are relative to that directory. Then try it with raftcheck doctor --system FILE.

API is an OpenAPI 3 or Swagger 2 file, in JSON or YAML, or a .proto file. With SOURCE,
the system file then lists the store's own requests. Without SOURCE, print only those,
or add them to the file that --system names.`

const (
	initSystemExample = "raftcheck init docker-compose.yml > store.yaml"
	initAPIExample    = "raftcheck init openapi.yaml --system store.yaml"
	initSuiteExample  = "raftcheck init --suite --system store.yaml > nightly.yaml"
)

func initCmd() *cobra.Command {
	var wantSuite, wantSettings bool
	var budget time.Duration
	cfg := config.Default()
	suiteFlags := []string{"system", "binary", "image", "dockerfile", "runtime", "budget"}
	cmd := &cobra.Command{
		Use:   "init [SOURCE] [API...]|--suite|--settings",
		Short: "Draft a system file, a suite file or a settings file",
		Long:  initHelp,
		Example: "  " + initSystemExample + "\n  " + initAPIExample + "\n  " + initSuiteExample +
			"\n  raftcheck init --settings > run.yaml",
		Args: func(cmd *cobra.Command, args []string) error {
			wantSystem := !wantSuite && !wantSettings
			requiresSuite := func(flag string) bool {
				namesFileToExtend := flag == "system" && wantSystem && len(args) > 0
				return cmd.Flags().Changed(flag) && !namesFileToExtend
			}
			switch i := slices.IndexFunc(suiteFlags, requiresSuite); {
			case i >= 0 && !wantSuite:
				return exit.Usagef(initSuiteExample, "--%s requires --suite", suiteFlags[i])
			case wantSystem:
				return wantArgs(max(len(args), 1), initSystemExample,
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
				_, err := fmt.Fprint(cmd.OutOrStdout(), settings.Example)
				return err
			}
			if err := initSystem(cmd, args, cfg.System); err != nil {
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
		if name == "system" {
			flag.Usage += "; with API, the system file to extend"
		}
		f.AddFlag(flag)
	}
	return cmd
}

// initSystem is `raftcheck init` with files. system is the value of --system.
func initSystem(cmd *cobra.Command, args []string, system string) (err error) {
	sources := slices.DeleteFunc(slices.Clone(args), apidraft.IsDescription)
	descriptions := slices.DeleteFunc(slices.Clone(args),
		func(arg string) bool { return slices.Contains(sources, arg) })
	extendsFile := cmd.Flags().Changed("system")
	var draft apidraft.Draft
	switch {
	case len(sources) > 1, len(sources) > 0 && extendsFile:
		return fmt.Errorf("%s is not an OpenAPI, Swagger or .proto file", sources[len(sources)-1])
	case extendsFile:
		if draft.Summary, err = scaffold.AddAPI(system, descriptions); err == nil {
			fmt.Fprintf(cmd.OutOrStdout(), "%s\nnext, try them: raftcheck doctor --system %s --write\n",
				draft.Summary, shell.Quote(system))
		}
		return err
	case len(descriptions) > 0:
		if draft, err = apidraft.From(descriptions, "."); err != nil {
			return err
		}
		fmt.Fprintln(cmd.ErrOrStderr(), draft.Summary)
	}
	if len(sources) == 0 {
		_, err = fmt.Fprint(cmd.OutOrStdout(), draft.LoginKeys(true)+draft.Section)
		return err
	}
	return scaffold.Write(cmd.Context(), cmd.OutOrStdout(), sources[0], draft)
}
