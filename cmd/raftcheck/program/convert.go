package program

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/importer"
	"github.com/raftcheck/raftcheck/importer/edn"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/output"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/workloads/models"
)

func convertCmd() *cobra.Command {
	var to, runsDir string
	var opts run.CheckOptions
	cmd := &cobra.Command{
		Use:   "convert RUN|FILE|latest OUT",
		Short: "Convert a history to raftcheck's or Jepsen's format",
		Long: "Convert a history to another format. The input format is detected from the content.\n" +
			"The extension of OUT, or --to, selects the output format:\n\n" +
			"  .jsonl, .jsonl.zst  raftcheck's format, plain or compressed\n" +
			"  .edn                Jepsen's EDN, one map per line\n" +
			"  .log                Jepsen's text log of 2014\n\n" +
			"OUT must not exist; \"-\" is stdout. Information that the format does not support is\n" +
			"lost. Jepsen's formats lack the value that a refused cas found, and the observations\n" +
			"of the nodes.",
		Example: "  raftcheck convert latest history.edn\n" +
			"  raftcheck convert etcd_007.log history.jsonl.zst --model cas-register --refused",
		Args: wantArgs(2, "raftcheck convert latest history.edn",
			"convert requires a run or a file, and an output file"),
		RunE: func(cmd *cobra.Command, args []string) error {
			format, err := formatOf(args[1], to)
			if err != nil {
				return err
			}
			if _, err := os.Lstat(args[1]); args[1] != "-" && !errors.Is(err, fs.ErrNotExist) {
				return exit.Usagef("name another file; nothing is overwritten", "%s already exists", args[1])
			}
			if opts.Model != "" {
				if _, err := models.ModelNamed(opts.Model); err != nil {
					return exit.With(exit.Usage, exit.WithHint(err, "raftcheck check --help"))
				}
			}
			saved, err := openHistory(runsDir, args[:1], &opts)
			if err != nil {
				return exit.With(exit.Usage, err)
			}
			defer saved.Close()
			ctx := cmd.Context()
			opts.OnlyProvedOrder = true
			reading, err := untilInterrupted(ctx, func() (*importer.Reading, error) {
				return run.ReadHistory(saved.HistoryPath(), opts)
			})
			if ctx.Err() != nil {
				return err
			}
			if err != nil {
				return exit.With(exit.Usage, err)
			}
			terminal.PrintNotes(cmd.ErrOrStderr(), reading.Notes)
			for _, q := range reading.Questions {
				if !q.Valid {
					// The wrong interpretation could cause a false INVALID verdict, and the new file can
					// record only one interpretation. The user must therefore choose.
					return exit.Usagef(q.Hint, "%s", q.Text)
				}
				terminal.PrintNotes(cmd.ErrOrStderr(), []string{q.Text})
			}
			for _, d := range reading.Doubts {
				if d.Dropped {
					return exit.Usagef(d.Hint, "%s", d.Text)
				}
				terminal.PrintNotes(cmd.ErrOrStderr(), []string{d.String()})
			}
			h := reading.History
			h.Header.Model = cmp.Or(opts.Model, h.Header.Model)
			return convert(ctx, cmd.OutOrStdout(), h, args[1], format)
		},
	}
	cmd.Flags().StringVar(&to, "to", "", "the format of OUT: jsonl, jsonl.zst, edn or log")
	runsDirFlag(cmd.Flags(), &runsDir)
	readingFlags(cmd, &opts)
	hideFlags(cmd.Flags(), "consistency") // nothing is checked
	return cmd
}

// formatOf returns the format of a file: the requested format, or else the format that its
// extension implies.
func formatOf(path, asked string) (string, error) {
	if path == "-" && (asked == "" || asked == "jsonl.zst") {
		return "", exit.Usagef("--to jsonl, edn or log", "writing to stdout requires a format")
	}
	formats := []string{"jsonl.zst", "jsonl", "edn", "log"}
	for _, f := range formats {
		if asked == f || asked == "" && strings.HasSuffix(path, "."+f) {
			return f, nil
		}
	}
	if asked != "" {
		return "", exit.Usagef("raftcheck convert --help", "unknown format %q: want one of %s", asked,
			strings.Join(formats, ", "))
	}
	return "", exit.Usagef(
		"give it the extension ."+strings.Join(formats, ", .")+", or name a format with --to",
		"cannot infer a format from the name %q", filepath.Base(path))
}

// convert writes h to the file path. The file only gets this name once it is complete.
func convert(
	ctx context.Context, stdout io.Writer, h *history.History, path, format string,
) error {
	if path == "-" {
		return writeAs(stdout, h, format)
	}
	dir, err := os.MkdirTemp(filepath.Dir(path), ".part-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }() // empty, or holds a partial file
	part := filepath.Join(dir, "history."+format)
	if format == "jsonl.zst" { // the recorder compresses it
		var rec *history.Recorder
		if rec, err = history.Create(part, h.Header); err == nil {
			err = output.Record(rec, h)
		}
	} else {
		err = output.Write(part, func(w io.Writer) error { return writeAs(w, h, format) })
	}
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return err
	}
	return os.Rename(part, path)
}

// writeAs writes h as plain text.
func writeAs(w io.Writer, h *history.History, format string) error {
	if format == "jsonl" {
		return output.WriteHistory(w, h)
	}
	if _, err := io.WriteString(w, run.NoticeComment(h.Header.Planted)); err != nil {
		return err
	}
	if format == "edn" {
		return edn.Write(w, h)
	}
	return edn.WriteText(w, h)
}
