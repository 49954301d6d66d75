package main

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/harness/store"
)

func bundleCmd() *cobra.Command {
	var storeDir, path string
	cmd := &cobra.Command{
		Use:   "bundle RUN|latest",
		Short: "Pack a run into one archive, to share it",
		Long: "Pack a run into one archive: the report, the history, the plan and the logs. Anyone\n" +
			"can open its report.html in a browser, and check, show, replay and shrink accept the\n" +
			"archive itself. The same run always gives the same bytes.\n\n" +
			"The archive does not contain the program of the nodes; the report names it.",
		Example: "  raftcheck bundle latest\n  raftcheck check 20261221T071500Z-register-7.zip",
		Args:    wantArgs(1, "raftcheck bundle latest", "bundle requires one run or \"latest\""),
		RunE: func(cmd *cobra.Command, args []string) error {
			run, err := store.Open(storeDir, args[0])
			if err != nil {
				return exit{exitUsage, err}
			}
			defer run.Close()
			if run.FS() == nil {
				return usage("name the directory of a run", "%s is a single history file", args[0])
			}
			if path == "" {
				path = run.ID() + ".zip"
			}
			if err := writeFile(path, run.Pack); err != nil {
				return err
			}
			info, err := os.Stat(path)
			if err != nil {
				return err
			}
			fmt.Fprintf(cmd.OutOrStdout(), "%s  %.1f MB\n", path, float64(info.Size())/1e6)
			return nil
		},
	}
	cmd.Flags().StringVarP(&path, "out", "o", "", "file to write (default: the run's name, .zip)")
	storeFlag(cmd.Flags(), &storeDir)
	return cmd
}
