package compare

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/followup"
	"github.com/raftcheck/raftcheck/campaign/replays"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// The two builds, as indexes.
const oldSide, newSide = 0, 1

// pair is the runs of one plan on OLD and on NEW. It can be evidence about any finding.
type pair struct {
	plan run.Plan
	// owner and replayedPlan are the finding and the plan that a replay is made for. Any other pair
	// belongs to a series instead.
	owner        *finding
	replayedPlan *followup.Entrant
	series       *series

	// runs and evidence have the results, indexed by oldSide and newSide.
	runs                 [2]run.Result
	evidence             [2]failure.Run
	runsBegun, runsEnded int  // numbers of runs, 0 to 2; OLD begins first
	keepNewRun           bool // the run of NEW is an example of a finding
}

// isCut reports whether a run of the pair was stopped before its end.
func (p *pair) isCut() bool { return p.evidence[oldSide].Cut || p.evidence[newSide].Cut }

// halfBegun returns the pair of which only the run on OLD has begun, or nil.
func (g *gate) halfBegun() *pair {
	if n := len(g.inProgress); n > 0 && g.inProgress[n-1].runsBegun == 1 {
		return g.inProgress[n-1]
	}
	return nil
}

// secondRun returns the run on NEW of a pair whose run on OLD has begun, or nil.
func (g *gate) secondRun() *campaign.Job {
	if p := g.halfBegun(); p != nil {
		return g.job(p)
	}
	return nil
}

// skipSecondRun ends a pair whose run on NEW has not begun, so that its run on OLD is not lost.
func (g *gate) skipSecondRun() {
	if p := g.halfBegun(); p != nil {
		p.runsBegun++
		g.runEnded(p, newSide, run.Result{Interrupted: true})
	}
}

// beginPair returns the first run of another pair of a series, or nil if a build cannot run it.
func (g *gate) beginPair(plan run.Plan, s *series) *campaign.Job {
	p := &pair{plan: plan, series: s}
	s.begun++
	g.inProgress = append(g.inProgress, p)
	return g.job(p)
}

// isMoreUrgentThan reports whether f should be replayed before other. Failures come before reasons
// for no verdict, and then the finding that tells the builds apart best. So the same failure is
// replayed until it is decided, or until its replays stop showing a difference.
func (f *finding) isMoreUrgentThan(other *finding) bool {
	if f.isNoVerdictReason != other.isNoVerdictReason {
		return other.isNoVerdictReason
	}
	return f.excessRate() > other.excessRate()
}

// wantedReplay returns the most urgent finding that needs a replay, or nil.
func (g *gate) wantedReplay() (next *finding) {
	for _, f := range g.findings {
		isOpen := f.plans != nil && !f.isWorse() && !f.isExcusedField()
		if isOpen && (next == nil || f.isMoreUrgentThan(next)) &&
			slices.ContainsFunc(f.plans.Entrants, g.wantsReplay(f)) {
			next = f
		}
	}
	return next
}

// nextReplay returns the first run of a replay, or nil if no finding needs one now.
func (g *gate) nextReplay() *campaign.Job {
	for f := g.wantedReplay(); f != nil; f = g.wantedReplay() {
		e := f.plans.next(g.wantsReplay(f))
		g.replaysBegun++
		p := &pair{plan: e.Run(e.Config.Seed + uint64(g.replaysBegun)), owner: f, replayedPlan: e}
		g.inProgress = append(g.inProgress, p)
		if job := g.job(p); job != nil {
			return job
		}
	}
	return nil
}

// job returns the next run of a pair. If a build cannot run the plan, it ends the pair and returns
// nil.
func (g *gate) job(p *pair) *campaign.Job {
	side := p.runsBegun
	q, err := g.requestOn(side, p.plan)
	if err != nil {
		if p.replayedPlan == nil {
			g.startErr = cmp.Or(g.startErr, fmt.Errorf("%s: %w", g.sides[side].name, err))
		} else {
			g.addNote(fmt.Sprintf("%s cannot replay a failing plan: %v", sideNames[side], err))
		}
		// The runs that never began count as ended.
		p.runsEnded += 2 - p.runsBegun
		p.runsBegun = 2
		g.countPairs()
		return nil
	}
	p.runsBegun++
	onEnd := func(res run.Result) { g.runEnded(p, side, res) }
	return &campaign.Job{Request: q, Ended: onEnd, Interrupted: onEnd}
}

// requestOn returns the run of a plan of NEW on one of the builds.
func (g *gate) requestOn(side int, p run.Plan) (run.Request, error) {
	if side == oldSide {
		if p.Config.UpgradeTo != "" && p.Schedule != nil {
			p = g.withoutUpgrade(p)
		}
		p.Config = g.settingsForOld(p.Config)
		if g.failover.isFailoverPlan(p) {
			p.Config = g.failover.settings(p.Config)
		}
	}
	return g.search.Request(p)
}

// runEnded records a run of a pair.
func (g *gate) runEnded(p *pair, side int, res run.Result) {
	p.runs[side], p.evidence[side] = res, g.evidenceOf(res)
	if g.isForMeasuring(p) && onlyMeasures(res) {
		p.evidence[side].Problems = nil
	}
	g.recordIdentity(side, p.plan, res)
	p.keepNewRun = g.recordNotices(side, p.plan, res) || p.keepNewRun
	if side == oldSide && p.plan.Config.UpgradeTo != "" {
		countRestartsAsUpgrade(p.evidence[side])
	}
	p.runsEnded++
	if res.Cut && p.replayedPlan == nil {
		g.outOfBudget = true
	}
	switch isFirstPair := p.replayedPlan == nil && len(g.randomPairs) == 0; {
	case isFirstPair && res.Boot != nil && side == oldSide: // there is nothing to compare NEW with
		g.startErr = cmp.Or(g.startErr, fmt.Errorf("%s does not start: %w", g.sides[side].name, res.Boot))
	case isFirstPair && res.Report == nil && res.Outcome() == failure.Failed:
		g.startErr = cmp.Or(g.startErr, fmt.Errorf("%s: %w", g.sides[side].name, res.Failure))
	}
	g.countPairs()
}

