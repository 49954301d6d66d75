package bisect

import "math"

// Search looks for the first bad revision in a list of revisions, the oldest first. The revision
// before the list is good, and the last revision is bad.
//
// Two things are unknown: the first bad revision, and the failure rate of bad revisions. Search
// computes their joint posterior distribution from the runs so far. Next returns the revision whose
// result has the highest mutual information with the position of the first bad revision.
type Search []*Revision

// Revision has the results of a revision so far.
type Revision struct {
	Failed int `json:"failed"`
	Passed int `json:"passed"`
	// Skipped reports that the revision does not build, or that its runs cannot show the failure.
	Skipped bool `json:"skipped,omitempty"`

	inconclusive int // runs that could not have shown the failure
}

const (
	// falseAlarmRate is the rate at which runs of a good revision fail: another bug may break the same
	// promise.
	falseAlarmRate = 0.005
	// confidence is the probability of a suspect at which the search ends.
	confidence = 0.97
)

// rates are the failure rates that a bad revision may have.
var rates = []float64{0.01, 0.015, 0.022, 0.033, 0.05, 0.075, 0.11, 0.16, 0.24, 0.36, 0.5, 0.7,
	0.9, 0.995}

// posterior is the probability distribution after the runs so far.
type posterior struct {
	firstBad []float64 // by revision, the probability that it is the first bad revision
	rate     []float64 // by revision, the expected failure rate if it is the first bad revision
}

func (s Search) posterior() posterior {
	n := len(s)
	post := posterior{make([]float64, n), make([]float64, n)}
	logLikelihoods := make([][]float64, n)
	highest := math.Inf(-1)
	// Go backwards. If k is the first bad revision, the revisions before k are good.
	bad := make([]float64, len(rates))
	good := 0.0
	for i := range n {
		good += s[i].logLikelihood(falseAlarmRate)
	}
	for k := n - 1; k >= 0; k-- {
		good -= s[k].logLikelihood(falseAlarmRate)
		logLikelihoods[k] = make([]float64, len(rates))
		for j, rate := range rates {
			bad[j] += s[k].logLikelihood(rate)
			logLikelihoods[k][j] = good + bad[j]
			highest = max(highest, logLikelihoods[k][j])
		}
	}
	sum := 0.0
	for k := range n {
		for j, rate := range rates {
			p := math.Exp(logLikelihoods[k][j] - highest)
			post.firstBad[k] += p
			post.rate[k] += p * rate
		}
		sum += post.firstBad[k]
	}
	for k := range n {
		if post.firstBad[k] > 0 {
			post.rate[k] /= post.firstBad[k]
		}
		post.firstBad[k] /= sum
	}
	return post
}

// logLikelihood returns the log likelihood of a revision's results if each run fails with the
// probability rate.
func (r *Revision) logLikelihood(rate float64) float64 {
	return float64(r.Failed)*math.Log(rate) + float64(r.Passed)*math.Log1p(-rate)
}

// Next returns the revision to run next.
func (s Search) Next() int {
	post := s.posterior()
	next, highest := len(post.firstBad)-1, -1.0
	// These values describe revision i. They are sums over the cases that the first bad revision is i
	// or an earlier revision.
	var isBad, fails, conditionalEntropy float64
	for i, p := range post.firstBad {
		isBad += p
		fails += p * post.rate[i]
		conditionalEntropy += p * entropy(post.rate[i])
		if s[i].Skipped {
			continue
		}
		information := entropy(fails+(1-isBad)*falseAlarmRate) - conditionalEntropy -
			(1-isBad)*entropy(falseAlarmRate)
		if information > highest {
			next, highest = i, information
		}
	}
	return next
}

// entropy returns the entropy of an event with probability p, in nats.
func entropy(p float64) float64 {
	if p <= 0 || p >= 1 {
		return 0
	}
	return -p*math.Log(p) - (1-p)*math.Log1p(-p)
}

// Suspects returns the most likely first bad revision, to, and its probability. If the revisions
// directly before to were skipped, any revision in the range from..to may be the first bad
// revision, and the probability is that of the whole range.
func (s Search) Suspects() (from, to int, probability float64) {
	post := s.posterior()
	begin, sum := 0, 0.0
	for i, p := range post.firstBad {
		sum += p
		if s[i].Skipped {
			continue
		}
		if sum > probability {
			from, to, probability = begin, i, sum
		}
		begin, sum = i+1, 0
	}
	return from, to, probability
}
