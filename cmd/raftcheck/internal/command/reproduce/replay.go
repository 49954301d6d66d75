// Package reproduce reproduces the failure of a saved run. [Replay] measures how often the plan of
// the run fails, and [Shrink] reduces the failure to a few operations and faults.
package reproduce

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign/trial"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/terminal"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/triage/confidence"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
)

// ReplayOptions are the options of [Replay].
type ReplayOptions struct {
	campaign.Options
	// Runs is the maximum number of conclusive runs, which are runs that could have shown the failure.
	Runs int
	// UntilProved applies to a build other than that of the saved run. It replaces Runs by the number
	// of passes that prove a fix, if that number is known.
	UntilProved bool
	// SearchBudget is the time limit of the search for another plan, if the saved plan does not fail
	// again. Zero means no search.
	SearchBudget time.Duration
	ExactTargets bool // faults hit the same nodes as in the saved run
	NoEarlyStop  bool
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
	r.runAll = opts.NoEarlyStop
	if r.Config.Control != "" {
		// There is no fix to prove and no plan to search for. The plan is not cut, since a shorter run
		// may end before the misbehaviour is injected.
		r.OtherBuild, r.Target = false, failure.Target{}
		_, err := r.run(ctx, opts.Runs)
		return err
	}
	r.PrintTarget(env.Stdout)
	baseline, err := r.readRate(saved)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	if !r.KnowsBuilds() {
		baseline = r.baselineWithoutBuild(baseline)
	}
	stateFails, err := r.runSavedStates(ctx, saved)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	until := r.useBaseline(baseline)
	if r.OtherBuild && opts.UntilProved && !opts.NoEarlyStop {
		opts.Runs = cmp.Or(r.baseline.PassesNeeded(), opts.Runs)
	}
	runs, err := r.run(ctx, opts.Runs)
	measured := runs.sample.Rate()
	if !r.OtherBuild && measured.Runs >= max(r.baseline.Runs, 1) { // more runs, better estimate
		newRate := rateOf(measured)
		newRate.Until, newRate.Optional = until, without(r.Target.Faults, runs.sample.Target.Faults)
		newRate.Optional = append(newRate.Optional, baseline.Optional...)
		newRate.Others = runs.sample.Target.Others
		if err := r.saveRate(saved, newRate); err != nil {
			terminal.PrintNotes(env.Stderr, []string{"the rate was not saved: " + err.Error()})
		}
	}
	switch {
	case stateFails && ctx.Err() == nil:
		return exit.With(exit.Invalid, nil)
	case r.OtherBuild || measured.Failed > 0 || measured.Runs == 0 || !r.Failed() ||
		ctx.Err() != nil || !r.Rights().CreatesNodes:
		return err
	case opts.SearchBudget == 0:
		fmt.Fprintln(env.Stdout, "the failure did not come back; add --search-budget 5m to repeat the "+
			"faults that preceded it")
		return err
	}
	return r.search(ctx, opts.SearchBudget, err)
}

// replay is a saved run whose plan runs again.
type replay struct {
	*campaign.Plan
	env run.Env
	// originalConfig names the builds as the user did. In Config, saved copies of the builds may have
	// replaced these names.
	originalConfig config.Config
	lastDir        string // directory of the run that ended last
	runAll         bool
	rates          savedRates
	baseline       confidence.Rate // failure rate of the saved run's build, from its longest replay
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
	r := &replay{Plan: plan, env: env, originalConfig: plan.Config}
	if err := plan.FindBuild(ctx, env.Stderr); err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	return r, plan.Announce(ctx, env)
}

// Campaign is [campaign.Plan.Campaign] for a campaign that prints failures at once.
func (r *replay) Campaign(until time.Time) campaign.Campaign {
	c := r.Plan.Campaign(until)
	c.Progress = r.env.Stderr
	return c
}

