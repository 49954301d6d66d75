package main

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/settings"
)

func mutantsCmd() *cobra.Command {
	cmd := &cobra.Command{
		Use: "mutants", Short: "Test raftcheck with mutants of its built-in store",
		Long: "Each patch in dev/mutants makes a mutant: raftnode with one known bug. raftcheck must\n" +
			"find that bug, so this command must return exit code 1:\n\n" +
			"  raftcheck test --image $(go run ./dev mutants build NAME)",
	}
	cmd.AddCommand(mutantsList(), mutantsBuild(), mutantsScore(), mutantsHunt())
	return cmd
}

func mutantsList() *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the mutants", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, all, err := findMutants()
			if err != nil {
				return err
			}
			w := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 0, 2, ' ', 0)
			for _, m := range all {
				fmt.Fprintf(w, "%s\t%s\n", nameOf(m), m.Title)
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
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			image, err := buildMutant(cmd.Context(), args[0], runtime)
			if err == nil {
				fmt.Fprintln(cmd.OutOrStdout(), image)
			}
			return err
		},
	}
	cmd.Flags().StringVar(&runtime, "runtime", "",
		"docker or local (default: docker, or local if no engine responds)")
	return cmd
}

func mutantsScore() *cobra.Command {
	cfg := config.Default()
	cfg.Faults = []string{run.DefaultFaults}
	cmd := &cobra.Command{
		Use:   "score [NAME...]",
		Short: "Run each mutant once, and print which checkers find it",
		Long: "Run each mutant once, and print a Markdown table of the checkers that find it. With\n" +
			"NAME, run only the named mutants. Exit code 1 if a mutant was not found.",
		Example: "  go run ./dev mutants score B02 B27 --time-limit 20s --seed 1",
		RunE: func(cmd *cobra.Command, names []string) error {
			settings.Derive(&cfg, cmd.Flags())
			if !cmd.Flags().Changed("seed") {
				cfg.Seed, cfg.SeedDrawn = uint64(rand.Uint32()), true
			}
			if err := cfg.Validate(); err != nil {
				return exit.With(exit.Usage, err)
			}
			return scoreMutants(cmd.Context(), envOf(cmd), names, cfg)
		},
	}
	settings.Flags(&cfg).VisitAll(func(f *pflag.Flag) {
		if f.Name != "image" && f.Name != "binary" && f.Name != "dockerfile" {
			cmd.Flags().AddFlag(f)
		}
	})
	return cmd
}

func mutantsHunt() *cobra.Command {
	var opts huntOptions
	cmd := &cobra.Command{
		Use:   "hunt [NAME...]",
		Short: "Search for each mutant's bug, and print how long it took to find",
		Long: "Run a mutation test: search each mutant, or only the named mutants, as raftcheck\n" +
			"explore does. Print a Markdown table that shows how many searches found the bug, the\n" +
			"median time to find it, and the checker that found it. Exit code 1 if a bug was\n" +
			"never found.\n\n" +
			"Each row is printed as soon as it is known, and each search is saved in the\n" +
			"--results file. To resume after an interruption, run the same command again. It\n" +
			"repeats searches if the node, the --system file or raftcheck has changed.",
		Example: "  go run ./dev mutants hunt E10 F04 --budget 5m --searches 3",
		RunE: func(cmd *cobra.Command, args []string) error {
			if opts.Budget <= 0 || opts.Searches < 1 || opts.Jobs < 1 {
				return exit.Usagef("go run ./dev mutants hunt --help",
					"--budget %v, --searches %d, --jobs %d: all must be positive",
					opts.Budget, opts.Searches, opts.Jobs)
			}
			return huntMutants(cmd.Context(), envOf(cmd), args, opts)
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
