package program

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/output"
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
				return exit.Usagef("--budget 10m",
					"--budget %v, --jobs %d: want a positive budget and 0 or more jobs",
					flags.budget, flags.jobs)
			}
			j, err := judged(cmd, flags.store, args, how)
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
		return exit.Usagef("name a run that is INVALID", "run %s is %s: it broke no promise that could be "+
			"reduced", j.Run.ID(), report.Word(j.Verdict.Validity))
	}
	path := derivedPath(j.Run, flags.out, "core.jsonl")
	if err := checkReplaceable(path, coreSign, "--out"); err != nil {
		return err
	}
	if flags.faults {
		flags.plan = derivedPath(j.Run, flags.plan, "core-plan.yaml")
		if err := checkReplaceable(flags.plan, corePlanSign, "--out-plan"); err != nil {
			return err
		}
	}
	first := brokenByCause(j.Verdict.Results)[0]
	core, row, err := coreOf(cmd.Context(), j)
	if cmd.Context().Err() != nil {
		return exit.With(exit.Interrupted, nil)
	}
	if err != nil && !flags.faults {
		return exit.With(exit.Unknown, err)
	}
	if err != nil {
		fmt.Fprintf(out, "could not shrink the history: %v\n", err)
		row = first
	} else {
		err := output.Write(path, func(w io.Writer) error { return writeAs(w, core, "jsonl") })
		if err != nil {
			return err
		}
		if row.Checker != first.Checker {
			fmt.Fprintf(out, "operations of clients alone do not prove the run's first finding, of %s; "+
				"this is the next\n\n", first.Checker)
		}
		text := strings.ReplaceAll(row.Findings[0].Text, ". ", ".\n  ") // a line for each sentence
		fmt.Fprintf(out, "%s: %s\n\n", row.Checker, text)
		fmt.Fprintf(out, "%d of %d operations prove it: raftcheck check %s\n", countOperations(core),
			countOperations(j.History), path)
	}
	if !flags.faults {
		return nil
	}
	return shrinkPlan(cmd, j, row.Checker, flags)
}

// coreSign and corePlanSign match the beginnings of the files that shrink writes.
var (
	coreSign     = regexp.MustCompile(`^\{"format":[^\n]*"checker":"`)
	corePlanSign = regexp.MustCompile(`^# raftcheck test [^\n]*\n# it broke the promise in `)
)

// checkReplaceable returns an error if path names a file that is not empty, and that shrink did not
// write. flag is the flag that names another path.
func checkReplaceable(path string, sign *regexp.Regexp, flag string) error {
	if info, err := os.Lstat(path); err != nil || info.Size() == 0 || output.BeginsWith(path, sign) {
		return nil //nolint:nilerr // writing the file reports what is wrong with the path
	}
	return exit.Usagef("name another file with "+flag+"; nothing is overwritten",
		"%s already exists, and is not a file that shrink wrote", path)
}

// countOperations returns the number of operations that clients invoked.
func countOperations(h *history.History) (n int) {
	for op := range h.Ops.All() {
		if op.Type == history.Invoke && op.Process.IsClient() && op.Process != history.Initial {
			n++
		}
	}
	return n
}

// brokenByCause returns the broken promises, and the findings of each, in the order of a report:
// the nearest to the cause first. Promises without findings come last.
func brokenByCause(rows []check.Result) (broken []check.Result) {
	for _, row := range rows {
		if row.Validity == check.Invalid {
			row.Findings = slices.SortedStableFunc(slices.Values(row.Findings), check.Finding.Compare)
			broken = append(broken, row)
		}
	}
	slices.SortStableFunc(broken, func(a, b check.Result) int {
		if len(a.Findings) == 0 || len(b.Findings) == 0 {
			return len(b.Findings) - len(a.Findings)
		}
		return a.Findings[0].Compare(b.Findings[0])
	})
	return broken
}

// coreOf reduces the history to the operations that prove the headline of the run. If that takes
// more than operations of clients, it tries the next checker. It returns the checker's result for
// these operations, with the headline first.
func coreOf(ctx context.Context, j *run.Judged) (*history.History, check.Result, error) {
	checkers, err := j.Checkers()
	if err != nil {
		return nil, check.Result{}, err
	}
	why := errors.New("no finding names operations")
	for _, row := range brokenByCause(j.Verdict.Results) {
		if len(row.Findings) == 0 || len(row.Findings[0].Ops) == 0 {
			continue
		}
		c := checkers[slices.IndexFunc(checkers, func(c check.Checker) bool {
			return c.Name() == row.Checker
		})]
		core, err := check.Core(ctx, j.History, c, row.Findings[0])
		if err != nil {
			why = err
			continue
		}
		if j.Model != "" {
			core.Header.Workload, core.Header.Model = "", j.Model
		}
		again := c.Check(ctx, &check.Input{History: core, Promises: core.Header})
		if again.Validity != check.Invalid {
			return nil, check.Result{}, fmt.Errorf("check the remaining operations: %s", again.Reason)
		}
		again.Checker = row.Checker
		return core, brokenByCause([]check.Result{again})[0], nil
	}
	return nil, check.Result{}, why
}