// baselineWithoutBuild returns the baseline for the case that the saved run or the replay tests
// a running cluster. Its build is unknown, since it may be redeployed at any time. So the first
// replay that shows the failure measures the rate, and later replays are taken to test a fix.
func (r *replay) baselineWithoutBuild(saved savedRate) savedRate {
	terminal.PrintNotes(r.env.Stderr, []string{"raftcheck cannot tell which build a running cluster " +
		"has, so it may differ from the build of the saved run"})
	if r.OtherBuild || saved.Invalid == 0 { // a rate from another kind of cluster proves nothing
		return savedRate{}
	}
	r.OtherBuild = true
	return saved
}

// useBaseline adopts the rate and the optional faults from the longest replay on the original
// build. It also cuts off the end of the plan, and returns the time of the cut.
func (r *replay) useBaseline(saved savedRate) (until time.Duration) {
	r.baseline, until = saved.counts(), r.Target.FirstSeen(r.Evidence)
	r.Target.Others = collect.Distinct(slices.Concat(r.Target.Others, saved.Others))
	r.Target.Faults = without(r.Target.Faults, saved.Optional)
	if r.OtherBuild && r.baseline.Failed == 0 {
		terminal.PrintNotes(r.env.Stderr, []string{"the failure rate of the original build is not " +
			"known, so valid runs will not prove a fix"})
	}
	if r.OtherBuild && r.baseline.Runs > 0 { // the rate depends on the length of the plan
		until = saved.Until
	}
	return r.Cut(until)
}

// without returns the names that are not among others.
func without(names, others []string) []string {
	return slices.DeleteFunc(slices.Clone(names),
		func(name string) bool { return slices.Contains(others, name) })
}

// replayResults is what the runs of a replay have shown.
type replayResults struct {
	sample   confidence.Sample
	outcomes failure.Tally
	proof    *confidence.Proof
}

// outcome returns the outcome of the replay. Inconclusive runs are ignored, unless they were so
// frequent that the replay gave up.
func (r *replayResults) outcome() failure.Outcome {
	switch worst := r.outcomes.Worst(); {
	case r.proof.IsShown(): // even as a known issue, since the user has asked about it
		return failure.Invalid
	case worst == failure.Invalid, worst == failure.Failed:
		return worst
	case r.proof.IsFutile():
		return failure.Unknown
	}
	return failure.Valid
}

// run runs the plan until n runs were conclusive, and prints the rate.
func (r *replay) run(ctx context.Context, n int) (*replayResults, error) {
	out, stopReason := r.env.Stdout, ""
	var reuse confidence.ReuseCheck
	t := &trial.Trial{Proof: confidence.Proof{Target: r.Target, Needed: n}, MeasureRate: true,
		Known: r.Options.Known,
		Request: func(int) (run.Request, error) {
			q, err := r.env.Request(r.Config, &r.Schedule)
			q.NewContainers = q.NewContainers || reuse.WantsNewContainers()
			return q, err
		}}
	results := &replayResults{sample: confidence.Sample{Target: r.Target, OtherBuild: r.OtherBuild},
		outcomes: failure.Tally{}, proof: &t.Proof}
	t.Ended = func(res trial.Run) {
		r.lastDir = cmp.Or(res.Dir, r.lastDir)
		results.outcomes[res.Row.Outcome]++
		results.sample.Add(res.Evidence)
		reuse.Add(res.Evidence, res.Row.Observed)
		// With what this run has taught about the failure, more runs may count.
		t.Target, t.Rate = results.sample.Target, results.sample.Rate()
		t.Inconclusive = results.outcomes.Made() - t.Rate.Runs
		res.Row.Observed, _ = t.Target.Observe(res.Evidence)
		res.Print(out, fmt.Sprintf("%3d of %d", results.outcomes.Made(), n+t.Inconclusive))
		if stopReason == "" && !r.runAll {
			if stopReason = r.reasonToStop(t.Rate); stopReason != "" {
				t.Stop()
			}
		}
	}
	c := r.Campaign(time.Time{})
	c.InOrder = true
	terminal.ProgressOf(ctx).ExpectRuns(n)
	err := errors.Join(trial.RunAll(ctx, &c, t), t.Err)
	interrupted := ctx.Err() != nil
	if interrupted {
		fmt.Fprintf(out, "interrupted after %d of %d runs\n", t.Rate.Runs, n)
	} else if stopReason != "" && t.Rate.Runs < n {
		fmt.Fprintf(out, "ended early: %s; use --all to continue\n", stopReason)
	}
	r.printRate(out, results)
	for _, line := range t.OtherFailures() {
		fmt.Fprintln(out, line)
	}
	if warning := reuse.Warning(); warning != "" {
		fmt.Fprintln(out, warning)
	}
	switch {
	case interrupted:
		return results, exit.With(exit.Interrupted, nil)
	case len(results.outcomes) == 0:
		return results, err
	}
	return results, exit.With(exit.CodeFor(results.outcome()), err)
}

