package confidence

import (
	"fmt"
	"math"
	"regexp"
	"strconv"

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
	if r.Failed > 0 {
		low = boundary(func(p float64) bool { return 1-binomialCDF(r.Failed-1, r.Runs, p) < tail })
	}
	if r.Failed < r.Runs {
		high = boundary(func(p float64) bool { return binomialCDF(r.Failed, r.Runs, p) > tail })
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
	return r.Failed >= fewestRuns && 1-binomialCDF(r.Failed-1, r.Runs, usualShare) < 0.025
}

// boundary returns the point between 0 and 1 at which isBelow turns from true to false.
func boundary(isBelow func(float64) bool) float64 {
	low, high := 0.0, 1.0
	for range 60 {
		if mid := (low + high) / 2; isBelow(mid) {
			low = mid
		} else {
			high = mid
		}
	}
	return low
}

// binomialCDF returns the probability of at most k events in n trials.
func binomialCDF(k, n int, p float64) float64 {
	sum := 0.0
	all, _ := math.Lgamma(float64(n + 1))
	for i := range k + 1 {
		a, _ := math.Lgamma(float64(i + 1))
		b, _ := math.Lgamma(float64(n - i + 1))
		sum += math.Exp(all - a - b + float64(i)*math.Log(p) + float64(n-i)*math.Log1p(-p))
	}
	return min(sum, 1)
}
