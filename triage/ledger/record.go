package ledger

import (
	"cmp"
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/internal/stats"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// Record sums up the earlier rounds of a failure. The zero value has none. Its methods return
// changed copies.
type Record struct {
	// Rate is how often the plan has failed on all builds with the bug. Rates has the part of each
	// build and setup.
	Rate  confidence.Rate            `json:"rate,omitzero"`
	Rates map[string]confidence.Rate `json:"rates,omitempty"`
	// Relapsed reports that the failure has shown again after passes that counted towards a fix.
	Relapsed bool `json:"relapsed,omitempty"`
	// Needed is the number of passes that prove a fix, or 0 if none can. It follows from the rates, if
	// there are any.
	Needed int `json:"needed"`
	// Passed counts the passes towards a fix since the failure last showed.
	Passed int `json:"passed,omitempty"`
	// Branches are the branches on which the failure has shown and is not fixed. PassedOn then has
	// Passed for each branch, since a pass proves nothing of others.
	Branches []string       `json:"branches,omitempty"`
	PassedOn map[string]int `json:"passed_on,omitempty"`
	// Search is what the search says about a fix.
	Search SearchEvidence `json:"search,omitzero"`
	// FailedOn has the inputs of the rounds that have shown the failure.
	FailedOn Inputs `json:"failed_on,omitempty"`
}

// WithNewPlan returns the record for another plan, which has failed at this rate with these inputs.
func (r Record) WithNewPlan(rate confidence.Rate, inputs Inputs) Record {
	r.Rate, r.Rates = rate, map[string]confidence.Rate{inputs.key(): rate}
	r.Needed = r.passesNeeded(1)
	return r
}

// With returns the record after a round on a branch, which is "" if it is not known.
func (r Record) With(round Round, branch string) Record {
	if round.IsShown() {
		return r.withFailure(round, branch)
	}
	status := r.Status(round, branch)
	r.Passed = status.Passes
	if !r.IsOpenElsewhere(branch) {
		r.Search = status.Search
	}
	if len(r.Branches) > 0 {
		r.PassedOn = maps.Collect(maps.All(r.PassedOn))
		r.PassedOn[branch] = r.Passed
	}
	for _, e := range round {
		if e.Source == Plan && r.Rate.Failed > 0 && r.FailedOn.include(e.Inputs) {
			r.addToRates(e)
		}
	}
	return r
}

// WithBuild returns the record after runs of one of several builds that have no order, such as
// those that a user replays. The passes of a build count only once it has failed. They are then a
// relapse, unless it is the original build or the only one that has failed.
func (r Record) WithBuild(inputs Inputs, runs confidence.Rate, original Inputs) Record {
	earlier := r.RateOf(inputs)
	rate := earlier.Plus(runs)
	if rate.Failed > 0 {
		r.Relapsed = r.Relapsed ||
			rate.Failed < rate.Runs && earlier.Failed < r.Rate.Failed && !original.IncludeBuild(inputs)
		r.FailedOn = collect.AppendUnique(slices.Clip(r.FailedOn), inputs...)
	}
	return r.withRateOf(inputs, rate)
}

// WithoutBuild undoes the runs that [Record.WithBuild] has added for these inputs.
func (r Record) WithoutBuild(inputs Inputs) Record {
	return r.withRateOf(inputs, confidence.Rate{})
}

// RateOf returns the rate of the runs with these inputs.
func (r Record) RateOf(inputs Inputs) confidence.Rate { return r.Rates[inputs.key()] }

func (r Record) withRateOf(inputs Inputs, rate confidence.Rate) Record {
	r.Rates, r.Rate = r.ratesByBuild(), confidence.Rate{}
	if r.Rates[inputs.key()] = rate; rate.Runs == 0 {
		delete(r.Rates, inputs.key())
	}
	for _, rate := range r.Rates {
		if rate.Failed > 0 {
			r.Rate = r.Rate.Plus(rate)
		}
	}
	r.Needed = r.passesNeeded(1)
	return r
}

// withFailure is [Record.With] for a round that has shown the failure. The passes since it last
// showed were then runs of builds with the bug, which tell how rare it is.
func (r Record) withFailure(round Round, branch string) Record {
	status, earlier := r.Status(round, branch), r.passedOn(branch)
	r.Relapsed = r.Relapsed || r.Needed > 0 && earlier+status.NewPasses+r.Search.Passed > 0
	// A number of passes without a rate stays. culprit gives the earlier passes to one of the builds
	// that have failed, the same in any order.
	takesRuns, culprit := r.Rate.Failed > 0 || r.Needed == 0, Entry{}
	for _, e := range round {
		isFailure := e.Result == failure.Shown && e.Runs > 0
		if isFailure && (culprit.Result == "" || e.Inputs.key() < culprit.Inputs.key()) {
			culprit = Entry{Result: failure.Passed, Runs: earlier, Inputs: e.Inputs}
		}
		if takesRuns && e.Source == Plan {
			r.addToRates(e)
		}
		r.FailedOn = collect.AppendUnique(slices.Clip(r.FailedOn), e.Inputs...)
	}
	if takesRuns {
		r.addToRates(culprit)
	}
	r.Passed, r.PassedOn, r.Search = 0, nil, measureSearch(round)
	if branch != "" {
		r.Branches = collect.AppendUnique(slices.Clip(r.Branches), branch)
	}
	return r
}

// addToRates counts runs of a build with the bug.
func (r *Record) addToRates(e Entry) {
	r.Rates = r.ratesByBuild()
	if rate := with(r.Rates[e.Inputs.key()], e.Result, e.Runs); rate.Runs > 0 {
		r.Rates[e.Inputs.key()] = rate
	}
	r.Rate = with(r.Rate, e.Result, e.Runs)
	r.Needed = r.passesNeeded(1)
}

// ratesByBuild returns a copy of r.Rates. A rate whose builds are not known has the key "".
func (r Record) ratesByBuild() map[string]confidence.Rate {
	if len(r.Rates) == 0 && r.Rate.Runs > 0 {
		return map[string]confidence.Rate{"": r.Rate}
	}
	return maps.Collect(maps.All(r.Rates))
}

// FixedOn returns the record without one of its branches. The failure stays open while others
// remain.
func (r Record) FixedOn(branch string) Record {
	isFixed := func(b string) bool { return b == branch }
	r.Branches = slices.DeleteFunc(slices.Clone(r.Branches), isFixed)
	return r
}

// IsOpenElsewhere reports whether the failure is open on a branch other than the given one.
func (r Record) IsOpenElsewhere(branch string) bool {
	return slices.ContainsFunc(r.Branches, func(other string) bool { return other != branch })
}

func (r Record) passedOn(branch string) int {
	if len(r.Branches) > 0 {
		return r.PassedOn[branch]
	}
	return r.Passed
}

// LowestRate returns the rate of the build that has shown the failure least often. Of equal rates
// it takes the one with more runs.
func (r Record) LowestRate() confidence.Rate {
	rates := slices.DeleteFunc(slices.Collect(maps.Values(r.Rates)),
		func(rate confidence.Rate) bool { return rate.Failed == 0 })
	if len(rates) == 0 {
		return r.Rate
	}
	return slices.MinFunc(rates, func(a, b confidence.Rate) int {
		return cmp.Or(cmp.Compare(a.Share(), b.Share()), b.Runs-a.Runs)
	})
}

// passesNeeded returns how many passes prove a fix, if a build with the bug passes another test
// with the given chance.
//
// Two things ask for more passes than the rate of all builds does. A partial fix makes a failure
// rarer, so the lowest rate of any build counts. And after a relapse, each night is another chance
// to pass by luck. So that a real fix is still confirmed soon, neither asks for more than the runs
// of three nights, unless that build has clearly failed less often than the others.
func (r Record) passesNeeded(chance float64) int {
	const relapseLimit = 1e-5
	low := r.LowestRate()
	more := low.PassesFor(confidence.ChanceLimit / chance)
	p := stats.Fisher(low.Failed, low.Runs, r.Rate.Failed-low.Failed, r.Rate.Runs-low.Runs)
	if p >= confidence.ChanceLimit {
		more = min(more, ThreeNights)
	}
	if r.Relapsed {
		more = max(more, min(r.Rate.PassesFor(relapseLimit/chance), ThreeNights))
	}
	return max(r.Rate.PassesFor(confidence.ChanceLimit/chance), more)
}
