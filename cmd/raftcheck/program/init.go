package program

import (
	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/draft"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
)

func initCmd() *cobra.Command {
	const example = "raftcheck init docker-compose.yml > store.yaml"
	return &cobra.Command{
		Use:   "init SOURCE",
		Short: "Print a system's file for a Compose file, a Dockerfile, an image or a binary",
		Long: "Print a short file for --system, with comments that say what is left to fill in.\n" +
			"SOURCE is a Compose file, a Dockerfile, a directory with either, a binary, or the name\n" +
			"of an image. Save the file in the current directory, since its paths begin there.",
		Example: "  " + example + "\n  raftcheck init bin/store > store.yaml",
		Args:    wantArgs(1, example, "init requires a Compose file, a Dockerfile, an image or a binary"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := draft.Write(cmd.Context(), cmd.OutOrStdout(), args[0]); err != nil {
				return exit.Usagef("raftcheck init --help", "%w", err)
			}
			return nil
		},
	}
}
