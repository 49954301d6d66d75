package program

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/harness/store"
)

// addCompletions registers shell completions for arguments and flags: saved runs, and
// everything that raftcheck list shows.
func addCompletions(root *cobra.Command) {
	for _, c := range root.Commands() {
		if strings.Contains(c.Use, "RUN") {
			c.ValidArgsFunction = completeRun
		}
		for _, kind := range []string{"system", "workload", "faults", "runtime"} {
			if c.Flag(kind) != nil {
				_ = c.RegisterFlagCompletionFunc(kind, completeItem(kind)) // the flag exists
			}
		}
	}
}

// completeRun completes the saved runs, the latest first, and files.
func completeRun(
	cmd *cobra.Command, args []string, prefix string,
) ([]cobra.Completion, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	runs, err := store.List(cmd.Flag("runs-dir").Value.String())
	if err != nil {
		return nil, cobra.ShellCompDirectiveDefault
	}
	var all []cobra.Completion
	for _, r := range slices.Insert(runs, 0, store.Entry{ID: store.Latest}) {
		if strings.HasPrefix(r.ID, prefix) {
			all = append(all, r.ID)
		}
	}
	return all, cobra.ShellCompDirectiveKeepOrder
}

// completeItem completes the names that raftcheck list shows under kind, after the last comma.
func completeItem(kind string) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, prefix string) (
		[]cobra.Completion, cobra.ShellCompDirective,
	) {
		before := prefix[:strings.LastIndex(prefix, ",")+1]
		if kind != "faults" {
			before = ""
		}
		var all []cobra.Completion
		for _, it := range allItems(envOf(cmd).Catalog) {
			if it.Kind == kind && strings.HasPrefix(before+it.Name, prefix) {
				all = append(all, cobra.CompletionWithDesc(before+it.Name, it.Doc))
			}
		}
		return all, cobra.ShellCompDirectiveNoFileComp
	}
}

// completeTopic completes the argument of raftcheck list.
func completeTopic(
	cmd *cobra.Command, args []string, prefix string,
) ([]cobra.Completion, cobra.ShellCompDirective) {
	return slices.DeleteFunc(topicsOf(envOf(cmd).Catalog), func(topic string) bool {
		return len(args) > 0 || !strings.HasPrefix(topic, prefix)
	}), cobra.ShellCompDirectiveNoFileComp
}
