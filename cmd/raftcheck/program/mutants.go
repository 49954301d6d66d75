package program

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/provision"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/scratch"
	"github.com/raftcheck/raftcheck/harness/sut/raftkv"
	"github.com/raftcheck/raftcheck/node/mutants"
)

// findMutants returns the planted bugs with these names or IDs, or all of them without names, and
// the checkout that has them.
func findMutants(
	ctx context.Context, names ...string,
) (checkout string, chosen []*mutants.Mutant, err error) {
	var all []*mutants.Mutant
	if checkout, err = provision.Sources(ctx); err == nil {
		all, err = mutants.Load(filepath.Join(checkout, "node", "mutants"))
	}
	if err != nil || len(names) == 0 {
		return checkout, all, err
	}
	for _, name := range names {
		i := slices.IndexFunc(all, func(m *mutants.Mutant) bool {
			return mutantName(m) == name || strings.EqualFold(m.ID, name)
		})
		if i < 0 {
			return "", nil, exit.Usagef("raftcheck mutants list", "unknown mutant %q", name)
		}
		chosen = append(chosen, all[i])
	}
	return checkout, chosen, nil
}

// mutantName returns the name of a planted bug: that of its file, without the extension.
func mutantName(m *mutants.Mutant) string {
	return strings.TrimSuffix(filepath.Base(m.Path), ".patch")
}

func mutantsCmd() *cobra.Command {
	cmd := &cobra.Command{
		Use: "mutants", Short: "Plant known bugs in the node",
		Long: "Each patch in node/mutants plants one known bug in raftnode. raftcheck must find it:\n\n" +
			"  raftcheck test --image $(raftcheck mutants build NAME)\n\nmust return exit code 1.",
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(mutantsList(), mutantsBuild(), mutantsScore(), mutantsHunt())
	return cmd
}

func mutantsList() *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the planted bugs", Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, all, err := findMutants(cmd.Context())
			if err != nil {
				return err
			}
			w := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 0, 2, ' ', 0)
			for _, m := range all {
				fmt.Fprintf(w, "%s\t%s\n", mutantName(m), m.Title)
			}
			return w.Flush()
		},
	}
}

func mutantsBuild() *cobra.Command {
	var where string
	cmd := &cobra.Command{
		Use: "build NAME", Short: "Build a node with a bug planted, and print its image's name",
		Long: "Build a node with a bug planted, and print the name of its image; without Docker, the " +
			"path of\nits program. Either can be passed to --image.",
		Args: wantArgs(1, "raftcheck mutants list", "build requires one mutant"),
		RunE: func(cmd *cobra.Command, args []string) error {
			image, err := buildMutant(cmd, args[0], where)
			if err == nil {
				fmt.Fprintln(cmd.OutOrStdout(), image)
			}
			return err
		},
	}
	runtimeFlag(cmd, &where)
	return cmd
}

// runtimeFlag adds the flag for where mutants run.
func runtimeFlag(cmd *cobra.Command, where *string) {
	cmd.Flags().StringVar(where, "runtime", "",
		"docker or local (default: docker, or local where no engine answers)")
}

func buildMutant(cmd *cobra.Command, name, where string) (string, error) {
	if where != "" && where != "docker" && where != "local" {
		return "", exit.Usagef("--runtime docker, or local", "a node cannot be built for runtime %q", where)
	}
	checkout, named, err := findMutants(cmd.Context(), name)
	if err != nil {
		return "", err
	}
	dir, remove, err := scratch.Dir("mutant")
	if err != nil {
		return "", err
	}
	defer remove()
	overlay, err := named[0].Overlay(checkout, dir)
	if err != nil {
		return "", err
	}
	if where == "" {
		where, _ = provision.ChooseRuntime(cmd.Context(), slog.New(slog.DiscardHandler))
	}
	return provision.Compile(cmd.Context(), where, raftkv.System{}.MainPackage(), overlay)
}

func mutantsScore() *cobra.Command {
	var where string
	cmd := &cobra.Command{
		Use:   "score [NAME...] [-- FLAGS]",
		Short: "Run each mutant once, and print which checkers find it",
		Long: "Run each mutant once, or only the named ones, and print a table (Markdown) of the\n" +
			"checkers that find it. FLAGS are those of raftcheck test. Exit code 1 if a mutant\n" +
			"was not found.",
		Example: "  raftcheck mutants score B02 B27 -- --time-limit 20s --seed 1",
		RunE: func(cmd *cobra.Command, args []string) error {
			names, flags := args, []string(nil)
			if at := cmd.ArgsLenAtDash(); at >= 0 {
				names, flags = args[:at], args[at:]
			}
			if where != "" {
				flags = append(flags, "--runtime", where)
			}
			return scoreMutants(cmd, names, where, flags)
		},
	}
	runtimeFlag(cmd, &where)
	return cmd
}

func scoreMutants(cmd *cobra.Command, names []string, where string, flags []string) error {
	_, all, err := findMutants(cmd.Context(), names...)
	if err != nil {
		return err
	}
	fmt.Fprint(cmd.OutOrStdout(), "| mutant | the mistake | found by |\n|---|---|---|\n")
	left, missed := all, 0
	err = new(campaign.Campaign).Run(cmd.Context(), func() (*campaign.Job, error) {
		if len(left) == 0 {
			return nil, nil
		}
		m := left[0]
		left = left[1:]
		q, err := mutantRequest(cmd, m, where, flags)
		return &campaign.Job{Request: q, Ended: func(res run.Result) {
			if !printScore(cmd, m, res) {
				missed++
			}
		}}, err
	})
	switch {
	case cmd.Context().Err() != nil:
		return exit.With(exit.Interrupted, nil)
	case err != nil:
		return err
	case missed > 0:
		return exit.With(exit.Invalid, fmt.Errorf("%d of %d mutants were not found", missed, len(all)))
	}
	return nil
}

// mutantRequest returns the run of a mutant, with the flags of raftcheck test.
func mutantRequest(
	cmd *cobra.Command, m *mutants.Mutant, where string, args []string,
) (q run.Request, err error) {
	image, err := buildMutant(cmd, mutantName(m), where)
	if err != nil {
		return q, err
	}
	var opts testOptions
	flags := opts.flags()
	if err := flags.Parse(append([]string{"--image", image}, args...)); err != nil {
		return q, exit.Usagef("raftcheck test --help", "%w", err)
	}
	return opts.request(cmd, flags)
}

// printScore prints which checkers found a mutant, and reports whether any did.
func printScore(cmd *cobra.Command, m *mutants.Mutant, res run.Result) (found bool) {
	var by []string
	if res.Report != nil {
		for _, row := range res.Report.Properties {
			if row.Validity == check.Invalid {
				by = append(by, row.Checker)
			}
		}
	}
	how := cmp.Or(strings.Join(by, ", "), "–")
	if res.Outcome() == report.RunFailed {
		// A node that does not start proves nothing, and should not stop the others.
		fmt.Fprintf(cmd.ErrOrStderr(), "mutant %s: %v\n", mutantName(m), res.Failure)
		how = "– (the run did not start)"
	}
	fmt.Fprintf(cmd.OutOrStdout(), "| %s | %s | %s |\n", m.ID, m.Title, how)
	return len(by) > 0 && res.Outcome() != report.RunFailed
}
