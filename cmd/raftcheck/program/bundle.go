package program

import (
	"archive/zip"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/output"
)

func bundleCmd() *cobra.Command {
	var runsDir, path string
	cmd := &cobra.Command{
		Use:   "bundle RUN|latest",
		Short: "Pack a run into one archive, to share it",
		Long: "Pack a run into one archive: the report, the history, the plan and the logs. Anyone\n" +
			"can open its report.html in a browser, and check, show, replay and shrink accept the\n" +
			"archive itself. The same run always produces an identical archive.\n\n" +
			"The archive does not contain the store's executable or image; the report names the\n" +
			"build.",
		Example: "  raftcheck bundle latest\n  raftcheck check 20261221T071500Z-register-7.zip",
		Args:    wantArgs(1, "raftcheck bundle latest", "bundle requires one run or \"latest\""),
		RunE: func(cmd *cobra.Command, args []string) error {
			run, err := store.Open(runsDir, args[0])
			if err != nil {
				return exit.With(exit.Usage, err)
			}
			defer run.Close()
			if run.FS() == nil {
				return exit.Usagef("name the directory of a run", "%s is a single history file", args[0])
			}
			if path == "" {
				path = run.ID() + ".zip"
			}
			if info, err := os.Lstat(path); err == nil && info.Size() > 0 && !isBundle(path) {
				return exit.Usagef("name another file with --out; nothing is overwritten",
					"%s already exists, and was not written by raftcheck bundle", path)
			}
			if err := output.Write(path, run.Pack); err != nil {
				return err
			}
			info, err := os.Stat(path)
			if err != nil {
				return err
			}
			notice, _ := fs.ReadFile(run.FS(), store.PlantedFile) // an ordinary run has none
			campaign.PrintNotice(cmd.ErrOrStderr(), strings.TrimSpace(string(notice)))
			fmt.Fprintf(cmd.OutOrStdout(), "%s  %.1f MB\n", path, float64(info.Size())/1e6)
			return nil
		},
	}
	cmd.Flags().StringVarP(&path, "out", "o", "", "file to write (default: the run's name with .zip)")
	runsDirFlag(cmd.Flags(), &runsDir)
	return cmd
}

// isBundle reports whether file is an archive that raftcheck bundle wrote. Such an archive contains
// a history, and its entries have no modification times, unlike those that other zip tools write.
func isBundle(file string) bool {
	z, err := zip.OpenReader(file)
	if err != nil {
		return false
	}
	defer z.Close()
	dated := func(f *zip.File) bool { return f.Modified.Year() >= 1980 }
	return !slices.ContainsFunc(z.File, dated) && slices.ContainsFunc(z.File, func(f *zip.File) bool {
		return strings.HasPrefix(path.Base(f.Name), store.HistoryFile)
	})
}
