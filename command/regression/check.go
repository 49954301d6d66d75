package regression

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/trial"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/harness/store/runsdir"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// CheckOptions are the options of [Check].
type CheckOptions struct {
	campaign.Options
	// Runs replaces the number of runs in the files, unless it is 0.
	Runs int
	// Accept writes into each file how its requests have changed; see [failure.Target.WhyChanged].
	Accept bool
	// Flags are the other flags of the user's command, for a shell.
	Flags []string
}

// Check runs the regression files that paths name, and prints the result of each. It reads all
// files before the first run. The error carries the exit code.
func Check(ctx context.Context, env run.Env, paths []string, opts CheckOptions) error {
	tests, err := prepareAll(env, paths, opts.Options)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	for _, t := range tests {
		if env, err = opts.AllowMaintenance(env, t.NthRun(1)); err != nil {
			return exit.With(exit.Usage, fmt.Errorf("%s: %w", t.Path, err))
		}
	}
	// Regression files may start programs, since the user has asked to run them.
	trusted := !slices.ContainsFunc(paths, posesAsRun)
	outcomes := failure.Tally{}
	var lines, dirs []string
	runsLeft := 0
	for _, t := range tests {
		t.Runs = cmp.Or(opts.Runs, t.Runs)
		runsLeft += t.Runs
	}
	for _, t := range tests {
		terminal.ProgressOf(ctx).ExpectRuns(runsLeft)
		runsLeft -= t.Runs
		fmt.Fprintf(env.Stdout, "%s: %s\n", shell.Quote(t.Path), phrase.Count(t.Runs, "run"))
		launch := campaign.Launch{Config: t.Config, System: t.system, Trusted: trusted,
			Options: campaign.Options{TrustPrograms: opts.TrustPrograms}}
		if err := launch.Announce(ctx, env); err != nil {
			return err
		}
		r := runTest(ctx, env, t, opts)
		if ctx.Err() != nil {
			return exit.With(exit.Interrupted, errors.New("interrupted"))
		}
		outcome, text := r.conclusion()
		if r.invalidRun != nil {
			outcome = failure.Invalid
			dirs = append(dirs, r.invalidRun.Dir)
		}
		outcomes[outcome]++
		text = strings.Join(append([]string{text}, r.nextSteps(opts.Flags)...), "\n         ")
		lines = append(lines, fmt.Sprintf("%-8s %s: %s", outcome, shell.Quote(t.Path), text))
		err = cmp.Or(err, r.err)
		if campaign.IsFatal(r.err) {
			break
		}
	}
	fmt.Fprintln(env.Stdout)
	for _, line := range lines {
		fmt.Fprintln(env.Stdout, terminal.Sanitize(line))
	}
	return exit.With(exit.CodeFor(outcomes.Worst()),
		errors.Join(err, campaign.MarkLatest(opts.Store, dirs...)))
}

// posesAsRun reports whether path is a directory that the user may have taken for a history, a
// bundle or a run, none of which starts programs unasked.
func posesAsRun(path string) bool {
	name := strings.ToLower(filepath.Base(path))
	_, isRunName := runsdir.StartTime(filepath.Base(path))
	return !isYAML(path) && (isRunName || name == runsdir.Latest || strings.Contains(name, ".json") ||
		strings.HasSuffix(name, ".zip"))
}

// prepareAll reads and prepares the files that paths name. It joins the errors of all files.
func prepareAll(env run.Env, paths []string, opts campaign.Options) (tests []*Test, err error) {
	files, err := Find(paths...)
	if err != nil {
		return nil, err
	}
	var errs []error
	for _, path := range files {
		t, err := Read(path)
		if err == nil {
			err = t.Prepare(env.Catalog, opts)
		}
		if err == nil {
			err = t.recall(opts.Store)
		}
		tests = append(tests, t)
		errs = append(errs, err)
	}
	if err = errors.Join(errs...); err != nil && exit.HintOf(err) == "" {
		err = exit.WithHint(err, "docs/reference/REGRESSIONS.md describes a regression file")
	}
	return tests, err
}

// result is what the runs of a test have shown.
type result struct {
	*Test
	proof      *trial.Trial
	build      string     // of the runs that passed
	shownBy    *trial.Run // the first run that showed the failure
	invalidRun *trial.Run // the first run with any failure that is not known
	changedRun *trial.Run // the first run with a change that the user wants to accept
	err        error      // why raftcheck could not go on
}

