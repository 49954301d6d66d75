package compare

import (
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// objection is a reason why NEW may not ship, with what the user should do about it.
type objection struct {
	// proven reports that NEW is shown to be worse. Otherwise evidence is missing.
	proven bool
	// reason is a sentence without its full stop, and example the headline of a run that shows it.
	reason, example string
	// advice is a sentence. It may refer to command, and to pages, which are reports of runs.
	advice, command string
	pages           []link
	// requiredEffort estimates how long a comparison must be to remove the objection. It is zero if
	// more runs would not help.
	requiredEffort effort
}

// effort is the size of a comparison, as values for --budget and --pairs.
type effort struct {
	budget time.Duration
	pairs  int
}

// link points to a run's report. Path may end in an anchor.
type link struct{ Text, Path string }

// fixBugAdvice is the advice for a failure of NEW. The command that replays it follows.
const fixBugAdvice = "Fix the bug in NEW, then compare the builds again. " +
	"Replay the failing run with:"

// addObjection records an objection.
func (r *comparison) addObjection(o objection) { r.objections = append(r.objections, o) }

// decisiveObjections returns the objections that explain the verdict. Missing evidence does not
// matter once NEW is shown to be worse.
func (r *comparison) decisiveObjections() []objection {
	return slices.DeleteFunc(slices.Clone(r.objections),
		func(o objection) bool { return r.Verdict == noWorse || o.proven != (r.Verdict == worse) })
}

// setDecision sets the decision and its reason. decisions has the words for each verdict.
func (r *comparison) setDecision(decisions map[string]string) {
	r.Decision, r.Reason = decisions[r.Verdict], "NEW is no worse than OLD"
	if all := r.decisiveObjections(); len(all) > 0 {
		r.Reason = all[0].reason
	} else if shared := r.failuresOfNew(); len(shared) > 0 {
		r.Reason += ". Failing in both builds: " + shared[0].DisplayName
		if len(shared) > 1 {
			r.Reason += " and " + phrase.Count(len(shared)-1, "other failure")
		}
	}
}

// failuresOfNew returns the failures, without those that only OLD has shown.
func (r *comparison) failuresOfNew() []failureChange {
	return slices.DeleteFunc(slices.Clone(r.Failures),
		func(f failureChange) bool { return f.status == onlyInOld })
}

// twiceTheBudget is the effort that is advised where there is no better estimate.
func (o Options) twiceTheBudget() effort {
	return effort{budget: (2*o.Budget + time.Minute - 1).Truncate(time.Minute)}
}

// interruptObjection returns the objection to a comparison that the user has ended.
func interruptObjection(opts Options) objection {
	return objection{reason: "The comparison was interrupted",
		requiredEffort: effort{opts.Budget, opts.MaxPairs}}
}

// objection returns the objection of a failure that is worse in NEW, or undecided.
func (f failureChange) objection(opts Options) objection {
	counts := fmt.Sprintf("NEW showed it in %d of %s, OLD in %d of %d", f.NewShown,
		phrase.Count(f.NewRuns, "run"), f.OldShown, f.OldRuns)
	o := objection{proven: f.Worse && !f.isNoVerdictReason, example: f.Headline, command: f.Replay,
		pages:  []link{{"Open the report of this run", f.Page}},
		advice: fixBugAdvice}
	switch {
	case f.isNoVerdictReason:
		o.reason = "Runs of NEW keep ending without a verdict: " + f.DisplayName
		o.advice = "Remove the cause, then compare the builds again. Replay such a run with:"
	case f.status == newInBuild:
		o.reason = fmt.Sprintf("NEW has a failure that OLD never showed: %s. %s", f.title(), counts)
	case f.Worse:
		o.reason = fmt.Sprintf("A failure is more frequent in NEW: %s. %s", f.title(), counts)
	default:
		o.reason = "NEW has a failure that may be a regression: " + f.title()
		if f.NewRuns > 0 {
			o.reason += ". On the same plans, " + counts + "; that is too few to decide"
		}
		o.advice = "Find out whether this failure should stop the release. Replay the failing run with:"
		if opts.Search && f.whyUndecided == "" {
			o.requiredEffort = opts.twiceTheBudget()
		}
	}
	return o
}

// objection returns the objection of a regression file that has failed, or is not finished.
func (f *regressionFile) objection(opts Options) objection {
	if f.Result == fileFailed {
		return objection{proven: true, example: f.Headline, command: run.ReplayCommand(f.Run),
			reason: "The failure of the regression file " + f.File + " is back in NEW",
			pages:  []link{{"Open the report of this run", f.page()}},
			advice: fixBugAdvice}
	}
	o := objection{
		reason: fmt.Sprintf("The regression file %s did not finish: %s", f.File, f.trial.Shortfall()),
		advice: "Check that the file's faults and workload can run on NEW, then compare again."}
	if !f.trial.IsOver() {
		o.requiredEffort = opts.twiceTheBudget()
	}
	return o
}

// addMetricObjections adds an objection for each metric that is worse, and for speed and failover
// if they are undecided. speed is the verdict on speed, and speedEffort is the effort that would
// decide it.
func (r *comparison) addMetricObjections(
	speed string, speedEffort effort, f *failoverResult, opts Options,
) {
	r.objectIfWorse("NEW is slower than OLD", r.Metrics)
	r.objectIfWorse("Failover is slower in NEW", f.metrics)
	if speed == tooFew {
		r.addObjection(objection{reason: phrase.Capitalize(r.whySpeedIsUndecided()),
			requiredEffort: speedEffort,
			advice:         phrase.Capitalize(r.remedy()) + "."})
	}
	if f.Verdict == tooFew {
		r.addObjection(objection{reason: "Failover is undecided: " + f.whyUndecided,
			requiredEffort: f.requiredEffort(opts),
			advice:         phrase.Capitalize(f.remedy(opts)) + "."})
	}
}

// objectIfWorse adds an objection for each metric that is worse in NEW. Its reason begins with
// claim.
func (r *comparison) objectIfWorse(claim string, metrics []metricChange) {
	for _, m := range metrics {
		if m.Worse {
			r.addObjection(objection{proven: true, pages: m.worstPair(),
				reason: fmt.Sprintf("%s: the %s went from %s to %s (%+.0f %%; the tolerance is %.4g %%)",
					claim, m.label, m.format(m.Old), m.format(m.EstimatedNew), 100*m.Change, 100*r.Tolerance),
				advice: "Find the cause of the slowdown, or accept it with a larger --tolerance. Replay " +
					"the run in which NEW was furthest behind with:",
				command: run.ReplayCommand(m.Runs[newSide])})
		}
	}
}

// effortToDecideSpeed returns the effort that may decide speed, or zero if more pairs would not
// help. budget is the budget to advise if the comparison ran out of time.
func (r *comparison) effortToDecideSpeed(budget time.Duration) effort {
	switch pairs := r.pairsToDecide(); {
	case r.Undecided > r.Pairs && !r.OutOfBudget, pairs > MaxPairs:
		return effort{}
	case !r.OutOfBudget:
		return effort{pairs: pairs}
	default:
		return effort{budget, pairs}
	}
}

// nextStep returns what the user should do about the first decisive objection. If the advice is to
// compare for longer, the command has the largest effort that any objection requires.
func (r *comparison) nextStep(opts Options) (advice, command string) {
	all := r.decisiveObjections()
	if len(all) == 0 {
		return "", ""
	}
	largest := effort{opts.Budget, opts.MaxPairs}
	for _, o := range all {
		largest = effort{max(largest.budget, o.requiredEffort.budget),
			max(largest.pairs, o.requiredEffort.pairs)}
	}
	if all[0].requiredEffort == (effort{}) {
		return all[0].advice, all[0].command
	}
	command = r.command
	if largest.budget%time.Minute != 0 {
		command += fmt.Sprintf(" --budget %v", largest.budget)
	} else if largest.budget > 0 {
		command += fmt.Sprintf(" --budget %.0fm", largest.budget.Minutes())
	}
	if opts.AllPairs || largest.pairs > opts.MaxPairs {
		command += fmt.Sprintf(" --pairs %d", largest.pairs)
	}
	advice = "There is too little evidence to clear or to reject NEW. Rerun the comparison"
	if all[0].example != "" {
		advice = "Read the report of the failing run. To get a decision, rerun the comparison"
	}
	if largest.budget > opts.Budget {
		advice += fmt.Sprintf(" with a larger budget than %v", opts.Budget)
	} else if largest.pairs > opts.MaxPairs {
		advice += " with more pairs of runs"
	}
	return advice + ":", command
}
