package program

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/importer"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/linearizability/txn"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/workloads/models"
)

// readingFlags adds the flags of all commands that read histories.
func readingFlags(cmd *cobra.Command, opts *run.CheckOptions) {
	opts.Timeout = config.Default().CheckLimit
	var levels []string
	for _, c := range txn.Consistencies() {
		levels = append(levels, string(c))
	}
	cmd.Flags().StringVar(&opts.Model, "model", opts.Model,
		"the model to check the history against; see raftcheck list models")
	cmd.Flags().StringVar(&opts.Consistency, "consistency", "",
		"isolation level of transactions: "+strings.Join(levels, ", "))
	cmd.Flags().StringVar(&opts.Keyed, "keyed", "auto",
		"whether values in an imported history are [key value] pairs: auto, yes or no")
	cmd.Flags().Var((*mapFlag)(&opts.FieldMap), "map",
		"what the fields of the history mean, as jq expressions or a file of such expressions:\n"+
			`'f=.op key=.k value=.val ok=.status=="done"'`)
	cmd.Flags().StringVar(&opts.InitialValues, "initial", "",
		"initial value of all objects, in JSON; a JSON object gives a value for each key")
	cmd.Flags().BoolVar(&opts.FailedCASIsMismatch, "refused", opts.FailedCASIsMismatch,
		"in a Jepsen history, treat a failed cas without an error as a value mismatch")
}

// checkingFlags adds the flags of the commands that read histories and check them.
func checkingFlags(cmd *cobra.Command, opts *run.CheckOptions) {
	readingFlags(cmd, opts)
	cmd.Flags().StringVar((*string)(&opts.Reads), "reads", "",
		"what the store promises about reads: linearizable, sequential or eventual")
	cmd.Flags().DurationVar(&opts.Timeout, "check-limit", opts.Timeout,
		"time limit for checking the history")
}

// mapFlag is a mapping of fields, or the path of a file that contains the mapping.
type mapFlag string

func (m *mapFlag) String() string { return string(*m) }
func (m *mapFlag) Type() string   { return "map" }

func (m *mapFlag) Set(text string) error {
	if strings.Contains(text, "=") {
		*m = mapFlag(text)
		return nil
	}
	file, err := yamldoc.ReadText(text)
	*m = mapFlag(file)
	return err
}

// openHistory opens a saved run, or a history of another tool: a file, a directory, or several
// files. It stores the selected files in the options.
func openHistory(runsDir string, refs []string, opts *run.CheckOptions) (*store.Run, error) {
	ref := refs[0]
	if len(refs) > 1 {
		for _, path := range refs {
			if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
				return nil, exit.WithHint(fmt.Errorf("%s is not a file; if there are several arguments, all "+
					"must be files of the same history", path), "name one run or directory at a time")
			}
		}
		opts.Files = refs
	} else if info, err := os.Stat(ref); err == nil && info.IsDir() {
		if err := findHistory(ref, opts); err != nil {
			return nil, err
		}
	}
	if opts.Files != nil {
		ref = opts.Files[0]
	}
	return store.Open(runsDir, cmp.Or(opts.ChosenFile, ref))
}

// findHistory finds the history files in dir and stores them in the options, unless the directory
// is a run or a runs directory.
func findHistory(dir string, opts *run.CheckOptions) (err error) {
	opts.ChosenFile, err = importer.Find(dir)
	if runs, _ := store.List(dir); err == nil || len(runs) > 0 {
		return nil
	}
	opts.Files, err = importer.FindFiles(dir)
	if len(opts.Files) == 1 {
		opts.ChosenFile, opts.Files = opts.Files[0], nil
	}
	return err
}

// historyArgs requires a run, or the files of a history.
func historyArgs(example, message string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		if len(args) == 0 {
			return exit.Usagef(example, "%s", message)
		}
		return nil
	}
}

// openAndCheck opens a saved run or a single history file, and checks it. The caller closes the
// run.
func openAndCheck(
	cmd *cobra.Command, runsDir string, refs []string, opts run.CheckOptions,
) (*run.CheckedRun, error) {
	saved, err := openHistory(runsDir, refs, &opts)
	if err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	printLaterRuns(cmd.ErrOrStderr(), runsDir, refs[0], saved)
	ctx := cmd.Context()
	opts.Catalog = envOf(cmd).Catalog
	checked, err := untilInterrupted(ctx, func() (*run.CheckedRun, error) {
		if opts.Explain != nil {
			if err := run.Explain(saved.HistoryPath(), opts); err != nil {
				return nil, err
			}
		}
		return run.Check(ctx, saved, opts)
	})
	if err != nil {
		_ = saved.Close() // it was only read
	}
	if err != nil && ctx.Err() == nil {
		err = exit.With(exit.Usage, err)
	}
	return checked, err
}

// untilInterrupted returns the results of work, or an error as soon as ctx is done. It does not
// wait for work to stop, because the check of a long history may not notice ctx for some time.
func untilInterrupted[T any](ctx context.Context, work func() (T, error)) (result T, err error) {
	type results struct {
		result T
		err    error
	}
	done := make(chan results, 1)
	go func() {
		result, err := work()
		done <- results{result, err}
	}()
	select {
	case r := <-done:
		if ctx.Err() == nil {
			return r.result, r.err
		}
	case <-ctx.Done():
	}
	return result, ctx.Err()
}

// printLaterRuns notes which runs started after the latest checked one and have no verdict.
func printLaterRuns(w io.Writer, runsDir, ref string, latest *store.Run) {
	if ref != store.Latest {
		return
	}
	runs, err := store.List(runsDir)
	if err != nil {
		return // the notes are optional
	}
	for _, e := range runs {
		dir := filepath.Join(runsDir, e.ID)
		if _, err := os.Stat(filepath.Join(dir, store.PlantedFile)); err == nil {
			continue // a control never becomes the latest run
		}
		_, err := os.Stat(filepath.Join(dir, store.VerdictFile))
		switch {
		case e.ID == latest.ID():
			return
		case err == nil: // it has a verdict, but another run ended later
		case store.Running(dir):
			fmt.Fprintf(w, "note: run %s is in progress; using the latest finished run\n", e.ID)
		default:
			fmt.Fprintf(w, "note: run %s was killed before it was checked; using the previous run. "+
				"raftcheck check %s\nchecks its partial history\n", e.ID, shell.Quote(dir))
		}
	}
}

// modelNames lists all models, for the help text.
func modelNames() string {
	const namesPerLine = 7
	var names, lines []string
	for _, m := range models.Models() {
		names = append(names, m.Name)
	}
	for some := range slices.Chunk(names, namesPerLine) {
		lines = append(lines, strings.Join(some, ", "))
	}
	return strings.Join(lines, ",\n  ")
}
