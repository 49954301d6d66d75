package reproduce

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/raftcheck/raftcheck/campaign/trial"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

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
			q, err := r.env.Request(r.ToRun())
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
	case results.outcome() == failure.Valid && r.leavesFixOpen(results.sample.Rate()):
		return results, exit.With(exit.Unknown, err)
	}
	return results, exit.With(exit.CodeFor(results.outcome()), err)
}

// leavesFixOpen reports whether runs of another build, which all passed, fail to prove a fix.
func (r *replay) leavesFixOpen(rate confidence.Rate) bool {
	needed := r.baseline.counts().PassesNeeded()
	return r.Failed() && r.OtherBuild && (r.hasFailed || needed == 0 || rate.Runs < needed)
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
