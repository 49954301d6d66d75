package compare

import (
	"math"
)

// pairTest is a sequential test of whether NEW shows a failure more often than OLD. Its evidence is
// pairs of runs: one plan, on each build.
//
// The test multiplies likelihood ratios. Each ratio sets two rates of failure, the higher for NEW,
// against their mean for both builds. If NEW is no worse, the expected value of a ratio is at most
// 1, whatever the true rate of the plan. By Ville's inequality the product then ever reaches x with
// a probability of at most 1/x. So the test may look after each pair, and may change plans.
type pairTest struct {
	// number is the position among the tests of a comparison, from 1.
	number int
	// counts has the number of pairs by whether OLD, and whether NEW showed the failure.
	counts [2][2]int
}

// add counts a pair.
func (t *pairTest) add(inOld, inNew bool) {
	index := map[bool]int{true: 1}
	t.counts[index[inOld]][index[inNew]]++
}

func (t *pairTest) oldShown() int { return t.counts[1][0] + t.counts[1][1] }
func (t *pairTest) newShown() int { return t.counts[0][1] + t.counts[1][1] }
func (t *pairTest) pairs() int    { return t.counts[0][0] + t.counts[0][1] + t.oldShown() }

// rarerInOld is the rate of OLD as a share of that of NEW, for a failure that has become clearly
// more frequent.
const rarerInOld = 0.25

// evidence returns the likelihood ratio for the hypothesis that OLD fails at this share of the rate
// of NEW, averaged over some rates.
func (t *pairTest) evidence(share float64) (mean float64) {
	rates := []float64{0.1, 0.3, 0.6, 0.9, 1}
	for _, rate := range rates {
		common := rate * (1 + share) / 2
		sum := logRatio(t.newShown(), t.pairs(), rate, common) +
			logRatio(t.oldShown(), t.pairs(), rate*share, common)
		mean += math.Exp(sum) / float64(len(rates))
	}
	return mean
}

// logRatio returns the logarithm of how much likelier k failures in n runs are at rate p than at q.
func logRatio(k, n int, p, q float64) (sum float64) {
	if k > 0 {
		sum += float64(k) * math.Log(p/q)
	}
	if k < n {
		sum += float64(n-k) * math.Log((1-p)/(1-q))
	}
	return sum
}

// provesWorse reports whether NEW shows the failure more often. Test k gets 1/(k(k+1)) of
// [significanceLevel]; these shares add up to 1, however many failures a search finds.
func (t *pairTest) provesWorse() bool {
	const absentInOld = 0.8 // the weight of the hypothesis that OLD never fails
	mixed := absentInOld*t.evidence(0) + (1-absentInOld)*t.evidence(rarerInOld)
	return mixed >= float64(t.number*(t.number+1))/significanceLevel
}

// clearRatio is the likelihood ratio from which pairs speak for a hypothesis.
const clearRatio = 5.0

// looksAlike reports whether the pairs speak against a clearly higher rate in NEW.
func (t *pairTest) looksAlike() bool { return t.evidence(rarerInOld) <= 1/clearRatio }

// looksWorse reports whether the pairs speak for a clearly higher rate in NEW, even without proof.
func (t *pairTest) looksWorse() bool { return t.evidence(rarerInOld) >= clearRatio }
