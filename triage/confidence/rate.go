package confidence

import (
	"fmt"
	"regexp"
	"strconv"

	"gonum.org/v1/gonum/mathext"

	"github.com/raftcheck/raftcheck/triage/failure"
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

// Add counts a run, unless it was inconclusive.
func (r *Rate) Add(o failure.Observation) {
	if o == failure.Shown {
		r.Failed++
	}
	if o == failure.Shown || o == failure.Passed {
		r.Runs++
	}
}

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

// ThreeNights is roughly how many replays of saved plans fit into three one-hour nights.
const ThreeNights = 250

// PassesNeeded returns how many passes in a row show that a failure with this rate is fixed, or 0
// if no run failed. A build with the bug passes that often with a probability below 1 in 200.
func (r Rate) PassesNeeded() int { return r.PassesGiven(1, false) }

// PassesAfterRelapse is [Rate.PassesNeeded] for a failure that recurred after some passes had
// counted towards a fix. Its plan is repeated every night, and each night is another chance to pass
// by luck, so the accepted probability is far lower. The increase is capped at the runs of about
// three nights, so that a real fix is still confirmed soon.
func (r Rate) PassesAfterRelapse() int { return r.PassesGiven(1, true) }

// PassesGiven is [Rate.PassesNeeded] or [Rate.PassesAfterRelapse] for a build that has also passed
// an independent test. chance is the probability that a build with the bug passes that test.
func (r Rate) PassesGiven(chance float64, relapsed bool) int {
	passes := r.passesFor(1.0 / 200 / chance)
	if relapsed {
		return max(passes, min(r.passesFor(1e-5/chance), ThreeNights))
	}
	return passes
}

// passesFor returns the smallest n, up to [MaxRuns], for which a build with the bug passes n runs
// in a row with less than this probability. This is the only rule for "fixed".
//
// A few runs measure a rate only roughly, so (1-rate)^n would be too optimistic: after 10 failures
// in 10 runs, it would accept a single pass. So the probability that the next run passes follows
// Laplace's rule of succession, which also counts the runs that have passed since.
func (r Rate) passesFor(probability float64) (n int) {
	for pAllPass := 1.0; r.Failed > 0 && pAllPass >= probability && n < MaxRuns; n++ {
		pAllPass *= float64(r.Runs-r.Failed+n+1) / float64(r.Runs+n+2)
	}
	return n
}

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
