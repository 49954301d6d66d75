package compare

import (
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// result is the answer to one question of a comparison, such as whether a failure is new. The
// verdict and all formats are derived from a list of results.
type result struct {
	// part is the row of the page's overview, or "". inUpgrade adds the result to upgradesPart too.
	part      string
	inUpgrade bool
	// name is the name of the JUnit case.
	name    string
	outcome outcome
	// label is the outcome in a word or two.
	label string
	// text says what was observed. Where it stands alone, it follows subject, unless that is "".
	subject, text string
	// reason is a sentence without its full stop that says why NEW may not ship. Like advice, it is
	// used only if the outcome is failed or undecided.
	reason string
	advice advice
	// failure is set if the result is about a failure.
	failure *failureChange
}

// The parts of a comparison.
const (
	failuresPart = "Failures"
	filesPart    = "Regression files"
	upgradesPart = "Upgrades"
	speedPart    = "Speed"
	failoverPart = "Failover"
)

// outcome is what a result means for NEW. Lower values need more attention.
type outcome int

const (
	failed    outcome = iota // NEW is shown to be worse
	undecided                // NEW is not cleared, since evidence is missing
	tolerated                // something is amiss, but it does not count against NEW
	untested                 // evidence is missing, but the verdict does not need it
	passed
)

// advice is what the user should do about a result.
type advice struct {
	// text has whole sentences, and may refer to command.
	text, command string
	// example is the headline of a failing run, and pages are the reports of runs.
	example string
	pages   []link
	// effort estimates how long a comparison must be to decide the result. It is zero if more runs
	// would not help; otherwise [gate.nextStep] supplies the text and the command.
	effort effort
}

// effort is the size of a comparison, as values for --budget and --pairs.
type effort struct {
	budget time.Duration
	pairs  int
}

// link points to a run's report. Path may end in an anchor.
type link struct{ Text, Path string }

// twiceTheBudget is the effort that is advised where there is no better estimate.
func (o Options) twiceTheBudget() effort {
	return effort{budget: (2*o.Budget + time.Minute - 1).Truncate(time.Minute)}
}

// tooNoisyAdvice is the advice for a metric that [MaxPairs] pairs cannot decide.
const tooNoisyAdvice = "Use a quieter machine, or a larger --tolerance."

// fixBugAdvice returns the advice for a run in which NEW has failed.
func fixBugAdvice(headline, page, replay string) advice {
	return advice{
		text:    "Fix the bug in NEW, then compare the builds again. Replay the failing run with:",
		command: replay, example: headline, pages: []link{{"Open the report of this run", page}}}
}

// line returns the text with its subject.
func (r result) line() string {
	if r.subject == "" {
		return r.text
	}
	return r.subject + ": " + r.text
}

// worst returns the results with the outcome that needs the most attention.
func worst(results []result) []result {
	least := passed
	for _, r := range results {
		least = min(least, r.outcome)
	}
	return slices.DeleteFunc(slices.Clone(results), func(r result) bool { return r.outcome != least })
}

// objections returns the results that keep NEW from shipping. Missing evidence does not matter once
// NEW is shown to be worse.
func (r *comparison) objections() []result {
	return slices.DeleteFunc(worst(r.results),
		func(res result) bool { return res.outcome > undecided })
}

// conclude derives the verdict and its reason from the results.
func (r *comparison) conclude() {
	r.Worse = r.brokenPromises()
	var shared []string
	for _, res := range r.results {
		switch {
		case res.outcome == failed:
			r.Worse = append(r.Worse, res.line())
		case res.outcome == undecided:
			r.Open = append(r.Open, res.line())
		case res.outcome == tolerated && res.failure != nil:
			shared = append(shared, res.failure.DisplayName)
		}
	}
	r.Verdict, r.Reason = noWorse, "NEW is no worse than OLD"
	if all := r.objections(); len(all) > 0 {
		r.Verdict, r.Reason = []string{failed: worse, undecided: tooFew}[all[0].outcome], all[0].reason
	} else if len(shared) > 0 {
		r.Reason += ". Failing in both builds: " + shared[0]
		if len(shared) > 1 {
			r.Reason += " and " + phrase.Count(len(shared)-1, "other failure")
		}
	}
	r.Decision = verdicts[r.Verdict].withoutSearch
	if all := r.objections(); len(all) > 0 && all[0].label == lostEvidence {
		r.Decision = verdicts[r.Verdict].withSearch // more runs would not help
	}
	if r.hasSearch() {
		r.Decision = verdicts[r.Verdict].withSearch
		r.Answer, r.Evidence = r.answer(), r.evidence()
	}
}

// nextStep returns what the user should do about the first objection. If the advice is to compare
// for longer, the command has the largest effort that any objection requires.
func (g *gate) nextStep(objections []result) advice {
	if len(objections) == 0 {
		return advice{}
	}
	next, opts := objections[0].advice, g.opts
	if next.effort == (effort{}) {
		return next
	}
	largest := effort{opts.Budget, opts.MaxPairs}
	for _, o := range objections {
		largest.budget = max(largest.budget, o.advice.effort.budget)
		largest.pairs = max(largest.pairs, o.advice.effort.pairs)
	}
	next.command = g.command
	if largest.budget%time.Minute != 0 {
		next.command += fmt.Sprintf(" --budget %v", largest.budget)
	} else if largest.budget > 0 {
		next.command += fmt.Sprintf(" --budget %.0fm", largest.budget.Minutes())
	}
	if opts.AllPairs || largest.pairs > opts.MaxPairs {
		next.command += fmt.Sprintf(" --pairs %d", largest.pairs)
	}
	next.text = "There is too little evidence to clear or to reject NEW. Rerun the comparison"
	if next.example != "" {
		next.text = "Read the report of the failing run. To get a decision, rerun the comparison"
	}
	if largest.budget > opts.Budget {
		next.text += fmt.Sprintf(" with a larger budget than %v", opts.Budget)
	} else if largest.pairs > opts.MaxPairs {
		next.text += " with more pairs of runs"
	}
	next.text += ":"
	return next
}