// decisiveRuns is how many runs in a row must show the failure to conclude that more than half of
// all runs fail: with a rate of one half, six failures in a row have a probability of 1 in 64. The
// condition is tested only once, after exactly that many runs: testing after every run would raise
// the probability of a false conclusion.
const decisiveRuns = 6

// reasonToStop returns why more runs would not change the conclusion, or "" if they might.
func (r *replay) reasonToStop(rate confidence.Rate) string {
	switch needed := r.baseline.PassesNeeded(); {
	case r.OtherBuild && rate.Failed > 0:
		return "a run of this build showed the failure"
	case r.OtherBuild && needed > 0 && rate.Runs >= needed:
		return fmt.Sprintf("%d passing runs show that this build fails less often than the "+
			"original build", rate.Runs)
	case !r.OtherBuild && rate.Runs == decisiveRuns && rate.Failed == rate.Runs:
		return "the plan shows the failure in most runs"
	}
	return ""
}

// printRate prints the failure rate, and how many passes would show that the bug is fixed.
func (r *replay) printRate(out io.Writer, results *replayResults) {
	rate, what := results.sample.Rate(), "broke a promise"
	if r.Failed() {
		what = "showed the failure: " + r.DisplayName
	}
	fmt.Fprintf(out, "\n%d of %d runs %s\n", rate.Failed, results.outcomes.Made(), what)
	if n := results.outcomes.Made() - rate.Runs; n > 0 {
		fmt.Fprintf(out, "not counted: %s that could not have shown the failure (%s)\n",
			phrase.Count(n, "run"), terminal.SanitizedFirstLine(results.proof.Why))
	}
	if rate.Runs == 0 || r.Config.Control != "" {
		return
	}
	if low, high := rate.Interval(); !r.OtherBuild || r.runAll && rate.Failed > 0 {
		fmt.Fprintf(out, "rate %.0f %%; with 95 %% confidence between %.1f and %.1f %%\n",
			100*rate.Share(), 100*low, 100*high)
	}
	switch needed := r.baseline.PassesNeeded(); {
	case !r.OtherBuild && rate.Failed > 0:
		fmt.Fprintf(out, "proving a fix needs %d runs without a failure\n", rate.PassesNeeded())
	case rate.Failed > 0:
		fmt.Fprintln(out, "not fixed")
	case needed == 0 && r.Failed() && !r.KnowsBuilds():
		fmt.Fprintln(out, "cannot tell whether it is fixed: the failure rate on this cluster is unknown")
	case !r.OtherBuild:
	case needed == 0:
		fmt.Fprintln(out, "cannot tell whether it is fixed: the failure rate of the original build is "+
			"not\nknown; replay the run on that build first")
	case rate.Runs < needed:
		fmt.Fprintf(out, "not proven fixed yet: the original build failed in %v, so a fix needs %d "+
			"passes,\n%d more\n", r.baseline, needed, needed-rate.Runs)
	default:
		fmt.Fprintf(out, "fixed: the original build failed in %v; the chance that it would pass this "+
			"many runs\nis below 1 in 200\n", r.baseline)
	}
}
