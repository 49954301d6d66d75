package reproduce

import (
	"fmt"
	"io"

	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/triage/ledger"
)

// testsFix reports whether one failure, or enough passes, decide the replay. Otherwise it measures
// a rate.
func (r *replay) testsFix() bool {
	return r.OtherBuild && (r.baseline.Needed > 0 || !r.KnowsBuilds()) && !r.hasBug()
}

// decisiveRuns is how many runs in a row must show the failure to conclude that more than half of
// all runs fail: with a rate of one half, six failures in a row have a probability of 1 in 64. The
// condition is tested only once, after exactly that many runs: testing after every run would raise
// the probability of a false conclusion.
const decisiveRuns = 6

// reasonToStop returns why more runs would not change the conclusion, or "" if they might.
func (r *replay) reasonToStop() string {
	switch s := r.status(); {
	case !r.testsFix() && s.Replays.Runs == decisiveRuns && s.Replays.Failed == decisiveRuns:
		return "the plan shows the failure in most runs"
	case r.testsFix() && s.IsShown:
		return "a run of this build showed the failure"
	case r.testsFix() && s.IsFixed():
		_, name := r.baselineRate()
		return fmt.Sprintf("%d passing runs show that this build fails less often than %s", s.Passes,
			name)
	}
	return ""
}

// printResult prints what the runs of the replay have shown. made is their number.
func (r *replay) printResult(out io.Writer, runs ledger.Status, made int) {
	rate, what := runs.Replays, "broke a promise"
	if r.Failed() {
		what = "showed the failure: " + r.DisplayName
	}
	fmt.Fprintf(out, "\n%d of %d runs %s\n", rate.Failed, made, what)
	if n := made - rate.Runs; n > 0 {
		fmt.Fprintf(out, "not counted: %s that could not have shown the failure (%s)\n",
			phrase.Count(n, "run"), terminal.SanitizedFirstLine(runs.Why))
	}
	switch {
	case rate.Runs == 0 || r.Config.Control != "":
	case rate.Failed > 0:
		r.printFailure(out)
	case r.OtherBuild:
		fmt.Fprintln(out, r.describeFix())
	default:
		r.printRate(out)
		if r.Failed() && !r.KnowsBuilds() {
			fmt.Fprintln(out, r.describeFix())
		}
	}
}

func (r *replay) printRate(out io.Writer) {
	rate := r.measured.Rate
	low, high := rate.Interval()
	fmt.Fprintf(out, "rate %.0f %%; with 95 %% confidence between %.1f and %.1f %%\n",
		100*rate.Share(), 100*low, 100*high)
}

// printFailure prints the result of a replay that has shown the failure.
func (r *replay) printFailure(out io.Writer) {
	if !r.testsFix() || r.noEarlyStop { // runs that stop at the first failure measure no rate
		r.printRate(out)
	}
	if r.OtherBuild {
		fmt.Fprintln(out, "not fixed")
	}
	if !r.OtherBuild || r.KnowsBuilds() {
		fmt.Fprintf(out, "proving a fix needs %d runs without a failure\n",
			r.book.With(r.measured).Baseline(r.measured).Needed)
	}
}

// describeFix says whether runs that have all passed prove a fix.
func (r *replay) describeFix() string {
	rate, name := r.baselineRate()
	switch s := r.status(); {
	case r.OtherBuild && r.hasBug():
		return "not fixed: this build has shown the failure before"
	case s.Needed == 0 && r.Failed() && !r.KnowsBuilds():
		return "cannot tell whether it is fixed: the failure rate on this cluster is unknown"
	case s.Needed == 0:
		return "cannot tell whether it is fixed: the failure rate is not known; first replay the run\n" +
			"on any build that has the bug"
	case !s.IsFixed():
		return fmt.Sprintf("not proven fixed yet: %s failed in %v, so a fix needs %d passes,\n%d more",
			name, rate, s.Needed, s.PassesLeft())
	default:
		return fmt.Sprintf("fixed: %s failed in %v; the chance that it would pass this many runs\n"+
			"is below 1 in 200", name, rate)
	}
}
