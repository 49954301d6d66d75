package night

import (
	"slices"

	"github.com/raftcheck/raftcheck/internal/stats"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// State compares a failure with earlier nights. The zero value means that there are no earlier
// nights, or that raftcheck itself failed.
type State string

const (
	// New failures did not occur on any earlier night, or were fixed since.
	New State = "new"
	// Still is a failure that also occurred on an earlier night, though maybe not on every night.
	Still State = "still failing"
	// Fixed failures have passed enough runs; see [ledger.Status.IsFixed].
	Fixed State = "fixed"
	// Unseen failures did not occur tonight, which may be chance.
	Unseen State = "not seen"
)

// setState sets the state of the failure from its record and from round, which is tonight's
// [Results.matrixRoundOf]. It reports whether the failure belongs in tonight's report.
func (f *Failure) setState(nights []Night, round ledger.Round) bool {
	tonight := &f.details.Nights[0]
	rate := tonight.ShownRate()
	f.Shown, f.Ran, f.Build = rate.Failed, rate.Runs, runfacts.Describe(tonight.builds)
	if f.Outcome == failure.Failed { // a failure of raftcheck is neither new nor fixed in a build
		return f.Shown > 0
	}
	r, proof := &f.record, f.record.Status(round, "")
	isOpen := !r.Last.IsZero() && !r.wasFixed(round)
	f.Span, f.details.Proof = r.Span, proof
	switch {
	case len(nights) == 1: // there is no earlier night to compare with
		return true
	case f.Shown > 0 && isOpen:
		f.State = Still
	case f.Shown > 0:
		if f.State, f.SinceBuild = New, f.Build; f.Known != "" {
			f.State = Still // a known issue is not news
		}
		f.setGoodBuild(0)
		return true
	case !isOpen || !f.plannedTonight:
		return false // the failure could not occur, or was reported as fixed before
	default:
		if f.State, f.Chance = Unseen, 1; r.Rate.Failed > 0 {
			f.Chance = r.Rate.ChanceOfPasses(proof.Passes + proof.VoidPasses())
		}
		if proof.IsFixed() {
			f.State = Fixed
		}
	}
	if first := indexOf(nights, r.First); first >= 0 {
		f.setGoodBuild(first)
	}
	return true
}

// setGoodBuild sets GoodBuild or SameBuild from the nights before the one on which the failure
// began, which has the index first.
func (f *Failure) setGoodBuild(first int) {
	const significant = 0.05
	nights := f.details.Nights
	before := first + 1 // becomes the latest earlier night that ran without the failure
	for before < len(nights) && (nights[before].Runs.Runs == 0 || nights[before].IsShown()) {
		before++
	}
	if before == len(nights) || runfacts.Describe(nights[before].builds) == "" {
		return
	}
	hasSameBuild := func(n NightRates) bool {
		return ledger.InputsOf(nights[before].builds).IncludeBuild(ledger.InputsOf(n.builds))
	}
	if f.SameBuild = hasSameBuild(nights[first]); f.SameBuild {
		return
	}
	var good, bad confidence.Rate
	for _, n := range nights[before:] {
		if n.IsShown() || !hasSameBuild(n) {
			break
		}
		good = good.Plus(n.Runs)
	}
	latest := slices.IndexFunc(nights[:first], func(n NightRates) bool { return n.IsShown() })
	if latest < 0 {
		latest = first
	}
	for _, n := range nights[latest : first+1] {
		bad = bad.Plus(n.Runs)
	}
	if stats.Fisher(0, good.Runs, bad.Failed, bad.Runs) < significant {
		f.GoodBuild = runfacts.Describe(nights[before].builds)
	}
}

// trackPlans sets the plan of the failure, and its proof. A renamed failure may have a plan under
// each name; then the plan that lacks the most passes decides.
func (f *Failure) trackPlans(s *Results, plans []SavedPlan) {
	for _, plan := range plans {
		if !f.owns(&plan) {
			continue
		}
		d, proof := &f.details, s.statusOf(f, &plan)
		if d.Plan == nil || d.Proof.IsFixed() || proof.PassesLeft() > d.Proof.PassesLeft() {
			d.Plan, d.Proof = &plan, proof
		}
	}
}

// setStateByPlan sets the state of a failure whose plan is from an earlier night, or that did not
// occur tonight. The failure is fixed only if that plan has passed often enough.
func (f *Failure) setStateByPlan(issues []KnownIssue) {
	p := f.details.Plan
	// The replays decide, so the probability that the failure was absent by luck does not apply.
	f.Chance = 0
	if !f.First.Equal(p.First) { // the plan is older than the record, so the good build is unknown
		f.GoodBuild, f.SameBuild = "", false
	}
	f.Span = p.Span
	switch {
	case len(f.Runs) > 0:
		f.State = Still
	case f.details.Proof.IsFixed():
		f.State = Fixed
	default:
		f.State = Unseen
		f.Known = p.knownAs(issues)
	}
}

// IsUnresolved reports whether the failure makes the night's verdict unknown: it did not occur
// tonight, but is neither a known issue nor proven fixed.
func (f *Failure) IsUnresolved() bool {
	return f.details.Plan != nil && f.State == Unseen && f.Known == ""
}
