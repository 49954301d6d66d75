package program

import (
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
)

func showCmd() *cobra.Command {
	var asJSON, all bool
	format, runsDir, knownFile := "text", "", ""
	var opts run.CheckOptions
	cmd := &cobra.Command{
		Use: "show RUN|FILE...|latest", Short: "Show the report of a run in the terminal",
		Long: "Check a run again and show its report: the findings with their evidence, the logs\n" +
			"around the first finding, and the promises. The format markdown is a short bug\n" +
			"report for an issue tracker.",
		Example: "  raftcheck show latest\n  raftcheck show latest --format markdown\n" +
			"  raftcheck show history.edn --format html > report.html",
		Args: historyArgs("raftcheck show latest", "show requires one run, file or \"latest\""),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if asJSON {
				format = "json"
			}
			write, known := map[string]func(*runreport.Report, io.Writer) error{
				"json": (*runreport.Report).WriteJSON, "html": (*runreport.Report).WriteHTML,
				"junit": (*runreport.Report).WriteJUnit, "markdown": (*runreport.Report).WriteMarkdown,
				"text": func(r *runreport.Report, w io.Writer) error {
					return show(w, r, false, runreport.Options{Timeline: true, All: all})
				},
			}[format]
			if !known {
				return exit.Usagef("--format html", "--format %s: want text, markdown, html, json or junit",
					format)
			}
			if opts.Known, err = readKnown(knownFile); err != nil {
				return err
			}
			checked, err := openAndCheck(cmd, runsDir, args, opts)
			if err != nil {
				return err
			}
			defer checked.Run.Close()
			terminal.PrintNotes(cmd.ErrOrStderr(), checked.Notes)
			return write(checked.Report(), cmd.OutOrStdout())
		},
	}
	checkingFlags(cmd, &opts)
	cmd.Flags().BoolVar(&all, "all", false, "show all findings instead of the first few")
	cmd.Flags().StringVar(&format, "format", format, "text, markdown, html, json or junit, on stdout")
	cmd.Flags().BoolVar(&asJSON, "json", false, "the same as --format json")
	cmd.Flags().StringVar(&knownFile, "known", "", knownUsage)
	runsDirFlag(cmd.Flags(), &runsDir)
	mainFlags(cmd, "all format json check-limit runs-dir")
	return cmd
}

// show writes a report to w.
func show(w io.Writer, rep *runreport.Report, asJSON bool, opts runreport.Options) error {
	if asJSON {
		return rep.WriteJSON(w)
	}
	opts.Color = terminal.Is(w) && os.Getenv("NO_COLOR") == ""
	opts.Width = terminal.Width(w)
	return rep.WriteText(w, opts)
}
