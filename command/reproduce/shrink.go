package reproduce

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/command/regression"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/store/runsdir"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/output"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
)

// ShrinkOptions are the options of [Shrink].
type ShrinkOptions struct {
	campaign.Options
	// Out is the file for the operations, and OutPlan the file for the plan. By default both files
	// are in the directory of the run.
	Out, OutPlan string
	Faults       bool   // also shrink the plan, and write it to OutPlan
	KeepAs       string // also shrink the plan, and write it to this regression file
	// Budget is the time limit for the history and the plan. It counts from Began, or from the call
	// if Began is zero.
	Budget time.Duration
	Began  time.Time
}

// Shrink reduces the history of an invalid run to a minimal counterexample and, with opts.Faults or
// opts.KeepAs, its plan to the faults that the failure needs. It writes both to files. The error
// carries the exit code. ref is how the user named the run.
func Shrink(
	ctx context.Context, env run.Env, checked *run.CheckedRun, ref string, opts ShrinkOptions,
) (err error) {
	shrinksPlan := opts.Faults || opts.KeepAs != ""
	notice := checked.History.Header.Planted
	if notice != "" && shrinksPlan {
		return campaign.RefuseControl(ref, notice)
	}
	campaign.PrintNotice(env.Stdout, notice)
	terminal.PrintNotes(env.Stderr, checked.Notes)
	if checked.Verdict.Validity != check.Invalid {
		return campaign.NotInvalid(checked.Run)
	}
	if err := opts.choosePaths(checked.Run); err != nil {
		return err
	}
	if opts.Began.IsZero() {
		opts.Began = time.Now()
	}
	followed, err := opts.Follow(checked.History, *checked.Verdict, checked.Run.FS())
	if err != nil {
		return err
	}
	followed.PrintTarget(env.Stdout)
	checked = onlyFollowed(checked, followed)
	// the saved verdict may have another name for it, so do not look it up again
	opts.Failure = cause.ID{}
	var r *replay
	if shrinksPlan {
		budgetCtx, cancel := campaign.WithBudget(ctx, opts.Began.Add(opts.Budget))
		defer cancel()
		r, err = openReplay(budgetCtx, env, checked.Run, opts.Options)
		if budgetCtx.Err() != nil && ctx.Err() == nil {
			return noTimeForRun(opts.Budget)
		} else if err != nil {
			return err
		}
		r.Follow(followed)
	}
	timeLeft := time.Until(opts.Began.Add(opts.Budget))
	if r != nil {
		timeLeft /= 4 // runs need most of the time
	}
	core, row, err := coreWithin(ctx, env.Stderr, checked, timeLeft)
	switch {
	case ctx.Err() != nil:
		return exit.With(exit.Interrupted, nil)
	case err != nil && r == nil:
		return exit.With(exit.Unknown, exit.WithHint(err,
			"--keep-as FILE shrinks the faults and requests, by running them again"))
	case err != nil:
		fmt.Fprintf(env.Stdout, "could not shrink the history: %v\n", err)
	default:
		if err := writeCore(env.Stdout, checked, core, row, opts.Out); err != nil || r == nil {
			return err
		}
	}
	return shrinkPlan(ctx, r, checked.Run.Dir(), opts)
}

// noTimeForRun returns the error for a budget in which no run ended. It carries the exit code.
func noTimeForRun(budget time.Duration) error {
	err := fmt.Errorf("the budget of %v ran out before the first run finished", budget)
	return exit.With(exit.Unknown, exit.WithHint(err, "use a larger --budget"))
}

// The default names of the files with the shrunk history (the core) and the shrunk plan.
const coreFile, corePlanFile = "core.jsonl", "core-plan.yaml"

// choosePaths sets the paths of the files to write, and checks that no file of the user is
// replaced. OutPlan is empty if no plan file is wanted.
func (opts *ShrinkOptions) choosePaths(saved *store.Run) error {
	opts.Out = derivedPath(saved, opts.Out, coreFile)
	if err := checkReplaceable(opts.Out, coreSignature, "--out"); err != nil {
		return err
	}
	if opts.KeepAs != "" {
		if err := regression.CheckPath(opts.KeepAs); err != nil {
			return err
		}
	}
	if !opts.Faults {
		opts.OutPlan = ""
		return nil
	}
	opts.OutPlan = derivedPath(saved, opts.OutPlan, corePlanFile)
	return checkReplaceable(opts.OutPlan, corePlanSignature, "--out-plan")
}

// writeCore writes the minimal counterexample of a history to path, and prints its finding.
func writeCore(
	out io.Writer, checked *run.CheckedRun, core *history.History, row check.Result, path string,
) error {
	err := output.Write(path, func(w io.Writer) error { return output.WriteHistory(w, core) })
	if err != nil {
		return err
	}
	if first := BrokenByCause(checked.Verdict.Results)[0]; row.Checker != first.Checker {
		fmt.Fprintf(out, "client operations alone do not prove the failure (%s); showing one of its "+
			"effects\n\n", first.Checker)
	}
	f := row.Findings[0]
	text := cause.Title(f.Class, f.Node, f.Summary()) + ". " + strings.ReplaceAll(f.Text, "\n", "\n  ")
	fmt.Fprintf(out, "%s\n\n", terminal.Sanitize(text))
	fmt.Fprintf(out, "%d of %d operations prove it: raftcheck check %s\n", countOperations(core),
		countOperations(checked.History), path)
	return nil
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
	corePlanSignature = regexp.MustCompile(
		`^(# yaml-language-server: [^\n]*\n)?# raftcheck test [^\n]*\n# it broke the promise in `)
)

// checkReplaceable returns an error if path names a file that is not empty, and that [Shrink] did
// not write. flag is the flag with which the user can choose another path.
func checkReplaceable(path string, signature *regexp.Regexp, flag string) error {
	info, err := os.Lstat(path)
	isOwnCorePlan := func() bool {
		return runsdir.IsUnchanged(filepath.Dir(path), corePlanFile) &&
			filepath.Base(path) == corePlanFile
	}
	if err != nil || info.Size() == 0 || output.BeginsWith(path, signature) || isOwnCorePlan() {
		return output.RefuseEdited(path) // writing the file reports what else is wrong with the path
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
