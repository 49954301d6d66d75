package compare

import (
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// objection is a reason why NEW is not cleared, with what the user should do about it.
type objection struct {
	// proven reports that NEW is shown to be worse. Otherwise evidence is missing.
	proven bool
	// reason is a sentence without its full stop, and example the headline of a run that shows it.
	reason, example string
	// advice is a sentence. It may refer to command, and to pages, which are reports of runs.
	advice, command string
	pages           []link
	// needs is zero unless a longer comparison may remove the objection.
	needs effort
}

// effort has values for --budget and --pairs.
type effort struct {
	budget time.Duration
	pairs  int
}

// link is the path of a run's report, which may end in an anchor.
type link struct{ Text, Path string }

// object records an objection.
func (r *comparison) object(o objection) { r.objections = append(r.objections, o) }

// decisive returns the objections that explain the verdict. Missing evidence does not matter once
// NEW is shown to be worse.
func (r *comparison) decisive() []objection {
	return slices.DeleteFunc(slices.Clone(r.objections),
		func(o objection) bool { return r.Verdict == noWorse || o.proven != (r.Verdict == worse) })
}

// explain sets the decision and its reason. decisions has the words for each verdict.
func (r *comparison) explain(decisions map[string]string) {
	r.Decision, r.Reason = decisions[r.Verdict], "NEW is no worse than OLD"
	if all := r.decisive(); len(all) > 0 {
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

// interruption returns the objection to a comparison that the user has ended.
func interruption(opts Options) objection {
	return objection{reason: "The comparison was interrupted", needs: effort{opts.Budget, opts.Pairs}}
}

// objection returns the objection of a failure that is worse in NEW, or undecided.
func (f failureChange) objection(opts Options) objection {
	counts := fmt.Sprintf("NEW showed it in %d of %s, OLD in %d of %d", f.NewShown,
		phrase.Count(f.NewRuns, "run"), f.OldShown, f.OldRuns)
	o := objection{proven: f.Worse && !f.isReason, example: f.Headline, command: f.Replay,
		pages:  []link{{"Open the report of this run", f.Page}},
		advice: "Fix the bug in NEW, then compare the builds again. Replay the failing run with:"}
	switch {
	case f.isReason:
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
		if opts.Search && f.whyOpen == "" {
			o.needs = opts.twiceTheBudget()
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
			advice: "Fix the bug in NEW, then compare the builds again. Replay the failing run with:"}
	}
	o := objection{
		reason: fmt.Sprintf("The regression file %s did not finish: %s", f.File, f.trial.Shortfall()),
		advice: "Check that the file's faults and workload can run on NEW, then compare again."}
	if !f.trial.IsOver() {
		o.needs = opts.twiceTheBudget()
	}
	return o
}

// objectToFigures adds an objection for each figure that is worse, and for speed and failover if
// they are undecided. speed is the verdict on speed, and needs is what would settle it.
func (r *comparison) objectToFigures(speed string, needs effort, f *failoverResult, opts Options) {
	r.objectIfWorse("NEW is slower than OLD", r.Figures)
	r.objectIfWorse("Failover is slower in NEW", f.figures)
	if speed == tooFew {
		r.object(objection{reason: phrase.Capitalize(r.whySpeedIsOpen()), needs: needs,
			advice: phrase.Capitalize(r.remedy()) + "."})
	}
	if f.Verdict == tooFew {
		r.object(objection{reason: "Failover is undecided: " + f.whyOpen, needs: f.needs(opts),
			advice: phrase.Capitalize(f.remedy(opts)) + "."})
	}
}

func (r *comparison) objectIfWorse(claim string, figures []figureChange) {
	for _, f := range figures {
		if f.Worse {
			r.object(objection{proven: true, pages: f.worstPair(),
				reason: fmt.Sprintf("%s: the %s went from %s to %s (%+.0f %%; the tolerance is %.4g %%)",
					claim, f.label, f.format(f.Old), f.format(f.Paired), 100*f.Change, 100*r.Tolerance),
				advice: "Find the cause of the slowdown, or accept it with a larger --tolerance. Replay " +
					"the run in which NEW was furthest behind with:",
				command: run.ReplayCommand(f.Runs[newSide])})
		}
	}
}

// speedNeeds returns the effort that may settle speed, given a budget that has time for its pairs.
func (r *comparison) speedNeeds(budget time.Duration) effort {
	switch pairs := r.pairsToSettle(); {
	case r.Undecided > r.Pairs && !r.OutOfBudget, pairs > MaxPairs:
		return effort{}
	case !r.OutOfBudget:
		return effort{pairs: pairs}
	default:
		return effort{budget, pairs}
	}
}

// nextStep returns what the user should do about the first decisive objection. If that is a longer
// comparison, the command is meant to remove the other objections too.
func (r *comparison) nextStep(opts Options) (advice, command string) {
	all := r.decisive()
	if len(all) == 0 {
		return "", ""
	}
	most := effort{opts.Budget, opts.Pairs}
	for _, o := range all {
		most = effort{max(most.budget, o.needs.budget), max(most.pairs, o.needs.pairs)}
	}
	if all[0].needs == (effort{}) {
		return all[0].advice, all[0].command
	}
	if command = r.command; most.budget%time.Minute != 0 {
		command += fmt.Sprintf(" --budget %v", most.budget)
	} else if most.budget > 0 {
		command += fmt.Sprintf(" --budget %.0fm", most.budget.Minutes())
	}
	if opts.AllPairs || most.pairs > opts.Pairs {
		command += fmt.Sprintf(" --pairs %d", most.pairs)
	}
	advice = "There is too little evidence to clear or to reject NEW. Rerun the comparison"
	if all[0].example != "" {
		advice = "Read the report of the failing run. To get a decision, rerun the comparison"
	}
	if most.budget > opts.Budget {
		advice += fmt.Sprintf(" with a larger budget than %v", opts.Budget)
	} else if most.pairs > opts.Pairs {
		advice += " with more pairs of runs"
	}
	return advice + ":", command
}
