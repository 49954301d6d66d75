package regression

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/explore"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/hint"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/terminal"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/shell"
	"github.com/raftcheck/raftcheck/nemesis"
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
	// The user has asked for regression files, unless their directory has the name of a history.
	trusted := !slices.ContainsFunc(paths, func(path string) bool {
		return !isYAML(path) && campaign.NamesHistory(path)
	})
	request, outcomes := explore.Requests(env), map[report.Outcome]int{}
	var lines, dirs []string
	for _, t := range tests {
		t.Runs = cmp.Or(runs, t.Runs)
		fmt.Fprintf(env.Stdout, "%s: %s\n", shell.Quote(t.Path), terminal.Count(t.Runs, "run"))
		plan := campaign.Plan{Config: t.Config, System: t.system, Trusted: trusted,
			Options: campaign.Options{Trust: opts.Trust}}
		if err := plan.Announce(ctx, env); err != nil {
			return err
		}
		r := &result{Test: t}
		c := opts.Campaign(t.Config.Nodes, time.Time{})
		c.Progress = env.Stderr
		r.err = r.run(ctx, env.Stdout, c, request)
		if ctx.Err() != nil {
			return exit.With(exit.Interrupted, errors.New("interrupted"))
		}
		outcome, text := r.conclusion()
		outcomes[outcome]++
		lines = append(lines, fmt.Sprintf("%-8s %s: %s", outcome, shell.Quote(t.Path), text))
		if r.failed != nil {
			dirs = append(dirs, r.failed.Dir)
		}
		err = cmp.Or(err, r.err)
	}
	fmt.Fprintln(env.Stdout)
	for _, line := range lines {
		fmt.Fprintln(env.Stdout, terminal.Sanitize(line))
	}
	worst := (&report.NightGroup{Runs: outcomes}).Worst()
	return exit.With(exit.CodeFor(worst), errors.Join(err, campaign.MarkLatest(opts.Store, dirs...)))
}

// prepareAll reads and prepares the files that paths name. The error has the mistakes of all files.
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
		tests, errs = append(tests, t), append(errs, err)
	}
	if err = errors.Join(errs...); err != nil && hint.Of(err) == "" {
		err = hint.Add(err, "docs/REGRESSIONS.md describes a regression file")
	}
	return tests, err
}

// result is what the runs of a test have shown.
type result struct {
	*Test
	valid, ended int
	build        string      // of the valid runs
	failed       *run.Result // the first invalid run
	err          error       // why raftcheck could not go on
}

// run makes runs until enough of them were valid, or a run is invalid. A run without a verdict is
// replaced by another run, but the number of runs at most doubles.
func (r *result) run(
	ctx context.Context, out io.Writer, c campaign.Campaign,
	request func(config.Config, *nemesis.Schedule) (run.Request, error),
) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	begun := 0
	return c.Run(ctx, func() (*campaign.Job, error) {
		const spare = 2 // for a test with very few runs
		if running := begun - r.ended; r.valid+running >= r.Runs || begun >= 2*r.Runs+spare {
			return nil, nil
		}
		begun++
		q, err := request(r.Draw(begun))
		return &campaign.Job{Request: q,
			Ended: func(res run.Result) {
				r.ended++
				campaign.PrintResult(out, fmt.Sprintf("%5d", r.ended), res)
				if res.Outcome() == report.RunValid {
					r.valid++
					r.build = buildOf(res)
				} else if res.Outcome() == report.RunInvalid && r.failed == nil {
					r.failed = &res
					stop()
				}
			},
			Interrupted: campaign.RemoveRun,
		}, err
	})
}

// buildOf describes the last build of a run, as the end of a sentence.
func buildOf(res run.Result) string {
	builds := res.Report.Run.Builds
	if len(builds) == 0 {
		return ""
	}
	return "; build " + builds[len(builds)-1].String()
}

// conclusion returns the outcome of the test, and a sentence about it.
func (r *result) conclusion() (report.Outcome, string) {
	switch {
	case r.failed != nil:
		what := "a promise is broken"
		if campaign.Shows(*r.failed, r.Failure) {
			what = fmt.Sprintf("the failure %q is back", r.Failure)
		} else if r.Failure != "" {
			what += fmt.Sprintf(", under another name than %q; it may still be the same bug",
				r.Failure)
		}
		return report.RunInvalid, fmt.Sprintf("%s%s\n         raftcheck show %s", what,
			buildOf(*r.failed), shell.Quote(r.failed.Dir))
	case r.err != nil:
		return report.RunFailed, "raftcheck could not make its runs"
	case r.valid < r.Runs:
		return report.RunUnknown, fmt.Sprintf("only %d of %d runs had a verdict, and it takes %d",
			r.valid, r.ended, r.Runs)
	}
	text := fmt.Sprintf("no failure in %s%s", terminal.Count(r.valid, "run"), r.build)
	if needed := r.Rate.RunsNeeded(); r.valid < needed {
		text += fmt.Sprintf("\n         a failure that shows in %v runs needs %d to be ruled out", r.Rate,
			needed)
	}
	return report.RunValid, text
}
