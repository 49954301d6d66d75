package program

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/terminal"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/version"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/store"
)

func checkCmd() *cobra.Command {
	var asJSON, explain bool
	var runsDir string
	var how run.CheckOptions
	cmd := &cobra.Command{
		Use:   "check RUN|FILE...|latest",
		Short: "Check a saved history again, without a cluster",
		Long: "Check a saved history again. The verdict is identical to the run's saved verdict\n" +
			"unless raftcheck has changed. In that case, check lists the promises whose result\n" +
			"differs. Nothing is overwritten.\n\n" +
			"Histories of other tools are checked against the model that --model names:\n  " +
			modelNames() + "\n" +
			"Several files, or a directory with a file for each client, are read as one history.\n" +
			"docs/HISTORIES.md says which files can be read, and how.\n\n" +
			exit.Help,
		Example: "  raftcheck check latest\n  raftcheck check history.jsonl --json\n" +
			"  raftcheck check history.edn --model cas-register",
		Args: historyArgs("raftcheck check latest", "check requires one run, file or \"latest\""),
		RunE: func(cmd *cobra.Command, args []string) error {
			if explain {
				how.Explain = cmd.OutOrStdout()
			}
			if explain && asJSON { // stdout has the verdict
				how.Explain = cmd.ErrOrStderr()
			}
			j, err := openAndJudge(cmd, runsDir, args, how)
			if err != nil {
				return err
			}
			defer j.Run.Close()
			return recheck(cmd, j, asJSON)
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the verdict as JSON, on stdout")
	cmd.Flags().BoolVar(&explain, "explain-import", false,
		"first show how the first operations were understood")
	runsDirFlag(cmd.Flags(), &runsDir)
	judgingFlags(cmd, &how)
	mainFlags(cmd, "model json check-limit runs-dir")
	return cmd
}

// recheck prints today's verdict, and notes if it differs from the saved one.
func recheck(cmd *cobra.Command, j *run.CheckedRun, asJSON bool) error {
	terminal.PrintNotes(cmd.ErrOrStderr(), j.Notes)
	var doc bytes.Buffer
	err := j.Verdict.WriteJSON(&doc)
	if err == nil && asJSON {
		_, err = cmd.OutOrStdout().Write(doc.Bytes())
	} else if err == nil {
		err = show(cmd.OutOrStdout(), j.Report(), false, report.Options{})
	}
	if err != nil {
		return err
	}
	if dir := j.Run.FS(); dir != nil {
		old, err := fs.ReadFile(dir, store.VerdictFile)
		if err == nil && !bytes.Equal(old, doc.Bytes()) {
			printDifferences(cmd.ErrOrStderr(), j)
		}
	}
	return ended(run.Result{Verdict: j.Verdict.Validity})
}

// differences compares today's verdict with the saved one. It returns a line for each promise with
// another result; changes of the wording do not count.
func differences(then, today *check.Verdict) (all []string) {
	byName := map[string]check.Result{}
	for _, r := range then.Results {
		byName[r.Checker] = r
	}
	tell := func(name, was, is, why string) {
		s := fmt.Sprintf("%s: %s then, %s today", name, was, is)
		if why != "" {
			s += " (" + why + ")"
		}
		all = append(all, s)
	}
	for _, r := range today.Results {
		old, judged := byName[r.Checker]
		delete(byName, r.Checker)
		switch {
		case !judged && r.Validity == check.NotObservable: // neither result says anything
		case !judged:
			tell(r.Checker, "not checked", report.Word(r.Validity), r.Reason)
		case old.Validity != r.Validity && r.Validity == check.Valid:
			tell(r.Checker, report.Word(old.Validity), report.Word(r.Validity), "then: "+old.Reason)
		case old.Validity != r.Validity:
			tell(r.Checker, report.Word(old.Validity), report.Word(r.Validity), r.Reason)
		}
	}
	for _, r := range then.Results {
		if _, left := byName[r.Checker]; left {
			tell(r.Checker, report.Word(r.Validity), "not checked", "")
		}
	}
	return all
}

// printDifferences compares today's verdict with the saved one, which is not changed.
func printDifferences(w io.Writer, j *run.CheckedRun) {
	path := filepath.Join(j.Run.Dir(), store.VerdictFile)
	var then check.Verdict
	if err := j.Run.ReadJSON(store.VerdictFile, &then); err != nil {
		fmt.Fprintf(w, "note: cannot read the run's saved verdict: %v\n", err)
		return
	}
	if then.Schema > check.Schema {
		fmt.Fprintf(w, "note: the saved verdict is from a newer raftcheck: %s\n", path)
		return
	}
	diff := differences(&then, j.Verdict)
	if len(diff) == 0 {
		fmt.Fprintf(w, "note: each promise has the same verdict as when the run ended; only the "+
			"wording differs;\nthe old verdict is in %s\n", path)
		return
	}
	by := j.History.Header.Raftcheck
	if by == "" {
		by = "an unknown version"
	}
	fmt.Fprintf(w, "note: the run was %s when it ended (raftcheck %s), and is %s today "+
		"(raftcheck %s):\n",
		report.Word(then.Validity), by, report.Word(j.Verdict.Validity), version.String())
	for _, d := range diff {
		fmt.Fprintf(w, "  %s\n", d)
	}
	fmt.Fprintf(w, "  the saved verdict is unchanged: %s\n", path)
}
