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
	// requiredProbability is the probability of a suspect at which the search ends.
	requiredProbability = 0.97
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
	// Assume in turn that k is the first bad revision, from the last revision backwards. good is the
	// log likelihood of the revisions before k, and bad[j] that of the others at the rate rates[j].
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
	// Revision i is bad if the first bad revision is i or an earlier revision, so these are running
	// sums: the probability that i is bad, the probability that it is bad and its run fails, and the
	// expected entropy of that run.
	var pBad, pBadAndFails, conditionalEntropy float64
	for i, p := range post.firstBad {
		pBad += p
		pBadAndFails += p * post.rate[i]
		conditionalEntropy += p * entropy(post.rate[i])
		if s[i].Skipped {
			continue
		}
		information := entropy(pBadAndFails+(1-pBad)*falseAlarmRate) - conditionalEntropy -
			(1-pBad)*entropy(falseAlarmRate)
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

// Suspects returns the inclusive range of revisions that most likely has the first bad revision,
// and its probability. The range is a single revision, plus any skipped revisions directly before
// it, which no run can tell apart from it.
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