// runTest runs a test, and again once it has accepted a change.
func runTest(ctx context.Context, env run.Env, t *Test, opts CheckOptions) *result {
	r := runTrial(ctx, env, t, opts)
	if r.changedRun != nil && r.invalidRun == nil && r.err == nil {
		if r.err = t.accept(r.changedRun.Evidence(), opts.Store); r.err != nil {
			return r
		}
		fmt.Fprintln(env.Stdout, terminal.Sanitize(
			fmt.Sprintf("accepted in %s: %s", shell.Quote(t.Path), r.changedRun.Row.WhyInconclusive)))
		opts.Accept = false
		r = runTrial(ctx, env, t, opts)
	}
	if r.shownBy != nil && capability.Of(t.system).API != nil {
		_ = t.remember(t.recordOf(r.shownBy.Evidence()), opts.Store) // it has failed anyway
	}
	return r
}

func runTrial(ctx context.Context, env run.Env, t *Test, opts CheckOptions) *result {
	c, runs := opts.Campaign(t.Config.Nodes, time.Time{}), t.Trial(explore.Requests(env))
	c.Progress, runs.Known = env.Stderr, opts.Known
	r := &result{Test: t, proof: runs}
	runsEnded := 0
	runs.Ended = func(res trial.Run) {
		runsEnded++
		res.Print(env.Stdout, fmt.Sprintf("%5d", runsEnded))
		if res.Row.Outcome == failure.Invalid {
			r.invalidRun = cmp.Or(r.invalidRun, &res)
		}
		switch res.Row.Observed {
		case failure.Shown:
			r.shownBy = cmp.Or(r.shownBy, &res)
		case failure.Passed:
			r.build = buildOf(res.Result)
		case failure.Inconclusive:
			if opts.Accept && runs.CanAccept() {
				r.changedRun = cmp.Or(r.changedRun, &res)
				runs.Stop()
			}
		}
	}
	r.err = errors.Join(trial.RunAll(ctx, &c, runs), runs.Err)
	return r
}

// buildOf describes the last build of a run, as the end of a sentence.
func buildOf(res run.Result) string {
	builds := res.Report.Run.Builds
	if len(builds) == 0 {
		return ""
	}
	return "; build " + builds[len(builds)-1].String()
}

// conclusion returns the outcome for the failure of the test, and a sentence about it.
func (r *result) conclusion() (failure.Outcome, string) {
	isBack, isGone := "a promise is broken", "no failure"
	if name := r.DisplayName(); name != "" {
		isBack = fmt.Sprintf("the failure %q is back", name)
		isGone = fmt.Sprintf("the failure %q did not occur", name)
	}
	status := r.proof.Status()
	switch {
	case r.shownBy != nil:
		return r.shownBy.Row.Outcome, fmt.Sprintf("%s%s\n         raftcheck show %s", isBack,
			buildOf(r.shownBy.Result), shell.Quote(r.shownBy.Dir))
	case r.err != nil:
		return failure.Failed, "raftcheck could not complete its runs"
	case !status.IsFixed():
		return failure.Unknown, status.Shortfall()
	}
	text := fmt.Sprintf("%s in %s%s", isGone, phrase.Count(status.Passes, "run"), r.build)
	if needed := r.Rate.PassesNeeded(); status.Passes < needed {
		text += fmt.Sprintf("\n         ruling out a failure that occurs in %v runs needs %d "+
			"passes", r.Rate, needed)
	}
	return failure.Valid, text
}

// nextSteps returns the lines that follow the conclusion. flags are those of the user's command.
func (r *result) nextSteps(flags []string) (lines []string) {
	if r.proof.IsFutile() && r.proof.CanAccept() {
		command := slices.Concat([]string{run.ReplayCommand(r.Path)}, flags, []string{"--accept"})
		lines = []string{trial.AcceptHint, "  " + strings.Join(command, " ")}
	}
	return append(lines, r.proof.OtherFailures()...)
}

// DisplayName returns the name of the test's failure as people read it, or "".
func (t *Test) DisplayName() string { return failure.DisplayNameOf(t.Target.Name) }
