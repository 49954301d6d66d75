// Package reproduce reproduces the failure of a saved run. [Replay] measures how often the plan of
// the run fails, and [Shrink] reduces the failure to a few operations and faults.
package reproduce

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/terminal"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/internal/failure"
)

// ReplayOptions are the options of [Replay].
type ReplayOptions struct {
	campaign.Options
	Runs int // maximum number of runs
	// Search is the time limit of the search for another plan, if the saved plan does not fail again.
	// Zero means no search.
	Search       time.Duration
	ExactTargets bool // faults hit the same nodes as in the saved run
	All          bool // do not end early
}

// Replay runs the plan of the saved run that ref names, and prints its failure rate. The error
// carries the exit code.
func Replay(ctx context.Context, env run.Env, ref string, opts ReplayOptions) error {
	saved, err := store.Open(opts.Store, ref)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	defer saved.Close()
	r, err := openReplay(ctx, env, saved, ref, opts.Options)
	if err != nil {
		return err
	}
	campaign.PrintNotice(env.Stdout, r.Notice())
	if opts.ExactTargets {
		r.Schedule = r.Schedule.Exactly(r.History)
	}
	r.all = opts.All
	if r.Config.Control != "" {
		// There is no fix to prove and no plan to search for. The plan is not cut, since a shorter run
		// may end before the misbehaviour is planted.
		r.OtherBuild = false
		_, err := r.run(ctx, opts.Runs)
		return err
	}
	if r.baseline, err = r.readRate(saved); err != nil {
		return exit.With(exit.Usage, err)
	}
	if r.OtherBuild && r.baseline.Invalid == 0 {
		terminal.PrintNotes(env.Stderr, []string{"how often the run's own build fails is not known, " +
			"so valid runs will not prove a fix"})
	}
	until := r.Until
	if r.OtherBuild && r.baseline.decided() > 0 { // the rate depends on the length of the plan
		until = r.baseline.Until
	}
	until = r.Cut(until)
	counts, err := r.run(ctx, opts.Runs)
	if !r.OtherBuild && counts.decided() >= max(r.baseline.decided(), 1) { // keep the better rate
		measured := rate{Invalid: counts[report.RunInvalid], Valid: counts[report.RunValid], Until: until}
		if err := r.saveRate(saved, measured); err != nil {
			terminal.PrintNotes(env.Stderr, []string{"the rate was not saved: " + err.Error()})
		}
	}
	switch {
	case r.OtherBuild || counts[report.RunInvalid] > 0 || counts.decided() == 0 ||
		len(r.Broken) == 0 || ctx.Err() != nil:
		return err
	case opts.Search == 0:
		fmt.Fprintln(env.Stdout, "--search-budget 5m looks for another plan that reproduces the failure")
		return err
	}
	return r.search(ctx, opts.Search, err)
}

// replay is a saved run whose plan runs again.
type replay struct {
	*campaign.Plan
	env      run.Env
	named    config.Config // the settings before copies replaced the builds that they name
	lastDir  string        // directory of the run that ended last
	all      bool          // do not end early
	baseline rate          // failure rate of the saved run's build, from its longest replay
}

// openReplay opens the plan of a saved run, finds its builds, and says what its runs start. The
// error carries the exit code.
func openReplay(
	ctx context.Context, env run.Env, saved *store.Run, ref string, opts campaign.Options,
) (*replay, error) {
	plan, err := campaign.OpenPlan(ctx, env, saved, ref, opts)
	if err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	r := &replay{Plan: plan, env: env, named: plan.Config}
	if err := plan.FindBuild(ctx, env.Stderr); err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	return r, plan.Announce(ctx, env)
}

// Campaign is [campaign.Plan.Campaign] for a campaign that says what it is waiting for.
func (r *replay) Campaign(until time.Time) campaign.Campaign {
	c := r.Plan.Campaign(until)
	c.Progress = r.env.Stderr
	return c
}

