package program

import (
	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/command/doctor"
)

func cleanupCmd() *cobra.Command {
	var all bool
	cmd := &cobra.Command{
		Use: "cleanup", Short: "Remove the leftovers of interrupted runs",
		Long: "Remove the leftovers of runs whose raftcheck process has exited. Cleanup never\n" +
			"touches a run in progress, even if it was started on another machine. It removes\n" +
			"nothing that raftcheck did not create.\n\n" +
			"If such a run left faults in a cluster that was already running, cleanup first heals\n" +
			"them with the commands that the run saved. It waits for a run that is still healing, and\n" +
			"for a fault whose command had an unknown outcome.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			log := textLog(cmd.ErrOrStderr())
			return doctor.Cleanup(cmd.Context(), cmd.OutOrStdout(), all, log)
		},
	}
	cmd.Flags().BoolVar(&all, "all", false,
		"also remove clusters that --keep left running and, if no run is in progress,\n"+
			"images and programs")
	return cmd
}
