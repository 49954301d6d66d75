package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/store"
)

// shrinkFlags are the flags of `raftcheck shrink`.
type shrinkFlags struct {
	out, plan string
	faults    bool
	budget    time.Duration
	jobs      int
	store     string
	fake      string
}

func shrinkCmd() *cobra.Command {
	var flags shrinkFlags
	var how run.How
	cmd := &cobra.Command{
		Use:   "shrink RUN|FILE|latest",
		Short: "Reduce a failure to a few operations and faults",
		Long: "Reduce the history of a run that broke a promise to the few operations that prove\n" +
			"it, and write them to a file. raftcheck check finds the same violation in that file.\n\n" +
			"With --faults, also reduce the plan: run it again and again with fewer and shorter\n" +
			"faults, as long as the same promise is broken in the same way in one of two runs.\n" +
			"When --budget is spent, the remaining plan is written to a file for raftcheck test\n" +
			"--plan, with its failure rate.",
		Example: "  raftcheck shrink latest\n  raftcheck shrink latest --faults --budget 15m",
		Args:    wantArgs(1, "raftcheck shrink latest", "shrink requires one run, file or \"latest\""),
		RunE: func(cmd *cobra.Command, args []string) error {
			if flags.budget <= 0 || flags.jobs < 0 {
				return usage("--budget 10m",
					"--budget %v, --jobs %d: want a positive budget and 0 or more jobs",
					flags.budget, flags.jobs)
			}
			j, err := judged(cmd, flags.store, args[0], how)
			if err != nil {
				return err
			}
			defer j.Run.Close()
			return shrink(cmd, j, flags)
		},
	}
	readingFlags(cmd, &how)
	f := cmd.Flags()
	f.StringVar(&flags.out, "out", "", "file for the operations (default: core.jsonl in the run)")
	f.BoolVar(&flags.faults, "faults", false, "also shrink the plan, which takes many runs")
	f.StringVar(&flags.plan, "out-plan", "", "file for the plan (default: core-plan.yaml in the run)")
	f.DurationVar(&flags.budget, "budget", 10*time.Minute, "time limit for shrinking the plan")
	f.IntVar(&flags.jobs, "jobs", 0, "clusters at once (default: as many as the CPUs allow)")
	storeFlag(f, &flags.store)
	fakeFlag(f, &flags.fake)
	return cmd
}

// derivedPath returns the path of a file that is derived from a run: in the run directory, if there
// is one that is kept.
func derivedPath(saved *store.Run, given, name string) string {
	switch {
	case given != "":
		return given
	case saved.FS() == nil || saved.Packed():
		return name
	}
	return saved.Path(name)
}

// shrink is `raftcheck shrink` for a run that has been checked.
func shrink(cmd *cobra.Command, j *run.Judged, flags shrinkFlags) error {
	out := cmd.OutOrStdout()
	printNotes(cmd.ErrOrStderr(), j.Notes)
	if j.Verdict.Validity != check.Invalid {
		return usage("name a run that is INVALID", "run %s is %s: it broke no promise that could be "+
			"reduced", j.Run.ID(), report.Word(j.Verdict.Validity))
	}
	core, row, err := coreOf(cmd.Context(), j)
	if err != nil && !flags.faults {
		return exit{exitUnknown, err}
	}
	if err != nil {
		fmt.Fprintf(out, "could not shrink the history: %v\n", err)
		row = firstBroken(j.Verdict.Results)
	} else {
		path := derivedPath(j.Run, flags.out, "core.jsonl")
		err := writeFile(path, func(w io.Writer) error { return writeAs(w, core, "jsonl") })
		if err != nil {
			return err
		}
		text := strings.ReplaceAll(row.Findings[0].Text, ". ", ".\n  ") // a line for each sentence
		fmt.Fprintf(out, "%s: %s\n\n", row.Checker, text)
		fmt.Fprintf(out, "%d of %d lines of the history prove it: raftcheck check %s\n",
			core.Ops.Len(), j.History.Ops.Len(), path)
	}
	if !flags.faults {
		return nil
	}
	return shrinkPlan(cmd, j, row.Checker, flags)
}

// firstBroken returns the first broken promise, if possible one with findings.
func firstBroken(rows []check.Result) check.Result {
	broken := slices.DeleteFunc(slices.Clone(rows), func(row check.Result) bool {
		return row.Validity != check.Invalid
	})
	shown := slices.IndexFunc(broken, func(row check.Result) bool { return len(row.Findings) > 0 })
	return broken[max(shown, 0)]
}

// coreOf reduces the history to the operations that prove the first finding. Findings that need
// more than operations of clients are skipped.
func coreOf(ctx context.Context, j *run.Judged) (*history.History, check.Result, error) {
	checkers, err := run.CheckersOf(j.History.Header, j.Model)
	if err != nil {
		return nil, check.Result{}, err
	}
	why := errors.New("no finding names operations")
	for i, c := range checkers {
		row := j.Verdict.Results[i]
		if row.Validity != check.Invalid || len(row.Findings) == 0 || len(row.Findings[0].Ops) == 0 {
			continue
		}
		core, err := check.Core(ctx, j.History, c, row.Findings[0])
		if err != nil {
			why = err
			continue
		}
		if j.Model != "" {
			core.Header.Workload, core.Header.Model = "", j.Model
		}
		again := c.Check(ctx, &check.Input{History: core})
		again.Checker = row.Checker
		return core, again, nil
	}
	return nil, check.Result{}, why
}