// run runs the plan up to n times and prints the rate.
func (r *replay) run(ctx context.Context, n int) (tally, error) {
	out, counts := r.env.Stdout, tally{}
	begun, ended, stopReason := 0, 0, ""
	c := r.Campaign(time.Time{})
	c.InOrder = true
	err := c.Run(ctx, func() (*campaign.Job, error) {
		if begun == n || stopReason != "" {
			return nil, nil
		}
		begun++
		q, err := r.env.Request(r.Config, &r.Schedule)
		return &campaign.Job{Request: q, Ended: func(res run.Result) {
			ended++
			r.lastDir = cmp.Or(res.Dir, r.lastDir)
			counts[res.Outcome()]++
			campaign.PrintResult(out, fmt.Sprintf("%3d of %d", ended, n), res)
			if stopReason == "" && !r.all {
				stopReason = r.reasonToStop(counts)
			}
		}}, err
	})
	interrupted := ctx.Err() != nil
	if interrupted {
		fmt.Fprintf(out, "interrupted after %d of %d runs\n", ended, n)
	} else if stopReason != "" && ended < n {
		fmt.Fprintf(out, "ended early: %s; use --all to continue\n", stopReason)
	}
	r.printRate(out, counts)
	switch {
	case interrupted:
		return counts, exit.With(exit.Interrupted, nil)
	case len(counts) == 0:
		return counts, err
	}
	return counts, exit.With(exit.CodeFor(counts.worst()), err)
}

// decisiveRuns is how many runs in a row must break a promise to conclude that more than half of
// all runs fail: with a rate of one half, six failures in a row have a probability of 1 in 64. The
// condition is tested only once, after exactly that many runs: testing after every run would raise
// the probability of a false conclusion.
const decisiveRuns = 6

// reasonToStop returns why more runs would not change the conclusion, or "" if they might.
func (r *replay) reasonToStop(counts tally) string {
	n := counts.decided()
	switch {
	case r.OtherBuild && counts[report.RunInvalid] > 0:
		return "a run of this build broke a promise, so it is not fixed"
	case r.OtherBuild && r.baseline.Invalid > 0 && n >= r.baseline.cleanRunsNeeded():
		return fmt.Sprintf("%d clean runs rule out the previous failure rate", n)
	case !r.OtherBuild && n == decisiveRuns && counts[report.RunInvalid] == n:
		return "it breaks a promise more often than not"
	}
	return ""
}

// printRate prints the failure rate, and how many clean runs would show that the bug is fixed. Runs
// without a verdict do not count.
func (r *replay) printRate(out io.Writer, t tally) {
	n, invalid := t.decided(), t[report.RunInvalid]
	fmt.Fprintf(out, "\n%d of %d runs broke a promise", invalid, n)
	if t[report.RunUnknown]+t[report.RunFailed] > 0 {
		fmt.Fprintf(out, " (%d unknown, %d failed, not counted)", t[report.RunUnknown],
			t[report.RunFailed])
	}
	fmt.Fprintln(out)
	if n == 0 || r.Config.Control != "" {
		return
	}
	low, high := failure.Rate{Failed: invalid, Runs: n}.Interval()
	fmt.Fprintf(out, "rate %.0f %%; with 95 %% confidence between %.1f and %.1f %%\n",
		100*float64(invalid)/float64(n), 100*low, 100*high)
	switch {
	case !r.OtherBuild && invalid > 0:
		fmt.Fprintf(out, "to call it fixed with 95 %% confidence: %d runs without a failure\n",
			rate{Invalid: invalid, Valid: t[report.RunValid]}.cleanRunsNeeded())
	case invalid > 0:
		fmt.Fprintln(out, "not fixed")
	case r.OtherBuild && r.baseline.Invalid == 0:
		fmt.Fprintln(out, "cannot tell whether it is fixed: how often the run's own build fails "+
			"is not\nknown; replay it on that build first")
	case r.OtherBuild && n < r.baseline.cleanRunsNeeded():
		fmt.Fprintf(out, "not proven fixed yet: the run's own build failed in %d of %d, so it takes "+
			"%d clean\nruns, %d more\n", r.baseline.Invalid, r.baseline.Invalid+r.baseline.Valid,
			r.baseline.cleanRunsNeeded(), r.baseline.cleanRunsNeeded()-n)
	case r.OtherBuild:
		fmt.Fprintf(out, "fixed, with 95 %% confidence: the run's own build failed in %d of %d\n",
			r.baseline.Invalid, r.baseline.Invalid+r.baseline.Valid)
	}
}
