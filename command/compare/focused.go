package compare

import (
	"slices"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/focus"
)

const (
	// passesBeforeFocus is the number of replays of a plan after which it may get focused plans.
	passesBeforeFocus = 2
	// maxFocusedPlans bounds the focused plans that are derived from one run.
	maxFocusedPlans = 6
)

// addFocusedPlans adds focused plans to f: plans that repeat the faults which preceded the failure
// in the example run of p. It adds none if some plan of f has been replayed, and has shown the
// failure in at least half of its replays. The new plans compete with the others for replays.
func (g *gate) addFocusedPlans(f *finding, p *failingPlan) {
	comesBack := slices.ContainsFunc(f.plans, func(o *failingPlan) bool {
		return 2*max(o.failuresOnOld, o.failuresOnNew) >= max(o.replaysBegun, 1)
	})
	isDue := p.replaysBegun-p.inProgress == passesBeforeFocus
	hasSuspects := p.example.Dir != "" && p.Schedule != nil && !g.isUpgrade(p.Plan)
	if comesBack || f.isNoVerdictReason || !isDue || !hasSuspects {
		return
	}
	failed := &campaign.Plan{Config: p.Config, Schedule: *p.Schedule, System: g.search.Space.System}
	if err := failed.ReadRun(p.example, p.target); err != nil {
		g.printProgress("cannot repeat the faults of %s: %v", p.example.Dir, err)
		return
	}
	suspects := focus.SuspectsOf(failed)
	all := focus.Runnable(suspects.Candidates(suspects.RepeatTime()), g.search.Request)
	for _, c := range all[:min(len(all), maxFocusedPlans)] {
		plan := c.Unrolled(p.Config.Seed)
		plan.OptionalFaults = campaign.KindsOf(c.Steps())
		f.plans = append(f.plans,
			&failingPlan{Plan: plan, target: focus.Target(c, p.target), problem: p.problem})
	}
}
