package program

import (
	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/doctor"
)

func cleanupCmd() *cobra.Command {
	var all bool
	cmd := &cobra.Command{
		Use: "cleanup", Short: "Remove what interrupted runs left behind",
		Long: "Remove what runs left behind if their raftcheck process is gone. Running runs are\n" +
			"never touched, even if their raftcheck is on another machine, nor is anything that\n" +
			"raftcheck did not create.",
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