// isForMeasuring reports whether a pair is made to compare speed or failover.
func (g *gate) isForMeasuring(p *pair) bool {
	return p.series == &g.speedSeries || p.series == &g.failover.series
}

// countPairs counts the pairs that have ended. It does so in the order in which the pairs began,
// since the time that a run takes depends on whether it fails: counting the quickest pairs first
// would bias the result.
func (g *gate) countPairs() {
	for ; len(g.inProgress) > 0 && g.inProgress[0].runsEnded == 2; g.inProgress = g.inProgress[1:] {
		p := g.inProgress[0]
		switch {
		case p.isCut(): // an incomplete pair measures nothing
		case p.series == &g.failover.series:
			g.failover.endedPairs = append(g.failover.endedPairs, p)
		case p.series == &g.speedSeries:
			g.randomPairs = append(g.randomPairs, p)
		}
		if p.series != nil {
			p.series.add(p)
			g.recordEvidenceOfNew(p.runs[newSide].Report)
		}
		g.findings.findOrAddAll(p.evidence[newSide], !g.isUpgrade(p.plan))
		g.findings.findOrAddAll(p.evidence[oldSide], false)
		for _, f := range g.findings {
			before := f.origin()
			// Whether a pair belongs to the streak must not depend on its result.
			inStreak := p.owner == f || p.owner != nil && f.plans.has(p.plan)
			inOld, inNew, isConclusive := g.countPair(p, f)
			if inStreak {
				f.streak.add(p, inOld, inNew, isConclusive)
			}
			if f.origin() != before {
				g.printProgress("%s: %s", f.status(), f.displayName)
			}
		}
		g.addFieldFindings()
		if p.replayedPlan != nil {
			g.focusIfDue(p.owner, p.replayedPlan)
		}
		g.endPair(p)
	}
}

// countPair adds a pair to the evidence about a finding, if both runs could have shown it. A pair
// that was not made for this finding counts only if one of its runs showed it. countPair returns
// which builds showed the finding, and whether the pair was added.
func (g *gate) countPair(p *pair, f *finding) (inOld, inNew, isConclusive bool) {
	target := failure.Named(f.name)
	isReplay := p.owner == f
	views := [2]failure.Run{f.view(p.evidence[oldSide]), f.view(p.evidence[newSide])}
	f.oldFields = f.oldFields.With(f.fieldsIn(views[oldSide])...)
	inOld, inNew = target.ShowsIn(views[oldSide]), target.ShowsIn(views[newSide])
	if inOld && (f.oldReport == nil || f.oldProblem.Failure() != f.name) {
		f.oldReport, f.oldProblem = p.runs[oldSide].Report, problemOf(views[oldSide], target)
	}
	if inNew {
		g.recordBuilds(f, p.plan)
		p.keepNewRun = f.recordFields(p.plan, p.runs[newSide], views[newSide]) || p.keepNewRun
	}
	switch {
	case isReplay:
		g.recordReplay(p, views, inOld, inNew)
		target = p.replayedPlan.Target
	case inNew:
		target = failure.TargetOf(views[newSide], f.name)
		// Do not add a plan that is already being replayed.
		if p.replayedPlan == nil || f.plans == nil {
			p.keepNewRun = g.recordOccurrence(f, p.plan, p.runs[newSide], views[newSide]) ||
				p.keepNewRun
		}
	case inOld:
		target = failure.TargetOf(views[oldSide], f.name)
	default:
		return inOld, inNew, false
	}
	for side, evidence := range views {
		// Skip a pair that the budget has cut short. Its runs can show a failure but cannot pass, which
		// would bias the counts.
		target.IsAccepted = side == oldSide // a build from before a request cannot have its bug
		o, why := target.ObserveBeside(evidence, views[1-side])
		if o == failure.Inconclusive || evidence.Cut {
			if isReplay && !evidence.Cut {
				f.plans.inconclusive[p.replayedPlan]++
				f.inconclusive++
				f.inconclusiveReason = sideNames[side] + ": " + why
			}
			return inOld, inNew, false
		}
	}
	f.pairs.Add(inOld, inNew)
	return inOld, inNew, true
}

// saveRates saves the rate of each plan with its example, so that a replay can confirm a fix.
func (g *gate) saveRates() {
	for _, f := range g.findings {
		if f.plans == nil || f.field != "" { // replay knows no fields
			continue
		}
		for e, example := range f.plans.examples {
			if example.Dir != "" && e.Rate().Runs > 0 {
				// A replay can measure the rate again.
				_ = replays.Add(example.Dir,
					replays.Runs{Saved: example.Evidence(), Target: e.Target, Rate: e.Rate()})
			}
		}
	}
}

// recordOccurrence records a run of NEW that showed a finding, and reports whether to keep the run
// as an example.
func (g *gate) recordOccurrence(
	f *finding, p run.Plan, res run.Result, evidence failure.Run,
) (keep bool) {
	g.recordBuilds(f, p)
	if g.isUpgrade(p) && evidence.PrecedesUpgrade(f.name) {
		return false
	}
	f.timesFound++
	if f.timesFound == 1 {
		g.printProgress("found  %s  %s", f.displayName, res.Dir)
	}
	return g.addPlan(f, p, res, evidence)
}
