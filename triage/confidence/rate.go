package confidence

import (
	"fmt"
	"math"
	"regexp"
	"sort"
	"strconv"

	"gonum.org/v1/gonum/mathext"
)

// Rate says that Failed of Runs runs showed a failure. It counts only runs that could have shown
// the failure.
type Rate struct {
	Failed int `json:"failed"`
	Runs   int `json:"runs"`
}

func (r Rate) String() string { return fmt.Sprintf("%d of %d", r.Failed, r.Runs) }

// rateText matches "7 of 10" and "7/10".
var rateText = regexp.MustCompile(`^(\d{1,6})\s*(?:of|/)\s*(\d{1,6})$`)

// ParseRate parses a text such as "7 of 10". At least one run must have failed.
func ParseRate(text string) (r Rate, err error) {
	if m := rateText.FindStringSubmatch(text); m != nil {
		r.Failed, _ = strconv.Atoi(m[1]) // both are short numbers
		r.Runs, _ = strconv.Atoi(m[2])
	}
	if r.Failed < 1 || r.Failed > r.Runs {
		return Rate{}, fmt.Errorf("%q: want the number of failed runs and the number of all runs, "+
			"such as 7 of 10", text)
	}
	return r, nil
}

// Plus returns the rate of the runs of both.
func (r Rate) Plus(o Rate) Rate { return Rate{r.Failed + o.Failed, r.Runs + o.Runs} }

// Share returns the share of the runs that failed, or 0 if there were no runs.
func (r Rate) Share() float64 { return float64(r.Failed) / float64(max(r.Runs, 1)) }

// Interval returns the exact 95 % confidence interval of the rate (Clopper and Pearson, Biometrika
// 1934): the rates at which this many failures or more, and this many or fewer, have a probability
// of 2.5 %.
func (r Rate) Interval() (low, high float64) {
	const tail = 0.025
	low, high = 0, 1
	failed, passed := r.counts()
	if failed > 0 {
		low = mathext.InvRegIncBeta(failed, passed+1, tail)
	}
	if passed > 0 {
		high = mathext.InvRegIncBeta(failed+1, passed, 1-tail)
	}
	return low, high
}

// MaxRuns is the largest number of runs that a proof may take.
const MaxRuns = 10000

// ChanceLimit is the accepted probability that a build with the bug passes for a fix.
const ChanceLimit = 1.0 / 200

// PassesNeeded is [Rate.PassesFor] with the [ChanceLimit].
func (r Rate) PassesNeeded() int { return r.PassesFor(ChanceLimit) }

// PassesFor returns the smallest n, up to [MaxRuns], for which a build with the bug passes n runs
// in a row with less than this probability, or 0 if no run failed.
func (r Rate) PassesFor(probability float64) int {
	if r.Failed < 1 {
		return 0
	}
	return sort.Search(MaxRuns, func(n int) bool { return r.ChanceOfPasses(n) < probability })
}

// ChanceOfPasses returns the probability that a build with the bug passes n runs in a row.
//
// A few runs measure a rate only roughly, so (1-rate)^n would be too optimistic: after 10 failures
// in 10 runs, it would accept a single pass. So the probability that the next run passes follows
// Laplace's rule of succession, which also counts the runs that have passed since.
func (r Rate) ChanceOfPasses(n int) float64 {
	failed, passed := r.counts()
	return math.Exp(mathext.Lbeta(failed+1, passed+1+float64(n)) - mathext.Lbeta(failed+1, passed+1))
}

// IsFutile reports whether to stop repeating a plan because too many of its runs were inconclusive.
// The limit is eight such runs, plus four for each conclusive run, so that a plan whose faults
// seldom take effect is not abandoned while it still makes progress.
func IsFutile(inconclusive, conclusive int) bool { return inconclusive >= 8+4*conclusive }

// Recurs reports whether runs end without a verdict for the same reason too often to be chance. For
// this method, r.Failed must count those runs. Even a correct store has a few such runs in a
// hundred, so Recurs is a one-sided binomial test against a share of 5 %.
func (r Rate) Recurs() bool {
	const usualShare, fewestRuns = 0.05, 3
	failed, passed := r.counts()
	return failed >= fewestRuns && mathext.RegIncBeta(failed, passed+1, usualShare) < 0.025
}

// counts returns the failed and the passed runs. They are never negative, even for the rate in a
// damaged file, since the beta functions would panic.
func (r Rate) counts() (failed, passed float64) {
	return max(float64(r.Failed), 0), max(float64(r.Runs-r.Failed), 0)
}
