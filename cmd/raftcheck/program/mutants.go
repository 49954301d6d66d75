package program

import (
	"fmt"
	"path/filepath"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/command/mutanthunt"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

func mutantsCmd() *cobra.Command {
	cmd := &cobra.Command{
		Use: "mutants", Short: "Test raftcheck itself with mutants of its built-in store",
		Long: "Each patch in node/mutants makes a mutant: raftnode with one known bug. raftcheck must\n" +
			"find that bug, so this command must return exit code 1:\n\n" +
			"  raftcheck test --image $(raftcheck mutants build NAME)",
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(mutantsList(), mutantsBuild(), mutantsScore(), withContainerReuse(mutantsHunt()))
	return cmd
}

func mutantsList() *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the mutants", Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, all, err := mutanthunt.FindMutants(cmd.Context())
			if err != nil {
				return err
			}
			w := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 0, 2, ' ', 0)
			for _, m := range all {
				fmt.Fprintf(w, "%s\t%s\n", mutanthunt.Name(m), m.Title)
			}
			return w.Flush()
		},
	}
}

func mutantsBuild() *cobra.Command {
	var runtime string
	cmd := &cobra.Command{
		Use: "build NAME", Short: "Build a mutant, and print the name of its image",
		Long: "Build a mutant, and print the name of its image. Without Docker, print the path of\n" +
			"its executable. Either can be passed to --image.",
		Args: wantArgs(1, "raftcheck mutants list", "build requires one mutant"),
		RunE: func(cmd *cobra.Command, args []string) error {
			image, err := mutanthunt.Build(cmd.Context(), args[0], runtime)
			if err == nil {
				fmt.Fprintln(cmd.OutOrStdout(), image)
			}
			return err
		},
	}
	runtimeFlag(cmd, &runtime)
	return cmd
}

// runtimeFlag adds the flag for where mutants run.
func runtimeFlag(cmd *cobra.Command, runtime *string) {
	cmd.Flags().StringVar(runtime, "runtime", "",
		"docker or local (default: docker, or local if no engine responds)")
}

func mutantsScore() *cobra.Command {
	var runtime string
	cmd := &cobra.Command{
		Use:   "score [NAME...] [-- FLAGS]",
		Short: "Run each mutant once, and print which checkers find it",
		Long: "Run each mutant once, and print a Markdown table of the checkers that find it. With\n" +
			"NAME, run only the named mutants. FLAGS are passed to raftcheck test. Exit code 1 if a\n" +
			"mutant was not found.",
		Example: "  raftcheck mutants score B02 B27 -- --time-limit 20s --seed 1",
		RunE: func(cmd *cobra.Command, args []string) error {
			names, flags := args, []string(nil)
			if at := cmd.ArgsLenAtDash(); at >= 0 {
				names, flags = args[:at], args[at:]
			}
			if runtime != "" {
				flags = append(flags, "--runtime", runtime)
			}
			return mutanthunt.Score(cmd.Context(), envOf(cmd), names, runtime,
				func(image string) (run.Request, error) { return mutantRequest(cmd, image, flags) })
		},
	}
	runtimeFlag(cmd, &runtime)
	return cmd
}

// mutantRequest returns the request for a run of a mutant's image. args are flags of
// raftcheck test.
func mutantRequest(cmd *cobra.Command, image string, args []string) (q run.Request, err error) {
	var opts testOptions
	flags := opts.flags()
	if err := flags.Parse(append([]string{"--image", image}, args...)); err != nil {
		return q, exit.Usagef("raftcheck test --help", "%w", err)
	}
	return opts.request(cmd, flags)
}

func mutantsHunt() *cobra.Command {
	var opts mutanthunt.Options
	cmd := &cobra.Command{
		Use:   "hunt [NAME...]",
		Short: "Search for each mutant's bug, and print how long it took to find",
		Long: "Run a mutation test: search each mutant, or only the named mutants, as raftcheck\n" +
			"explore does. Print a Markdown table that shows how many searches found the bug, the\n" +
			"median time to find it, and the checker that found it. Exit code 1 if a bug was\n" +
			"never found.\n\n" +
			"Each row is printed as soon as it is known, and each search is saved in the\n" +
			"--results file. To resume after an interruption, run the same command again. It\n" +
			"repeats searches if the node, the --system file or raftcheck has changed.\n\n" +
			deadlineHelp("--budget"),
		Example: "  raftcheck mutants hunt E10 F04 --budget 5m --searches 3",
		RunE: func(cmd *cobra.Command, args []string) error {
			if opts.Budget <= 0 || opts.Searches < 1 || opts.Jobs < 1 {
				return exit.Usagef("raftcheck mutants hunt --help",
					"--budget %v, --searches %d, --jobs %d: all must be positive",
					opts.Budget, opts.Searches, opts.Jobs)
			}
			return mutanthunt.Run(cmd.Context(), envOf(cmd), args, opts)
		},
	}
	f := cmd.Flags()
	f.DurationVar(&opts.Budget, "budget", 5*time.Minute, "time limit for each search")
	f.IntVar(&opts.Searches, "searches", 3, "number of searches for each mutant")
	f.IntVar(&opts.Jobs, "jobs", campaign.MaxClusters(explore.Nodes), "clusters at once")
	f.Uint64Var(&opts.Seed, "seed", 1, "seed of the first search")
	f.StringVar(&opts.System, "system", config.Default().System,
		"a YAML file that describes the node, in place of its built-in adapter")
	f.StringVar(&opts.Runtime, "runtime", "local", "docker or local")
	f.StringVar(&opts.Results, "results", filepath.Join(config.Default().Store, "hunt.json"),
		"file in which the results of finished searches are saved")
	return cmd
}
