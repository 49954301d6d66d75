package night

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
)

// NightRound is what the summary of a night says about a failure. Its inconclusive runs are those
// in which another failure may have caused the symptoms.
type NightRound struct {
	ledger.Round
	// Link leads to a run with the failure.
	Link string
	// HasOtherGroups reports that the night had further runs, in groups that never showed the failure.
	HasOtherGroups bool

	builds []history.Build
	// explainedBy counts the runs in which the failure followed from another, by the other's name.
	explainedBy map[cause.ID]int
	fixed       bool // the saved plan showed a fix
}

// IsOnlyInReplays reports whether only replays of saved plans showed the failure.
func (n *NightRound) IsOnlyInReplays() bool {
	return n.IsShown() && n.Rate(ledger.Matrix, ledger.Search).Failed == 0
}

// ShownRate returns the rate that reports show. Saved plans were selected because they fail, so
// their replays count only if no other run showed the failure.
func (n *NightRound) ShownRate() confidence.Rate {
	if n.IsOnlyInReplays() {
		return n.Rate(ledger.Plan)
	}
	return n.Rate(ledger.Matrix, ledger.Search)
}

// MayHaveOccurred reports whether the failure occurred, or may have occurred in every run.
func (n *NightRound) MayHaveOccurred() bool {
	return n.IsShown() || n.Count(failure.Inconclusive) > 0 && n.ShownRate().Runs == 0
}

// readNight reads the failure's groups of a night. effectsCount says whether the failure counts as
// shown where it followed from another.
func (f *Failure) readNight(night *Night, effectsCount bool) NightRound {
	n := NightRound{explainedBy: map[cause.ID]int{}}
	for i := range night.Groups {
		g := &night.Groups[i]
		if !f.groups[g.Group] {
			n.HasOtherGroups = n.HasOtherGroups || g.PlanOf.IsZero()
			continue
		}
		n.readGroup(f, g, effectsCount)
		n.fixed = n.fixed || g.Fixed && f.isOwnPlan(g)
		if len(g.Builds) > 0 && (g.PlanOf.IsZero() || n.builds == nil) {
			n.builds = g.Builds
		}
	}
	return n
}

func (n *NightRound) readGroup(f *Failure, g *NightGroup, effectsCount bool) {
	var shown, effects, uncounted int
	runs := g.runsThatCouldShow(f.Outcome)
	for _, p := range g.Problems {
		// The first release did not record what failed, so any problem of its suites with the same
		// outcome may have been this failure.
		unnamedMatch := p.Failure.IsZero() && p.Outcome == f.Outcome
		if !f.includes(p.Outcome, p.Failure) && !unnamedMatch {
			continue
		}
		explained := 0
		for causeName, runs := range p.Under {
			if !slices.Contains(f.names, causeName) {
				explained += runs
				n.explainedBy[causeName] += runs
			}
		}
		shown, effects = shown+p.unexplainedRuns(), max(effects, explained)
		runs, uncounted = runs+p.Undecided, uncounted+p.Uncounted
		if n.Link == "" || p.Failure == f.Title && p.Link != "" {
			n.Link = p.Link
		}
	}
	e := ledger.Entry{Source: g.source(), Inputs: ledger.InputsOf(g.Builds)}
	if effectsCount {
		shown += effects
	} else {
		e.Result, e.Runs = failure.Inconclusive, min(effects, runs)
		n.Add(e)
		runs -= e.Runs
	}
	if shown > uncounted {
		shown -= uncounted
	} else { // without these runs, the failure would have no rate
		runs += shown
	}
	n.AddRate(e.Source, e.Inputs, confidence.Rate{Failed: shown, Runs: max(runs, shown)})
}

func (g *NightGroup) source() ledger.Source {
	switch {
	case !g.PlanOf.IsZero():
		return ledger.Plan
	case g.Search:
		return ledger.Search
	}
	return ledger.Matrix
}
