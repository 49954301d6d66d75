package ledger

import (
	"cmp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// Source says how a run was chosen. Each source has its own rate.
type Source int

const (
	// Plan is a replay of the failure's plan. Its passes can prove a fix.
	Plan Source = iota
	// Search is a random run.
	Search
	// Uncounted is a run that would bias a rate. For example, a run that the budget ends early can
	// fail, but never pass. It only tells which builds have the bug.
	Uncounted
)

// Entry says what some runs have shown.
type Entry struct {
	Result failure.Observation
	Runs   int
	// Why is the reason of an inconclusive run. With no Runs, it says why none was made.
	Why    string
	Source Source
	Inputs Inputs

	// The other fields are for runs of a search. Others names their problems, unless they have shown
	// the failure. IsEffect says that it followed from another failure.
	Setup    SearchSetup
	Others   []cause.ID
	IsEffect bool
}

// Round has the entries of one command or night.
type Round []Entry

// Add adds an entry, or adds its runs to an equal entry.
func (r *Round) Add(e Entry) {
	i := slices.IndexFunc(*r, func(o Entry) bool {
		return o.Result == e.Result && o.Source == e.Source && o.Setup == e.Setup &&
			o.IsEffect == e.IsEffect && slices.Equal(o.Inputs, e.Inputs) &&
			slices.Equal(o.Others, e.Others)
	})
	if i < 0 {
		*r = append(*r, e)
		return
	}
	(*r)[i].Runs += e.Runs
	(*r)[i].Why = cmp.Or(e.Why, (*r)[i].Why)
}

// AddRate adds runs of which only the rate is known.
func (r *Round) AddRate(source Source, inputs Inputs, rate confidence.Rate) {
	r.Add(Entry{Result: failure.Shown, Runs: rate.Failed, Source: source, Inputs: inputs})
	r.Add(Entry{Result: failure.Passed, Runs: rate.Runs - rate.Failed, Source: source, Inputs: inputs})
}

// Count returns the number of runs with a result, from these sources or else from all.
func (r Round) Count(result failure.Observation, sources ...Source) (n int) {
	for i := range r {
		if r[i].Result == result && (sources == nil || slices.Contains(sources, r[i].Source)) {
			n += r[i].Runs
		}
	}
	return n
}

// Rate returns how often the runs from these sources have shown the failure. Inconclusive runs do
// not count.
func (r Round) Rate(sources ...Source) confidence.Rate {
	failed := r.Count(failure.Shown, sources...)
	return confidence.Rate{Failed: failed, Runs: failed + r.Count(failure.Passed, sources...)}
}

// IsShown reports whether any run has shown the failure.
func (r Round) IsShown() bool { return r.Count(failure.Shown) > 0 }

// with returns a rate with further runs of a result.
func with(rate confidence.Rate, result failure.Observation, runs int) confidence.Rate {
	switch result {
	case failure.Shown:
		return confidence.Rate{Failed: rate.Failed + runs, Runs: rate.Runs + runs}
	case failure.Passed:
		return confidence.Rate{Failed: rate.Failed, Runs: rate.Runs + runs}
	}
	return rate
}
