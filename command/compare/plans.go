package compare

import (
	"cmp"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/followup"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// failingPlans are the plans with which NEW has shown a finding, and their focused plans. The
// tournament counts the runs on NEW, and chooses the plan for each replay.
type failingPlans struct {
	*followup.Tournament
	// onOld counts the replays in which OLD showed the finding, and inconclusive those in which a run
	// could not have shown it.
	onOld, inconclusive map[*followup.Entrant]int
	// examples has an entry for each plan with which NEW has failed.
	examples  map[*followup.Entrant]example
	isFocused bool
}

// example is a run of NEW that showed a finding. Its Dir is empty if it was not kept.
type example struct {
	run.Result
	problem failure.Problem
}

const (
	// maxUntriedPlans bounds the plans of a finding that wait for their first replay.
	maxUntriedPlans = 10
	// maxExamples is the number of runs that are kept for a finding.
	maxExamples = 3
	// A plan is given up after maxFruitlessPairs replays, plus as many for each failure in them.
	maxFruitlessPairs = 30
	// maxPairsAtOnce bounds the replays of one plan that are in progress.
	maxPairsAtOnce = 3
	// passesBeforeFocus is the number of replays of a plan after which it may get focused plans.
	passesBeforeFocus = 2
)

// addPlan records a run of NEW that showed f, and reports whether to keep the run as an example.
func (g *gate) addPlan(f *finding, p run.Plan, res run.Result, evidence failure.Run) (keep bool) {
	if f.plans == nil {
		f.plans = &failingPlans{Tournament: followup.NewTournament(g.search.Request),
			onOld: map[*followup.Entrant]int{}, inconclusive: map[*followup.Entrant]int{},
			examples: map[*followup.Entrant]example{}}
	}
	untried := 0
	for e := range f.plans.examples {
		if e.Begun == 0 {
			untried++
		}
	}
	if untried >= maxUntriedPlans {
		return false
	}
	if keep = len(f.plans.examples) < maxExamples; !keep {
		res = run.Result{}
	}
	e := f.plans.Enter(p, failure.TargetOf(evidence, f.name))
	f.plans.examples[e] = example{res, problemOf(evidence, failure.Named(f.name))}
	return keep
}

// has reports whether p is one of the plans.
func (ps *failingPlans) has(p run.Plan) bool {
	return ps != nil && slices.ContainsFunc(ps.Entrants, func(e *followup.Entrant) bool {
		return e.Schedule == p.Schedule && e.Config.Seed == p.Config.Seed
	})
}

// hasFailed reports whether NEW has shown the finding with a plan.
func (ps *failingPlans) hasFailed(e *followup.Entrant) bool {
	_, ok := ps.examples[e]
	return ok
}

// mayShowNewBug reports whether a plan may tell the builds apart even if other plans do not: NEW
// has failed with it, and so far in at least half of its replays, and OLD never has. Such a plan
// matters because a new bug can have the same symptom as a bug of both builds.
func (ps *failingPlans) mayShowNewBug(e *followup.Entrant) bool {
	return ps.hasFailed(e) && e.Begun == e.Ended && ps.onOld[e] == 0 && 2*e.Failures >= e.Begun
}

// wantsReplay returns a function that reports whether another replay of a plan of f is worth
// making.
func (g *gate) wantsReplay(f *finding) func(*followup.Entrant) bool {
	fits := g.fitsBudget
	if g.opts.Search && f.isSuspect() {
		// Risk that the budget cuts the replay. The time would otherwise go to the search.
		fits = func(limit time.Duration) bool { return limit < time.Until(g.campaign.Until) }
	}
	return func(e *followup.Entrant) bool {
		ps := f.plans
		decided := f.pairs.IsNoWorse() && !ps.mayShowNewBug(e)
		fruitless := e.Begun >= maxFruitlessPairs*(ps.onOld[e]+e.Failures+1) ||
			confidence.IsFutile(ps.inconclusive[e], e.Ended-ps.inconclusive[e])
		return !decided && !fruitless && e.Begun-e.Ended < maxPairsAtOnce && fits(e.Config.TimeLimit)
	}
}

// next returns one of the wanted plans, and counts its replay as begun. A plan keeps its turn as
// long as it may show a new bug.
func (ps *failingPlans) next(wanted func(*followup.Entrant) bool) *followup.Entrant {
	var first *followup.Entrant
	for _, e := range ps.Entrants {
		if ps.mayShowNewBug(e) && wanted(e) && (first == nil || e.Failures > first.Failures) {
			first = e
		}
	}
	return ps.Next(func(e *followup.Entrant) bool { return e == first || first == nil && wanted(e) })
}

// recordReplay records what a replay has shown of the finding that it was made for.
func (g *gate) recordReplay(p *pair, views [2]failure.Run, inOld, inNew bool) {
	ps, e := p.owner.plans, p.replayedPlan
	if inOld {
		ps.onOld[e]++
	}
	e.Target.Narrow(views[oldSide])
	e.OtherBuild = true // a failure that is usual on NEW may still hide this one on OLD
	ran, res := p.plan, p.runs[newSide]
	res.Checked = views[newSide]
	if g.isUpgrade(ran) {
		ran.Schedule = nil // a focused plan without the upgrade would run only OLD
	}
	ps.Record(e, ran, res)
	if !inNew || ps.examples[e].Dir != "" {
		return
	}
	// Once only NEW has failed this often, the plan is a good example, so keep one of its runs.
	const failuresForExample = 3
	shown := example{problem: problemOf(views[newSide], failure.Named(p.owner.name))}
	if ps.onOld[e] == 0 && e.Failures == failuresForExample {
		shown.Result, p.keepNewRun = p.runs[newSide], true
	}
	ps.examples[e] = shown
}

// focusIfDue adds the focused plans of e's example to f, unless some plan of f has been replayed,
// and has shown the failure in at least half of its replays.
func (g *gate) focusIfDue(f *finding, e *followup.Entrant) {
	ps, res := f.plans, f.plans.examples[e].Result
	isDue := !ps.isFocused && e.Ended == passesBeforeFocus && !f.isNoVerdictReason
	hasSuspects := res.Dir != "" && e.Schedule != nil && !g.isUpgrade(e.Plan)
	comesBack := func(o *followup.Entrant) bool {
		return 2*max(ps.onOld[o], o.Failures) >= max(o.Begun, 1)
	}
	if !isDue || !hasSuspects || slices.ContainsFunc(ps.Entrants, comesBack) {
		return
	}
	failed := &campaign.Plan{Config: e.Config, Schedule: *e.Schedule, System: g.search.Space.System}
	if err := failed.ReadRun(res, e.Target); err != nil {
		g.printProgress("cannot repeat the faults of %s: %v", res.Dir, err)
		return
	}
	ps.isFocused = true
	ps.Focus(failed, 0)
}

// best returns the plan that tells the builds apart best, preferring plans with a kept run.
func (ps *failingPlans) best() *followup.Entrant {
	failed := slices.DeleteFunc(slices.Clone(ps.Entrants),
		func(e *followup.Entrant) bool { return !ps.hasFailed(e) })
	return slices.MaxFunc(failed, func(a, b *followup.Entrant) int {
		return cmp.Or(collect.FalseFirst(ps.examples[a].Dir != "", ps.examples[b].Dir != ""),
			(a.Failures-ps.onOld[a])-(b.Failures-ps.onOld[b]))
	})
}
