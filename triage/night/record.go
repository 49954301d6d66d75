package night

import (
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// FailureRecord is what a night passes on about a failure. Each night adds its runs to it once.
type FailureRecord struct {
	System  string          `json:"system,omitempty"`
	Failure cause.ID        `json:"failure"`
	Outcome failure.Outcome `json:"outcome"`
	// Groups has the combinations in which the failure has occurred by itself, not as an effect, each
	// with the latest such night. It loses a group, and at last the record, with that night.
	Groups map[string]time.Time `json:"groups"`
	Span
	// Record takes the runs of the matrix for the failure's plan, since they are the same each night.
	// A random search may miss a failure for many nights. While the failure has a [SavedPlan], that
	// has the counts instead.
	ledger.Record
	// Fixed reports that a night has proved a fix. PassedWith has the builds whose runs of the matrix
	// have counted towards it.
	Fixed      bool          `json:"fixed,omitempty"`
	PassedWith ledger.Inputs `json:"passed_with,omitempty"`
}

// Span has the night on which a failure began and the latest earlier night on which it occurred,
// with their builds. A build that is not known is empty.
type Span struct {
	First      time.Time `json:"first,omitzero"`
	Last       time.Time `json:"last,omitzero"`
	SinceBuild string    `json:"since_build,omitempty"`
	LastBuild  string    `json:"last_build,omitempty"`
}

// extend adds a night with the failure.
func (s *Span) extend(n *Night, rates *NightRates) {
	s.Last, s.LastBuild = n.Began, runfacts.Describe(rates.builds)
	if s.First.IsZero() {
		s.First, s.SinceBuild = s.Last, s.LastBuild
	}
}

// isFor reports whether two records are for the same failure.
func (r *FailureRecord) isFor(o FailureRecord) bool {
	return r.System == o.System && r.Failure == o.Failure && r.Outcome == o.Outcome
}

// wasFixed reports whether the failure was fixed before a round. It was not if the round shows it
// on a build whose passes were the proof.
func (r *FailureRecord) wasFixed(round ledger.Round) bool {
	return r.Fixed && !slices.ContainsFunc(round, func(e ledger.Entry) bool {
		return e.Result == failure.Shown && e.Runs > 0 && r.PassedWith.IncludeBuild(e.Inputs)
	})
}

// recordsAfter returns the records after the first of the nights. roundOf returns what that night
// says about a failure, with the runs of the matrix as its plan.
func recordsAfter(
	nights []Night, plans []SavedPlan, roundOf func(*Failure) ledger.Round,
) (all []FailureRecord) {
	nights, failures := distinctFailures(nights, plans)
	kept := nights[:min(len(nights), NightsKept)]
	for _, f := range failures {
		r := f.recordAfter(nights, roundOf(f))
		if slices.ContainsFunc(plans, func(p SavedPlan) bool { return f.owns(&p) }) {
			r.Record, r.PassedWith = ledger.Record{FailedOn: r.FailedOn}, nil
		}
		maps.DeleteFunc(r.Groups, func(_ string, last time.Time) bool { return indexOf(kept, last) < 0 })
		if len(r.Groups) > 0 {
			all = append(all, r)
		}
	}
	return all
}

func (f *Failure) recordAfter(nights []Night, round ledger.Round) FailureRecord {
	r, tonight := f.record, &nights[0]
	if round.IsShown() && r.wasFixed(round) {
		r.Span, r.Record = Span{}, ledger.Record{FailedOn: r.FailedOn}
	}
	r.Groups = maps.Collect(maps.All(r.Groups))
	for i := range tonight.Groups {
		g := &tonight.Groups[i]
		if g.Fixed && f.isOwnPlan(g) {
			r.Fixed, r.PassedWith = true, nil
		}
		if !f.occursAloneIn(g) {
			continue
		}
		if _, isOld := r.Groups[g.Group]; !isOld && g.isMatrix() {
			round = append(round, r.addGroup(g.Group, nights[1:], f.rateIn)...)
		}
		r.Groups[g.Group] = tonight.Began
	}
	switch status := r.Status(round, ""); {
	case status.IsShown:
		r.extend(tonight, &f.details.Nights[0])
		r.Fixed, r.PassedWith = false, nil
		// The matrix makes all its runs, so those that pass beside a failure are no relapse.
		r.FailedOn = withInputs(r.FailedOn, round, failure.Shown)
	case !r.Fixed && status.NewPasses > 0:
		r.Fixed, r.PassedWith = status.IsFixed(), withInputs(r.PassedWith, round, failure.Passed)
	}
	r.Record = r.With(round, "")
	return r
}

// addGroup counts the passes of a combination since the failure began, when it first shows the
// failure. Its next passes count towards a fix, so the rate must allow for them. addGroup returns
// the passes of builds with the bug, for the round.
func (r *FailureRecord) addGroup(
	group string, earlier []Night, rateIn func(*NightGroup) confidence.Rate,
) (round ledger.Round) {
	for i := range earlier {
		g := GroupOf(&earlier[i], group)
		if g == nil || r.First.IsZero() || earlier[i].Began.Before(r.First) {
			continue
		}
		rate, inputs := rateIn(g), ledger.InputsOf(g.Builds)
		if passes := rate.Runs - rate.Failed; r.FailedOn.IncludeBuild(inputs) {
			round.Add(ledger.Entry{Result: failure.Passed, Runs: passes, Inputs: inputs})
		} else {
			r.Passed += passes
		}
	}
	return round
}

// withInputs returns all with the inputs of the runs of a round that had a result.
func withInputs(all ledger.Inputs, round ledger.Round, result failure.Observation) ledger.Inputs {
	for _, e := range round {
		if e.Result == result && e.Runs > 0 {
			all = collect.AppendUnique(slices.Clip(all), e.Inputs...)
		}
	}
	return all
}

// indexOf returns the index of the oldest night that began at a time, or -1.
func indexOf(nights []Night, began time.Time) int {
	for i := len(nights) - 1; i >= 0; i-- {
		if nights[i].Began.Equal(began) {
			return i
		}
	}
	return -1
}
