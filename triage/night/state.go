package night

import (
	"slices"

	"github.com/raftcheck/raftcheck/internal/stats"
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

// episode is the nights from the beginning of a failure until tonight.
type episode struct {
	// first and last are the indexes of the first and the latest earlier night with the failure, or 0
	// if there is none.
	first, last int
	isFixed     bool
	// record takes the runs of the matrix for the failure's plan, since they are the same each night.
	// A random search may miss a failure for many nights.
	record ledger.Record
}

// latestEpisode follows the failure through the earlier nights.
func (f *Failure) latestEpisode() (e episode) {
	nights := f.details.Nights
	var buggy ledger.Inputs // passes of these builds were luck, also before the failure showed
	for _, n := range nights {
		if n.IsShown() {
			buggy = append(buggy, ledger.InputsOf(n.builds)...)
		}
	}
	for i := len(nights) - 1; i > 0; i-- {
		round := nights[i].Repeating(ledger.Matrix)
		if nights[i].MayHaveOccurred() {
			if e.first == 0 || e.isFixed {
				e = episode{first: i, record: ledger.Record{FailedOn: buggy}}
			}
			e.last = i
			round.Add(ledger.Entry{Result: failure.Shown, Runs: 1, Source: ledger.Uncounted})
		}
		e.isFixed = e.isFixed || nights[i].fixed || e.record.Status(round, "").IsFixed()
		e.record = e.record.With(round, "")
	}
	return e
}

// setState sets the state of the failure from all nights, tonight first, and reports whether the
// failure belongs in tonight's report.
func (f *Failure) setState(nights []Night) bool {
	tonight := &f.details.Nights[0]
	rate := tonight.ShownRate()
	f.Shown, f.Ran, f.Build = rate.Failed, rate.Runs, runfacts.Describe(tonight.builds)
	if f.Outcome == failure.Failed { // a failure of raftcheck is neither new nor fixed in a build
		return f.Shown > 0
	}
	e := f.latestEpisode()
	isOpen := e.first > 0 && !e.isFixed
	if e.first > 0 {
		f.First, f.Last = nights[e.first].Began, nights[e.last].Began
		f.LastBuild = runfacts.Describe(f.details.Nights[e.last].builds)
	}
	proof := e.record.Status(tonight.Repeating(ledger.Matrix), "")
	f.details.Proof = proof
	switch {
	case len(nights) == 1: // there is no earlier night to compare with
		return true
	case f.Shown > 0 && isOpen:
		f.State = Still
	case f.Shown > 0:
		if f.State, e.first = New, 0; f.Known != "" {
			f.State = Still // a known issue is not news
		}
	case !isOpen || !f.plannedTonight:
		return false // the failure could not occur, or was reported as fixed before
	default:
		f.State, f.Chance = Unseen, e.record.Rate.ChanceOfPasses(proof.Passes+proof.VoidPasses())
		if proof.IsFixed() {
			f.State = Fixed
		}
	}
	f.setFirstBuild(e.first)
	return true
}

// setFirstBuild sets SinceBuild to the build of the night on which the failure began. It sets
// GoodBuild or SameBuild from the nights before.
func (f *Failure) setFirstBuild(first int) {
	const significant = 0.05
	nights := f.details.Nights
	f.SinceBuild = runfacts.Describe(nights[first].builds)
	before := first + 1 // becomes the latest earlier night that ran without the failure
	for before < len(nights) &&
		(nights[before].ShownRate().Runs == 0 || nights[before].MayHaveOccurred()) {
		before++
	}
	if before == len(nights) || runfacts.Describe(nights[before].builds) == "" {
		return
	}
	hasSameBuild := func(n NightRound) bool {
		return ledger.InputsOf(nights[before].builds).IncludeBuild(ledger.InputsOf(n.builds))
	}
	if f.SameBuild = hasSameBuild(nights[first]); f.SameBuild {
		return
	}
	var good, bad ledger.Round
	for _, n := range nights[before:] {
		if n.MayHaveOccurred() || !hasSameBuild(n) {
			break
		}
		good = append(good, n.Round...)
	}
	latest := slices.IndexFunc(nights[:first], func(n NightRound) bool { return n.IsShown() })
	if latest < 0 {
		latest = first
	}
	for _, n := range nights[latest : first+1] {
		bad = append(bad, n.Round...)
	}
	clean, rate := good.Rate(ledger.Matrix, ledger.Search), bad.Rate(ledger.Matrix, ledger.Search)
	if stats.Fisher(0, clean.Runs, rate.Failed, rate.Runs) < significant {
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
	// First and Last are the nights on which the failure was first and last seen.
	f.Last, f.LastBuild = p.Last, p.LastBuild
	if !f.First.Equal(p.First) {
		// The saved results do not have the plan's first night as the start of the failure, for example
		// because that night has been dropped. So the last good build is unknown.
		f.GoodBuild, f.SameBuild = "", false
	}
	f.First, f.SinceBuild = p.First, p.SinceBuild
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
