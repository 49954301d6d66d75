package confidence

import "math"

// Pairs compares how often two builds show a failure. Its evidence is pairs of runs: one plan, on
// the old and on the new build. The zero value has no pairs.
//
// Both questions, "is the new build worse?" and "is it no worse?", are sequential tests by betting
// (Shafer, JRSS A 2021). Each pair multiplies a stake by a factor whose expected value is at most 1
// if the answer is no, whatever the plan. By Ville's inequality the stake then ever reaches x with
// a probability of at most 1/x. So the caller may evaluate the tests after every pair, and may
// switch plans, without raising the error rate.
type Pairs struct {
	// FailureNumber is the position of the failure among all that are compared, from 1.
	FailureNumber int

	// These fields count the pairs by the builds that showed the failure.
	onlyOld, onlyNew, both, neither int
	// provenNoWorse is set once the test for "no worse" succeeds, and is reset if later pairs make the
	// new build look worse.
	provenNoWorse bool
}

const (
	// errorLimit is the accepted probability of a wrong conclusion.
	errorLimit = 0.05
	// RateTolerance defines "no worse": the new build's failure rate must be less than this multiple
	// of the old build's.
	RateTolerance = 3
)

// Add counts a pair in which both runs could have shown the failure.
func (p *Pairs) Add(inOld, inNew bool) {
	switch {
	case inOld && inNew:
		p.both++
	case inOld:
		p.onlyOld++
	case inNew:
		p.onlyNew++
	default:
		p.neither++
	}
	p.provenNoWorse = p.provenNoWorse || p.stakeOnNoWorse() >= 1/errorLimit && p.stakeOnWorse() <= 1
	if p.LooksWorse() { // other plans may tell the builds apart
		p.provenNoWorse = false
	}
}

// Count returns the number of pairs.
func (p *Pairs) Count() int { return p.onlyOld + p.onlyNew + p.both + p.neither }

// Old returns the rate of the failure in the old build.
func (p *Pairs) Old() Rate { return Rate{p.onlyOld + p.both, p.Count()} }

// New returns the rate of the failure in the new build.
func (p *Pairs) New() Rate { return Rate{p.onlyNew + p.both, p.Count()} }

// IsWorse reports whether the new build is shown to have the failure more often. Failure k gets
// 1/(k(k+1)) of the error limit; these shares add up to 1, however many failures there are.
func (p *Pairs) IsWorse() bool {
	k := float64(max(p.FailureNumber, 1))
	return p.stakeOnWorse() >= k*(k+1)/errorLimit
}

// LooksWorse reports whether the pairs suggest a higher rate in the new build. It needs less
// evidence than [Pairs.IsWorse]: equal builds reach a stake of 4 with a probability of at most 1/4.
func (p *Pairs) LooksWorse() bool { return p.stakeOnWorse() >= 4 }

// IsNoWorse reports whether the new build is shown to have the failure less than [RateTolerance]
// times as often, and nothing suggests that it has the failure more often.
func (p *Pairs) IsNoWorse() bool { return p.provenNoWorse }

// stakeOnWorse returns the stake of the test for "worse". In each pair in which only one build
// fails, the test wins its bet if that is the new build, and loses it otherwise.
func (p *Pairs) stakeOnWorse() float64 {
	return meanStake([]float64{0.5, 0.9, 1}, func(bet float64) float64 {
		return logFactor(p.onlyNew, bet) + logFactor(p.onlyOld, -bet)
	})
}

// stakeOnNoWorse returns the stake of the test for "no worse". The test wins RateTolerance times
// its bet when the old build fails, and loses its bet when the new build fails.
func (p *Pairs) stakeOnNoWorse() float64 {
	return meanStake([]float64{0.3, 0.5}, func(bet float64) float64 {
		return logFactor(p.onlyOld, RateTolerance*bet) + logFactor(p.onlyNew, -bet) +
			logFactor(p.both, (RateTolerance-1)*bet)
	})
}

// meanStake divides the stake evenly among several sizes of bets.
func meanStake(bets []float64, logStake func(bet float64) float64) (mean float64) {
	for _, bet := range bets {
		mean += math.Exp(logStake(bet)) / float64(len(bets))
	}
	return mean
}

// logFactor returns the logarithm of (1+gain) to the power of n.
func logFactor(n int, gain float64) float64 {
	if n == 0 {
		return 0
	}
	return float64(n) * math.Log1p(gain)
}
