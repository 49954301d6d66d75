package compare

import (
	"cmp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// searchEnded records a random run.
func (g *gate) searchEnded(r explore.Run) {
	if r.RefusedSettings != "" { // a failure, unless OLD does not start with these settings either
		g.addNote("NEW did not start with " + r.RefusedSettings)
	}
	if overhead := 2 * (r.Took - r.Config.TimeLimit); isComplete(r.Result) && overhead > 0 {
		g.pairOverhead = min(cmp.Or(g.pairOverhead, overhead), overhead)
	}
	p := r.Plan
	g.recordIdentity(newSide, p, r.Result)
	g.recordEvidenceOfNew(r.Report)
	if !g.recordNoVerdict(p, r.Result, r.Evidence()) {
		g.recordSingleRun(p, r.Result, r.Evidence())
	}
}

// recordNoVerdict records a run that has no verdict. It does nothing and returns false if the run
// has a verdict, or if its reason is a known issue. A reason that keeps recurring becomes a
// finding, so that its plan is replayed on OLD.
func (g *gate) recordNoVerdict(p run.Plan, res run.Result, evidence failure.Run) bool {
	name := failure.Reason(evidence.Problems)
	if name.IsZero() || evidence.Problems[0].Known != "" {
		return false
	}
	g.noVerdictCounts[name]++
	keep := false
	if g.recurs(name) {
		f := g.findings.findOrAdd(name, evidence)
		f.isNoVerdictReason = true
		keep = g.recordOccurrence(f, p, res, evidence)
	}
	if !keep {
		g.discard(res)
	}
	return true
}

// recurs reports whether a reason for no verdict is too frequent in the search to be bad luck.
func (g *gate) recurs(reason cause.ID) bool {
	return confidence.Rate{Failed: g.noVerdictCounts[reason], Runs: g.searchOutcomes().Made()}.Recurs()
}

// recordSingleRun records a run of NEW that belongs to no pair, and removes the run unless it is an
// example of a failure or an error.
func (g *gate) recordSingleRun(p run.Plan, res run.Result, evidence failure.Run) {
	keep := g.recordError(res)
	keep = g.recordNotices(newSide, p, res) || keep
	for _, f := range g.findings.findOrAddAll(evidence, !g.isUpgrade(p)) {
		keep = g.recordOccurrence(f, p, res, evidence) || keep
		keep = f.recordFields(p, res, evidence) || keep
	}
	g.addFieldFindings()
	if !keep {
		g.discard(res)
	}
}

// endPair removes the runs of a pair, unless they are examples of a finding or an error. The runs
// of [gate.measuredPairs] stay until the metrics are known. Without a search, all runs are kept.
func (g *gate) endPair(p *pair) {
	if !g.opts.Search {
		g.recordPair(p)
		return
	}
	for side, res := range p.runs {
		isExample := p.keepNewRun && side == newSide
		if isExample || g.recordError(res) {
			p.runs[side].Dir = "" // so that nothing removes it
		} else if !slices.Contains(g.measuredPairs(), p) {
			g.discard(res)
		}
	}
}

// measuredPairs returns the pairs that have measured speed or failover.
func (g *gate) measuredPairs() []*pair {
	return slices.Concat(g.randomPairs, g.failover.endedPairs)
}

// removeMeasuredRuns removes the runs of [gate.measuredPairs], except for those that the result
// names.
func (g *gate) removeMeasuredRuns(r *comparison) {
	for _, p := range g.measuredPairs() {
		for _, res := range p.runs {
			namesRun := func(m metricChange) bool { return slices.Contains(m.Runs, res.Dir) }
			if !slices.ContainsFunc(r.Metrics, namesRun) {
				g.discard(res)
			}
		}
	}
	r.Notes = collect.AppendUnique(r.Notes, g.notes...)
}

// recordError records a run that raftcheck could not complete, and reports whether to keep the run.
func (g *gate) recordError(res run.Result) (keep bool) {
	if res.Outcome() != failure.Failed {
		return false
	}
	g.failedRuns++
	g.firstErr = cmp.Or(g.firstErr, res.Failure)
	g.printProgress("failed %s", withoutLog(res.Failure))
	return g.failedRuns <= retryLimit
}

// discard removes a run, or adds a note on it; see [campaign.Campaign.Discard].
func (g *gate) discard(res run.Result) {
	if note := g.campaign.Discard(res); note != "" {
		g.addNote(phrase.Capitalize(strings.TrimSuffix(note, ".")))
	}
}

// evidenceOf returns what a run has shown, and counts its known issues.
func (g *gate) evidenceOf(res run.Result) failure.Run {
	evidence := res.Evidence()
	g.search.Known.Count(evidence)
	return evidence
}
