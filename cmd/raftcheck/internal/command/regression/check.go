package regression

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign/trial"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/terminal"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/command/explore"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/internal/triage/confidence"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
)

// Check runs the regression files that paths name, and prints the result of each. It reads all
// files before the first run. runs replaces the number of runs in the files, unless it is 0. The
// error carries the exit code.
func Check(
	ctx context.Context, env run.Env, paths []string, opts campaign.Options, runs int,
) error {
	tests, err := prepareAll(env, paths, opts)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	for _, t := range tests {
		if env, err = opts.AllowMaintenance(env, t.NthRun(1)); err != nil {
			return exit.With(exit.Usage, fmt.Errorf("%s: %w", t.Path, err))
		}
	}
	// Regression files may start programs, and are trusted because the user has asked to run them. A
	// directory that is named like a history file is not trusted: the user may have taken it for mere
	// data.
	trusted := !slices.ContainsFunc(paths, func(path string) bool {
		return !isYAML(path) && campaign.NamesHistory(path)
	})
	request, outcomes := explore.Requests(env), failure.Tally{}
	var lines, dirs []string
	runsLeft := 0
	for _, t := range tests {
		t.Runs = cmp.Or(runs, t.Runs)
		runsLeft += t.Runs
	}
	for _, t := range tests {
		terminal.ProgressOf(ctx).ExpectRuns(runsLeft)
		runsLeft -= t.Runs
		fmt.Fprintf(env.Stdout, "%s: %s\n", shell.Quote(t.Path), phrase.Count(t.Runs, "run"))
		plan := campaign.Plan{Config: t.Config, System: t.system, Trusted: trusted,
			Options: campaign.Options{TrustPrograms: opts.TrustPrograms}}
		if err := plan.Announce(ctx, env); err != nil {
			return err
		}
		c := opts.Campaign(t.Config.Nodes, time.Time{})
		c.Progress = env.Stderr
		series := t.Trial(request)
		series.Known = opts.Known
		r := runTest(ctx, env.Stdout, &c, t, series)
		if ctx.Err() != nil {
			return exit.With(exit.Interrupted, errors.New("interrupted"))
		}
		outcome, text := r.conclusion()
		if r.invalidRun != nil {
			outcome = report.RunInvalid
			dirs = append(dirs, r.invalidRun.Dir)
		}
		outcomes[outcome]++
		text = strings.Join(append([]string{text}, series.OtherFailures()...), "\n         ")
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
	proof      *confidence.Proof
	build      string     // of the runs that passed
	shownBy    *trial.Run // the first run that showed the failure
	invalidRun *trial.Run // the first run with any failure that is not known
	err        error      // why raftcheck could not go on
}

func runTest(
	ctx context.Context, out io.Writer, c *campaign.Campaign, t *Test, runs *trial.Trial,
) *result {
	r := &result{Test: t, proof: &runs.Proof}
	runsEnded := 0
	runs.Ended = func(res trial.Run) {
		runsEnded++
		res.Print(out, fmt.Sprintf("%5d", runsEnded))
		if res.Row.Outcome == failure.Invalid {
			r.invalidRun = cmp.Or(r.invalidRun, &res)
		}
		switch res.Row.Observed {
		case failure.Shown:
			r.shownBy = cmp.Or(r.shownBy, &res)
		case failure.Passed:
			r.build = buildOf(res.Result)
		}
	}
	r.err = errors.Join(trial.RunAll(ctx, c, runs), runs.Err)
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
func (r *result) conclusion() (report.Outcome, string) {
	isBack, isGone := "a promise is broken", "no failure"
	if name := r.DisplayName(); name != "" {
		isBack = fmt.Sprintf("the failure %q is back", name)
		isGone = fmt.Sprintf("the failure %q did not occur", name)
	}
	switch {
	case r.shownBy != nil:
		return r.shownBy.Row.Outcome, fmt.Sprintf("%s%s\n         raftcheck show %s", isBack,
			buildOf(r.shownBy.Result), shell.Quote(r.shownBy.Dir))
	case r.err != nil:
		return report.RunFailed, "raftcheck could not complete its runs"
	case !r.proof.IsRuledOut():
		return report.RunUnknown, r.proof.Shortfall()
	}
	text := fmt.Sprintf("%s in %s%s", isGone, phrase.Count(r.proof.Passes(), "run"), r.build)
	if needed := r.Rate.PassesNeeded(); r.proof.Passes() < needed {
		text += fmt.Sprintf("\n         ruling out a failure that occurs in %v runs needs %d "+
			"passes", r.Rate, needed)
	}
	return report.RunValid, text
}

// DisplayName returns the name of the test's failure as people read it, or "".
func (t *Test) DisplayName() string { return failure.DisplayNameOf(t.Target.Name) }
