package reproduce

import (
	"context"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/output"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/terminal"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/store"
)

// ShrinkOptions are the options of [Shrink].
type ShrinkOptions struct {
	// Out is the file for the operations, and OutPlan the file for the plan. By default both files
	// are in the directory of the run.
	Out, OutPlan string
	Faults       bool          // also shrink the plan
	Budget       time.Duration // time limit for shrinking the plan
	Jobs         int           // clusters at once; 0 means as many as the CPUs allow
	Store        string        // directory of the runs
	Fake         string        // bugs to plant in the fake runtime
}

// Shrink reduces the history of an invalid run to its core and, with opts.Faults, its plan to the
// faults that the failure needs. It writes both to files. The error carries the exit code.
func Shrink(ctx context.Context, env run.Env, j *run.Judged, opts ShrinkOptions) error {
	out := env.Stdout
	terminal.PrintNotes(env.Stderr, j.Notes)
	if j.Verdict.Validity != check.Invalid {
		return exit.Usagef("name a run that is INVALID",
			"run %s is %s: it broke no promise that could be reduced", j.Run.ID(),
			report.Word(j.Verdict.Validity))
	}
	path := derivedPath(j.Run, opts.Out, "core.jsonl")
	if err := checkReplaceable(path, coreSignature, "--out"); err != nil {
		return err
	}
	if opts.Faults {
		opts.OutPlan = derivedPath(j.Run, opts.OutPlan, "core-plan.yaml")
		if err := checkReplaceable(opts.OutPlan, corePlanSignature, "--out-plan"); err != nil {
			return err
		}
	}
	first := BrokenByCause(j.Verdict.Results)[0]
	core, row, err := Core(ctx, j)
	if ctx.Err() != nil {
		return exit.With(exit.Interrupted, nil)
	}
	if err != nil && !opts.Faults {
		return exit.With(exit.Unknown, err)
	}
	if err != nil {
		fmt.Fprintf(out, "could not shrink the history: %v\n", err)
		row = first
	} else {
		err := output.Write(path, func(w io.Writer) error { return output.WriteHistory(w, core) })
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
	if !opts.Faults {
		return nil
	}
	return shrinkPlan(ctx, env, j, row.Checker, opts)
}

// derivedPath returns the path of a file that is derived from a run: the given path, if any, or
// else name in the directory of the run. For a single history file or an archive, name is in the
// current directory.
func derivedPath(saved *store.Run, given, name string) string {
	switch {
	case given != "":
		return given
	case saved.FS() == nil || saved.Packed():
		return name
	}
	return saved.Path(name)
}

// coreSignature and corePlanSignature match the beginnings of the files that [Shrink] writes.
var (
	coreSignature     = regexp.MustCompile(`^\{"format":[^\n]*"checker":"`)
	corePlanSignature = regexp.MustCompile(`^# raftcheck test [^\n]*\n# it broke the promise in `)
)

// checkReplaceable returns an error if path names a file that is not empty, and that [Shrink] did
// not write. flag is the flag with which the user can choose another path.
func checkReplaceable(path string, signature *regexp.Regexp, flag string) error {
	info, err := os.Lstat(path)
	if err != nil || info.Size() == 0 || output.BeginsWith(path, signature) {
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
