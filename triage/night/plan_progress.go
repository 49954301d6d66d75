package night

import (
	"strings"

	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// Progress counts tonight's replays of a saved plan, which decide whether its failure is fixed.
type Progress struct {
	// SavedPlan is a copy of the plan. Its Search includes tonight's runs, and its Needed is lowered
	// if the search is evidence of a fix.
	SavedPlan
	// Shown counts the runs that showed the failure.
	Shown int
	// PassesOnBuggyInputs counts the runs that passed on inputs (the build and its setup) that are
	// known to have the bug. They do not count towards a fix.
	PassesOnBuggyInputs int
	// PassesOnNewInputs counts the runs that passed on any other inputs.
	PassesOnNewInputs int
	// Inconclusive counts the runs that could not have shown the failure, and Why is the reason of the
	// last such run, or why the plan cannot run.
	Inconclusive int
	Why          string
	// Shards is the number of shards of the suite; 1 for a whole suite.
	Shards int
}

// progressOf counts tonight's runs of a plan of the failure.
func (f *Failure) progressOf(s *Results, plan SavedPlan) Progress {
	p := Progress{SavedPlan: plan, Shards: s.shards()}
	p.Needed = max(p.Needed, 1)
	if len(p.Branches) > 0 {
		p.Passed = p.PassedOn[s.Branch]
	}
	failedOn := newInputSet(p.FailedOn)
	for _, r := range s.runs() {
		if !p.isPlanOf(r) {
			continue
		}
		switch {
		case r.Outcome == failure.NotRun:
			p.Why = strings.Join(r.Why, "; ")
		case r.Observed == failure.Shown || f.symptomIndex(r, r.sortedProblems()) >= 0:
			p.Shown++
		case r.Observed != failure.Passed:
			p.Inconclusive++
			_, p.Why = r.whyUndecided()
		case failedOn.covers(r.testedInputs()):
			p.PassesOnBuggyInputs++
		default:
			p.PassesOnNewInputs++
		}
	}
	if len(f.Runs) > 0 || p.Shown > 0 || p.IsOpenElsewhere(s.Branch) {
		p.Search = SearchEvidence{}
	} else if s.hasRunsOf(p.System) {
		p.Search.addNight(s.searchRuns(p.System, p.Search.Setup), failedOn)
	}
	p.Needed = p.replaysNeeded(p.Search)
	return p
}

// TotalPasses returns the passes of all nights that count towards a fix, or 0 if a run of the plan
// showed the failure tonight. A shard counts only its own passes, since the other shards might not
// have the plan.
func (p *Progress) TotalPasses() int {
	if p.Shown > 0 {
		return 0
	}
	earlierPasses := p.Passed
	return earlierPasses + p.PassesOnNewInputs
}

// passesLeft returns how many more passes the proof of a fix needs.
func (p *Progress) passesLeft() int { return p.Needed - p.TotalPasses() }

// IsLongProof reports whether a proof of a fix with so many passes takes many nights. That is
// usual for a failure that has occurred only once.
func IsLongProof(passes int) bool { return passes > confidence.ThreeNights }

// NightsLeft returns how many more nights like tonight the proof takes, or 0 if tonight has added
// no pass to it.
func (p *Progress) NightsLeft() int {
	if p.PassesOnNewInputs == 0 {
		return 0
	}
	return (p.passesLeft() + p.PassesOnNewInputs - 1) / p.PassesOnNewInputs
}

// trackPlans sets f.details.Plan. A renamed failure may have a plan under each name; then the plan
// that lacks the most passes decides.
func (f *Failure) trackPlans(s *Results, plans []SavedPlan) {
	for i := range plans {
		if !f.owns(&plans[i]) {
			continue
		}
		p := f.progressOf(s, plans[i])
		if f.details.Plan == nil || p.passesLeft() > f.details.Plan.passesLeft() {
			f.details.Plan = &p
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
	case p.TotalPasses() >= p.Needed:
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
