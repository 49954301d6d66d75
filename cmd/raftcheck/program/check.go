package program

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/campaign/knownissue"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/internal/version"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
)

func checkCmd() *cobra.Command {
	var asJSON, explain bool
	var runsDir, knownFile string
	var opts run.CheckOptions
	cmd := &cobra.Command{
		Use:   "check RUN|FILE...|latest",
		Short: "Check a saved history again, without a cluster",
		Long: "Check a saved history again. The verdict is identical to the run's saved verdict\n" +
			"unless raftcheck has changed. In that case, check lists the promises whose result\n" +
			"differs. Nothing is overwritten.\n\n" +
			"Histories of other tools are checked against the model that --model names:\n  " +
			modelNames() + "\n" +
			"Several files, or a directory with a file for each client, are read as one history.\n" +
			"docs/reference/HISTORIES.md says which files can be read, and how.\n\n" +
			exit.Help,
		Example: "  raftcheck check latest\n  raftcheck check history.jsonl --json\n" +
			"  raftcheck check history.edn --model cas-register",
		Args: historyArgs("raftcheck check latest", "check requires one run, file or \"latest\""),
		RunE: func(cmd *cobra.Command, args []string) error {
			if explain {
				opts.Explain = cmd.OutOrStdout()
			}
			if explain && asJSON { // stdout has the verdict
				opts.Explain = cmd.ErrOrStderr()
			}
			issues, err := readKnown(knownFile)
			if err != nil {
				return err
			}
			opts.Known = issues
			checked, err := openAndCheck(cmd, runsDir, args, opts)
			if err != nil {
				return err
			}
			defer checked.Run.Close()
			return printRecheck(cmd, checked, issues, asJSON)
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the verdict as JSON, on stdout")
	cmd.Flags().BoolVar(&explain, "explain-import", false,
		"first show how the first operations were understood")
	runsDirFlag(cmd.Flags(), &runsDir)
	cmd.Flags().StringVar(&knownFile, "known", "", knownUsage)
	checkingFlags(cmd, &opts)
	mainFlags(cmd, "model known json check-limit runs-dir")
	return cmd
}

// printRecheck prints the new verdict, and a note if it differs from the verdict saved with the
// run.
func printRecheck(
	cmd *cobra.Command, checked *run.CheckedRun, issues knownissue.Issues, asJSON bool,
) error {
	res := run.Result{Checked: checked.Evidence}
	if !asJSON || len(issues) > 0 { // the report of a long history takes time
		res.Report = checked.Report()
	}
	terminal.PrintNotes(cmd.ErrOrStderr(), checked.Notes)
	var doc bytes.Buffer
	err := checked.Verdict.WriteJSON(&doc)
	if err == nil && asJSON {
		_, err = cmd.OutOrStdout().Write(doc.Bytes())
	} else if err == nil {
		err = show(cmd.OutOrStdout(), res.Report, false, runreport.Options{})
	}
	if err != nil {
		return err
	}
	printDifferences(cmd.ErrOrStderr(), checked, doc.Bytes())
	return exitErrorWithKnown(cmd, res, issues)
}

// differences compares the new verdict with the saved one. It returns a line for each promise with
// another result; changes of the wording do not count.
func differences(saved, current *check.Verdict) (all []string) {
	byName := map[string]check.Result{}
	for _, r := range saved.Results {
		byName[r.Checker] = r
	}
	add := func(name, was, is, why string) {
		s := fmt.Sprintf("%s: %s then, %s today", name, was, is)
		if why != "" {
			s += " (" + why + ")"
		}
		all = append(all, s)
	}
	for _, r := range current.Results {
		old, wasChecked := byName[r.Checker]
		delete(byName, r.Checker)
		switch {
		case !wasChecked && r.Validity == check.NotObservable: // neither result says anything
		case !wasChecked:
			add(r.Checker, "not checked", render.VerdictLabel(r.Validity), r.Reason)
		case old.Validity != r.Validity && r.Validity == check.Valid:
			add(r.Checker, render.VerdictLabel(old.Validity), render.VerdictLabel(r.Validity),
				"then: "+old.Reason)
		case old.Validity != r.Validity:
			add(r.Checker, render.VerdictLabel(old.Validity), render.VerdictLabel(r.Validity), r.Reason)
		}
	}
	for _, r := range saved.Results {
		if _, unmatched := byName[r.Checker]; unmatched {
			add(r.Checker, render.VerdictLabel(r.Validity), "not checked", "")
		}
	}
	return all
}

// printDifferences compares the new verdict with the saved one, if any, which is not changed.
// asJSON is the new verdict.
func printDifferences(w io.Writer, checked *run.CheckedRun, asJSON []byte) {
	path := filepath.Join(checked.Run.Dir(), store.VerdictFile)
	var saved check.Verdict
	var savedJSON bytes.Buffer
	err := cmp.Or(checked.Run.ReadJSON(store.VerdictFile, &saved), saved.WriteJSON(&savedJSON))
	if errors.Is(err, fs.ErrNotExist) || bytes.Equal(savedJSON.Bytes(), asJSON) {
		return
	}
	if err != nil {
		fmt.Fprintf(w, "note: cannot read the run's saved verdict: %v\n", err)
		return
	}
	diff := differences(&saved, checked.Verdict)
	if len(diff) == 0 {
		fmt.Fprintf(w, "note: each promise has the same verdict as when the run ended; only the "+
			"wording differs;\nthe old verdict is in %s\n", path)
		return
	}
	savedVersion := checked.History.Header.Raftcheck
	if savedVersion == "" {
		savedVersion = "an unknown version"
	}
	fmt.Fprintf(w, "note: the run was %s when it ended (raftcheck %s), and is %s today "+
		"(raftcheck %s):\n",
		render.VerdictLabel(saved.Validity), savedVersion, render.VerdictLabel(checked.Verdict.Validity),
		version.String())
	for _, d := range diff {
		fmt.Fprintf(w, "  %s\n", d)
	}
	fmt.Fprintf(w, "  the saved verdict is unchanged: %s\n", path)
}
