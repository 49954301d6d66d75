package bisection

import "math"

// Search looks for the first bad one in a list of revisions, the oldest first. The revision before
// the list is good, and the last one is bad.
//
// Two things are unknown: which revision is the first bad one, and how often a bad one fails.
// Search keeps a joint probability distribution, which each run updates (Bayes). Next returns the
// revision whose run gives the most information about the first bad one (mutual information).
type Search []*Revision

// Revision has the results of a revision so far.
type Revision struct {
	Failed  int  `json:"failed"`
	Passed  int  `json:"passed"`
	Skipped bool `json:"skipped,omitempty"` // it cannot be run
}

const (
	// falseAlarm is the rate at which runs of a good revision fail: another bug may break the same
	// promise.
	falseAlarm = 0.005
	// Sure is the probability at which the search ends.
	Sure = 0.97
)

// rates are the failure rates that a bad revision may have.
var rates = []float64{0.01, 0.015, 0.022, 0.033, 0.05, 0.075, 0.11, 0.16, 0.24, 0.36, 0.5, 0.7,
	0.9, 0.995}

// belief is the distribution after the runs so far.
type belief struct {
	first []float64 // by revision, the probability that it is the first bad one
	rate  []float64 // by revision, the expected failure rate if it is the first bad one
}

func (s Search) belief() belief {
	n := len(s)
	b := belief{make([]float64, n), make([]float64, n)}
	table := make([][]float64, n)
	most := math.Inf(-1)
	// From the last revision to the first: if k is the first bad one, those before it are good.
	bad := make([]float64, len(rates))
	good := 0.0
	for i := range n {
		good += s[i].logLikelihood(falseAlarm)
	}
	for k := n - 1; k >= 0; k-- {
		good -= s[k].logLikelihood(falseAlarm)
		table[k] = make([]float64, len(rates))
		for j, rate := range rates {
			bad[j] += s[k].logLikelihood(rate)
			table[k][j] = good + bad[j]
			most = max(most, table[k][j])
		}
	}
	sum := 0.0
	for k := range n {
		for j, rate := range rates {
			p := math.Exp(table[k][j] - most)
			b.first[k] += p
			b.rate[k] += p * rate
		}
		sum += b.first[k]
	}
	for k := range n {
		if b.first[k] > 0 {
			b.rate[k] /= b.first[k]
		}
		b.first[k] /= sum
	}
	return b
}

// logLikelihood returns the log likelihood of a revision's runs if each fails with the probability
// rate.
func (r *Revision) logLikelihood(rate float64) float64 {
	return float64(r.Failed)*math.Log(rate) + float64(r.Passed)*math.Log1p(-rate)
}

// Next returns the revision to run next.
func (s Search) Next() int {
	b := s.belief()
	next, most := len(b.first)-1, -1.0
	var isBad, fails, unsure float64 // of revision i, summed over the first bad ones up to i
	for i, p := range b.first {
		isBad += p
		fails += p * b.rate[i]
		unsure += p * entropy(b.rate[i])
		if s[i].Skipped {
			continue
		}
		tells := entropy(fails+(1-isBad)*falseAlarm) - unsure - (1-isBad)*entropy(falseAlarm)
		if tells > most {
			next, most = i, tells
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

// Suspects returns the most likely first bad revision, and its probability. from and to differ if
// revisions before it could not be run: then one of them may be the first.
func (s Search) Suspects() (from, to int, probability float64) {
	b := s.belief()
	begin, sum := 0, 0.0
	for i, p := range b.first {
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
