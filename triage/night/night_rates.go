package night

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/triage/confidence"
)

// NightRates says how often a failure showed on one night, for reports. It proves no fix.
type NightRates struct {
	// Runs is the rate in the search and the matrix, and Replays the rate in saved plans.
	Runs, Replays confidence.Rate
	// HasMatrix reports that Runs is not of the search alone. HasOtherGroups reports that the night
	// had further runs, in groups that never showed the failure.
	HasMatrix, HasOtherGroups bool
	// IsOnlyEffect reports that the failure had not yet occurred by itself, but followed from another.
	IsOnlyEffect bool
	// Link leads to a run with the failure.
	Link string

	builds []history.Build
	// independent counts the runs in which the failure occurred by itself. explainedBy counts the
	// others, by the name of the failure from which it followed.
	independent int
	explainedBy map[cause.ID]int
}

// IsShown reports whether any run has shown the failure.
func (n *NightRates) IsShown() bool { return n.Runs.Failed+n.Replays.Failed > 0 }

// IsOnlyInReplays reports whether only replays of saved plans showed the failure.
func (n *NightRates) IsOnlyInReplays() bool { return n.IsShown() && n.Runs.Failed == 0 }

// ShownRate returns the rate that reports show. Saved plans were selected because they fail, so
// their replays count only if no other run showed the failure.
func (n *NightRates) ShownRate() confidence.Rate {
	if n.IsOnlyInReplays() {
		return n.Replays
	}
	return n.Runs
}

// ratesOn returns the rates of the failure on each of the nights, which begin with the latest.
func (f *Failure) ratesOn(nights []Night) []NightRates {
	all, oldest := make([]NightRates, len(nights)), len(nights)
	for i := range nights {
		all[i].explainedBy = map[cause.ID]int{}
		for j := range nights[i].Groups {
			all[i].add(f, &nights[i].Groups[j])
		}
		if all[i].independent > 0 {
			oldest = i
		}
	}
	for i := oldest + 1; i < len(all); i++ {
		all[i].IsOnlyEffect = all[i].IsShown()
	}
	return all
}

func (n *NightRates) add(f *Failure, g *NightGroup) {
	if !f.groups[g.Group] && !f.isOwnPlan(g) {
		n.HasOtherGroups = n.HasOtherGroups || g.PlanOf.IsZero()
		return
	}
	if rate := f.rateIn(g); g.PlanOf.IsZero() {
		n.Runs, n.HasMatrix = n.Runs.Plus(rate), n.HasMatrix || !g.Search && rate.Runs > 0
	} else {
		n.Replays = n.Replays.Plus(rate)
	}
	if len(g.Builds) > 0 && (g.PlanOf.IsZero() || n.builds == nil) {
		n.builds = g.Builds
	}
	for _, p := range f.symptomsIn(g) {
		n.independent += p.unexplainedRuns()
		for name, runs := range p.Under {
			if !slices.Contains(f.names, name) {
				n.explainedBy[name] += runs
			}
		}
		if n.Link == "" || p.Failure == f.Title && p.Link != "" {
			n.Link = p.Link
		}
	}
}

// rateIn returns how often the runs of a group showed the failure. The runs that rates leave out
// count if no other run showed it.
func (f *Failure) rateIn(g *NightGroup) confidence.Rate {
	rate, uncounted := confidence.Rate{Runs: g.runsThatCouldShow(f.Outcome)}, 0
	for _, p := range f.symptomsIn(g) {
		rate = rate.Plus(confidence.Rate{Failed: p.Runs - p.Uncounted, Runs: p.Undecided})
		uncounted += p.Uncounted
	}
	if rate.Failed == 0 {
		rate = confidence.Rate{Failed: uncounted, Runs: rate.Runs + uncounted}
	}
	rate.Runs = max(rate.Runs, rate.Failed)
	return rate
}

// symptomsIn returns the problems of a group that are the failure. The first release did not record
// what failed, so any problem of its nights with the same outcome may be.
func (f *Failure) symptomsIn(g *NightGroup) (all []*NightProblem) {
	for i := range g.Problems {
		p := &g.Problems[i]
		if f.includes(p.Outcome, p.Failure) || p.Failure.IsZero() && p.Outcome == f.Outcome {
			all = append(all, p)
		}
	}
	return all
}
