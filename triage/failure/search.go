package failure

import (
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// MinRuns is the number of runs with a verdict that a random search needs in order to pass.
const MinRuns = 10

// Shortfall says why the runs of a search are too few for a green result, or returns "". A green
// result requires a verdict from at least minRuns runs, and from at least half of all runs. budget
// is the time that these runs had. If a longer search would be enough, the text suggests a larger
// budget.
func (t Tally) Shortfall(minRuns int, budget time.Duration) string {
	switch decided := t.Decided(); {
	case t.Made() > 0 && decided == 0:
		return "no run had a verdict"
	case 2*decided < t.Made():
		return "most runs had no verdict"
	case decided < minRuns:
		return fmt.Sprintf("%s had a verdict, but the search needs %d (%s)", phrase.Count(decided, "run"),
			minRuns, BudgetAdvice(budget, decided, minRuns))
	}
	return ""
}

// BudgetAdvice suggests a budget for runsNeeded runs, given that runsDone runs fitted into budget.
func BudgetAdvice(budget time.Duration, runsDone, runsNeeded int) string {
	if runsDone == 0 || budget <= 0 {
		return "use a larger --budget"
	}
	return fmt.Sprintf("--budget %.0fm should be enough",
		BudgetFor(budget, runsDone, runsNeeded).Minutes())
}

// BudgetFor returns the budget that [BudgetAdvice] suggests, in whole minutes. runsDone must be
// positive.
func BudgetFor(budget time.Duration, runsDone, runsNeeded int) time.Duration {
	const margin = 1.25
	minutes := math.Ceil(
		budget.Minutes() * margin * float64(max(runsNeeded, runsDone)) / float64(runsDone))
	return time.Duration(minutes) * time.Minute
}

// RuledOut says which failure rate is ruled out by a search whose runs showed no failure.
func (t Tally) RuledOut() string {
	const chance = 0.05
	percent := 100 * (1 - math.Pow(chance, 1/float64(t.Decided())))
	what := "no failure"
	if t[Known] > 0 {
		what = "only known issues"
	}
	return fmt.Sprintf("%s in %s: a bug that occurs in more than %s %% of runs is ruled out (95 %% "+
		"confidence)",
		what, phrase.Count(t.Decided(), "run"), roundedUp(percent))
}

// roundedUp formats a percentage with few digits. A bound is never rounded down.
func roundedUp(percent float64) string {
	scale := 1.0
	for percent*scale < 10 {
		scale *= 10
	}
	return strconv.FormatFloat(math.Ceil(percent*scale)/scale, 'f', -1, 64)
}

// Reason returns the name under which nights track why a run has no verdict, given the run's
// problems. It is zero unless the outcome of the first problem is [Unknown].
func Reason(problems []Problem) cause.ID {
	if len(problems) == 0 || problems[0].Outcome != Unknown {
		return cause.ID{}
	}
	return problems[0].Failure()
}
