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
	"strconv"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign/trial"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/terminal"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/setup/catalog"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/text/shell"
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
	// Command is the user's command, for a shell.
	Command string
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
	r.noteEditedSystem(opts.Command)
	if opts.ExactTargets {
		// A story names its nodes by their roles.
		r.Schedule, r.Story = r.Schedule.Exactly(r.History), nil
	}
	r.noEarlyStop = opts.NoEarlyStop
	if r.Config.Control != "" {
		// There is no fix to prove and no plan to search for. The plan is not cut, since a shorter run
		// may end before the misbehaviour is injected.
		r.OtherBuild, r.Target = false, failure.Target{}
		_, err := r.run(ctx, opts.Runs)
		return err
	}
	r.PrintTarget(env.Stdout)
	if r.ReplaysStory() {
		fmt.Fprintf(env.Stdout, "each run repeats the recorded %v\n", r.Story)
	}
	r.measured = Measured{ExactTargets: opts.ExactTargets, Story: r.ReplaysStory(),
		OtherSystem: r.Config.SystemSpec != r.Saved.SystemSpec}
	if runtime := cmp.Or(r.Config.Runtime, "docker"); runtime != cmp.Or(r.Saved.Runtime, "docker") {
		r.measured.Runtime = runtime
	}
	if r.series, err = r.readSeries(saved); err != nil {
		return exit.With(exit.Usage, err)
	}
	stateFails, err := r.runSavedStates(ctx, saved)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	r.useBaseline()
	if r.OtherBuild && opts.UntilProved && !opts.NoEarlyStop {
		opts.Runs = cmp.Or(r.baseline.counts().PassesNeeded(), opts.Runs)
	}
	runs, err := r.run(ctx, opts.Runs)
	measured := runs.sample.Rate()
	isBuildKnown := !r.OtherBuild || len(r.measured.Builds) > 0
	if measured.Runs > 0 && isBuildKnown {
		if err := r.saveRate(saved); err != nil {
			terminal.PrintNotes(env.Stderr, []string{"the rate was not saved: " + err.Error()})
		}
	}
	needsSearch := r.Failed() && !r.OtherBuild && measured.Runs > 0 && measured.Failed == 0
	switch {
	case stateFails && ctx.Err() == nil:
		return exit.With(exit.Invalid, nil)
	case !needsSearch || ctx.Err() != nil || !r.Rights().CreatesNodes:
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
	noEarlyStop    bool
	// series has the earlier measurements that apply to this replay. baseline is the rate against
	// which a fix is proved, and measured is the rate of this replay.
	series             []Measured
	baseline, measured Measured
	// testsFix reports that one failure, or enough passes, decide the replay. Otherwise it measures a
	// rate. hasFailed reports that the replay tests another build, which has shown the failure before.
	testsFix, hasFailed bool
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
	if r.env, err = plan.AllowMaintenance(env); err != nil {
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

// noteEditedSystem says if the system file is no longer the one that the saved run used.
func (r *replay) noteEditedSystem(command string) {
	path := r.Config.System
	if r.Options.System != "" || !catalog.IsFile(path) {
		return
	}
	if text, err := config.ReadText(path); err == nil && text != r.Config.SystemSpec {
		fmt.Fprintln(r.env.Stderr, terminal.Sanitize(path+" has changed since the run; using the run's "+
			"copy of this system file; to use the new file, run:"))
		fmt.Fprintln(r.env.Stderr, terminal.Sanitize("  "+command+" --system "+shell.Quote(path)))
	}
}

// useBaseline adopts the rate and the optional faults from earlier replays. It also cuts off the
// end of the plan.
func (r *replay) useBaseline() {
	r.baseline = baselineOf(r.series)
	if !r.KnowsBuilds() {
		// A running cluster may be redeployed at any time. So the first replay that shows the failure
		// measures the rate, and later replays are taken to test a fix.
		terminal.PrintNotes(r.env.Stderr, []string{"raftcheck cannot tell which build a running " +
			"cluster has, so it may differ from the build of the saved run"})
		r.OtherBuild = r.OtherBuild || r.baseline.Invalid > 0
	}
	until := r.Target.FirstSeen(r.Evidence)
	r.Target.Others = collect.Distinct(slices.Concat(r.Target.Others, r.baseline.Others))
	r.Target.Faults = without(r.Target.Faults, r.baseline.Optional)
	if r.OtherBuild && r.baseline.Invalid == 0 {
		terminal.PrintNotes(r.env.Stderr, []string{"the failure rate is not known yet, so " +
			"valid runs will not prove a fix"})
	} else if r.OtherBuild { // the rate depends on the length of the plan
		until = r.baseline.Until
	}
	r.testsFix = r.OtherBuild && (r.baseline.Invalid > 0 || !r.KnowsBuilds())
	r.measured.Until = r.Cut(until)
	r.measured.OtherBuild = r.OtherBuild
}

// record updates r.measured after a run. It takes the builds from the run's report, since a build
// that raftcheck compiles cannot be identified before a run.
func (r *replay) record(res trial.Run, sample *confidence.Sample) {
	m, counted := &r.measured, NewMeasured(r.Evidence, sample.Target, sample.Rate())
	m.Invalid, m.Valid = counted.Invalid, counted.Valid
	m.Optional, m.Others = counted.Optional, counted.Others
	if r.OtherBuild && r.KnowsBuilds() && res.Report != nil {
		m.Builds = res.Report.Run.Builds
		r.hasFailed = r.hasFailedBefore(m.Builds)
		r.testsFix = r.testsFix && !r.hasFailed
	}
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
			q, err := r.env.Request(r.Input())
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
		r.record(res, &results.sample)
		number := "-" // another run replaces this one
		if res.Row.Observed != failure.Inconclusive {
			number = strconv.Itoa(t.Rate.Runs)
		}
		res.Print(out, fmt.Sprintf("%3s of %d", number, n))
		if stopReason == "" && !r.noEarlyStop {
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
	switch needed := r.baseline.counts().PassesNeeded(); {
	case r.testsFix && rate.Failed > 0:
		return "a run of this build showed the failure"
	case r.testsFix && needed > 0 && rate.Runs >= needed:
		return fmt.Sprintf("%d passing runs show that this build fails less often than %s", rate.Runs,
			r.baseline.buildName())
	case !r.testsFix && rate.Runs == decisiveRuns && rate.Failed == rate.Runs:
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
	stopsAtFailure := r.testsFix && !r.noEarlyStop
	if !r.OtherBuild || rate.Failed > 0 && !stopsAtFailure {
		low, high := rate.Interval()
		fmt.Fprintf(out, "rate %.0f %%; with 95 %% confidence between %.1f and %.1f %%\n",
			100*rate.Share(), 100*low, 100*high)
	}
	if r.OtherBuild && rate.Failed > 0 {
		fmt.Fprintln(out, "not fixed")
	}
	switch before, needed := r.baseline.counts(), r.baseline.counts().PassesNeeded(); {
	case rate.Failed > 0 && (!r.OtherBuild || r.KnowsBuilds()):
		fmt.Fprintf(out, "proving a fix needs %d runs without a failure\n",
			baselineOf(append(r.series, r.measured)).counts().PassesNeeded())
	case rate.Failed > 0: // "not fixed" says it all
	case r.hasFailed:
		fmt.Fprintln(out, "not fixed: this build has shown the failure before")
	case needed == 0 && r.Failed() && !r.KnowsBuilds():
		fmt.Fprintln(out, "cannot tell whether it is fixed: the failure rate on this cluster is unknown")
	case !r.OtherBuild: // there is no fix to judge
	case needed == 0:
		fmt.Fprintln(out, "cannot tell whether it is fixed: the failure rate is not known; first replay "+
			"the run\non any build that has the bug")
	case rate.Runs < needed:
		fmt.Fprintf(out, "not proven fixed yet: %s failed in %v, so a fix needs %d passes,\n%d more\n",
			r.baseline.buildName(), before, needed, needed-rate.Runs)
	default:
		fmt.Fprintf(out, "fixed: %s failed in %v; the chance that it would pass this many runs\n"+
			"is below 1 in 200\n", r.baseline.buildName(), before)
	}
}
