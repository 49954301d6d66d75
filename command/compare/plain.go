package compare

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/internal/stats"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// maxReplays bounds the replays of a comparison without a search, which may have no budget.
const maxReplays = 30

// preparePlain checks the settings of both builds, and plans the pairs that measure failover.
func (g *gate) preparePlain(ctx context.Context) (err error) {
	var specs [2]run.Spec
	for side := range g.sides {
		b := &g.sides[side]
		b.cfg.Paced = false // a slow build must not get more time than the other build
		if specs[side], err = run.Resolve(g.env.Catalog, b.cfg); err != nil {
			return b.positions.Locate(err)
		}
	}
	g.shareLimits(specs)
	g.setCommand(specs)
	g.dropUnsupported(ctx, &specs[newSide])
	g.planFailover(specs)
	g.planWorkloads(specs)
	cfg, within := g.sides[newSide].cfg, ""
	if g.opts.Budget > 0 {
		within = fmt.Sprintf(" within %v", g.opts.Budget)
	}
	g.printProgress("up to %d pairs of runs%s, from seed %d on; clients work for %v in each run",
		g.opts.MaxPairs, within, cfg.Seed, cfg.TimeLimit)
	terminal.ProgressOf(ctx).ExpectRuns(len(g.sides) *
		(g.opts.MaxPairs + len(g.workloads)*g.pairsPerWorkload()))
	return nil
}

// runPlain makes pairs until the result is clear, or --pairs or --budget is used up.
func (g *gate) runPlain(ctx context.Context) error {
	g.randomPairSettings = g.sides[newSide].cfg
	return cmp.Or(g.campaign.Run(ctx, g.nextPlain), g.startErr)
}

// nextPlain returns the next run, or nil if no run is needed now. Replays of failures take
// priority over measuring speed.
func (g *gate) nextPlain() (*campaign.Job, error) {
	if job := g.secondRun(); job != nil {
		return job, nil
	}
	if g.findings.isWorse() || !g.hasCapacityForPair() {
		return nil, nil
	}
	if g.startErr != nil {
		return nil, g.startErr
	}
	if g.replaysBegun < maxReplays {
		if job := g.nextReplay(); job != nil {
			return job, nil
		}
	}
	return g.nextOfSeries(), nil
}

// recordPair keeps a pair that has ended, and prints a line for each of its runs.
func (g *gate) recordPair(p *pair) {
	g.endedPairs = append(g.endedPairs, p)
	label := fmt.Sprintf("%3d of %d", len(g.randomPairs), g.opts.MaxPairs)
	if p.replayedPlan != nil {
		label = fmt.Sprintf("%*s", len(label), "replay")
	} else if g.failover.isFailoverPlan(p.plan) {
		label = fmt.Sprintf("%*s", len(label), "failover")
	} else if p.series != &g.speedSeries {
		label = fmt.Sprintf("%*s", len(label), p.plan.Config.Workload)
	}
	for side, res := range p.runs {
		if g.startErr == nil && !res.Interrupted {
			campaign.PrintResult(g.env.Stderr, label+"  "+sideNames[side], res)
		}
	}
}

// hadHarnessError reports whether raftcheck itself failed in a run.
func (g *gate) hadHarnessError() bool {
	return slices.ContainsFunc(g.endedPairs, func(p *pair) bool {
		return p.evidence[oldSide].Outcome == failure.Failed ||
			p.evidence[newSide].Outcome == failure.Failed
	})
}

// budgetFor returns a budget that should have time for the pairs that decide speed.
func (g *gate) budgetFor(r *comparison) time.Duration {
	if r.Pairs == 0 { // estimate a pair from its plans
		return failure.BudgetFor(max(r.Budget, 2*(g.randomPairSettings.TimeLimit+g.failover.length)), 1,
			r.pairsToDecide())
	}
	return failure.BudgetFor(r.Budget, r.Pairs, r.pairsToDecide())
}

// countRuns sets the example of a failure, and in how many runs of each build it occurred.
func (g *gate) countRuns(change *failureChange, f *finding) {
	target := failure.Named(change.Name)
	var shown, decided [2]int
	for side := range sideNames { // NEW comes last, so its example replaces that of OLD
		for _, p := range g.endedPairs {
			evidence := f.view(p.evidence[side])
			if evidence.Outcome.HasVerdict() {
				decided[side]++
			}
			if !target.ShowsIn(evidence) {
				continue
			}
			shown[side]++
			if shown[side] == 1 {
				problem, dir := problemOf(evidence, target), p.runs[side].Dir
				g.setExample(change, problem, dir)
				change.Page = failure.PageOfProblem(&problem, dir)
			}
		}
	}
	change.OldShown, change.NewShown = shown[oldSide], shown[newSide]
	change.OldRuns, change.NewRuns = decided[oldSide], decided[newSide]
}

// promises compares how often each promise was broken. A promise is worse if a failure that breaks
// it is more frequent in NEW.
func (g *gate) promises() []promiseChange {
	all := []promiseChange{}
	for side := range sideNames {
		for _, p := range g.endedPairs {
			for _, row := range p.evidence[side].Results {
				change := collect.FindOrAdd(&all, promiseChange{Property: row.Property},
					func(o promiseChange) bool { return o.Property == row.Property })
				change.add(side, row, p.runs[side])
				change.Worse = change.Worse || side == newSide && g.showsWorse(p.evidence[side], row)
			}
		}
	}
	for i := range all {
		p := &all[i]
		p.PValue = stats.Fisher(p.OldBroken, p.OldChecked, p.NewBroken, p.NewChecked)
	}
	return all
}

// showsWorse reports whether the promise in row is broken by a failure that NEW shows more often.
func (g *gate) showsWorse(evidence failure.Run, row check.Result) bool {
	return row.Validity == check.Invalid && slices.ContainsFunc(g.findings, func(f *finding) bool {
		return f.isWorse() && slices.Contains(failure.TargetOf(evidence, f.name).Checkers,
			row.Checker)
	})
}

// add counts the result of a checker for a run of one build.
func (p *promiseChange) add(side int, row check.Result, res run.Result) {
	broken, checked := &p.OldBroken, &p.OldChecked
	if side == newSide {
		broken, checked = &p.NewBroken, &p.NewChecked
	}
	if row.Validity == check.Invalid {
		*broken++
		if *broken == 1 { // NEW is counted last, so its run replaces that of OLD
			p.Runs = []string{res.Dir}
		}
	}
	isKept := row.Validity == check.Valid && !res.Cut
	if isKept || row.Validity == check.Invalid {
		*checked++
	}
}

// brokenPromises describes the promises that NEW breaks more often.
func (r *comparison) brokenPromises() []string {
	broken := []string{} // never nil, so that JSON has [] and not null
	for _, p := range r.Promises {
		if p.Worse && p.OldBroken == 0 {
			broken = append(broken, "it breaks a promise that OLD keeps: "+p.Property)
		} else if p.Worse {
			broken = append(broken, "it breaks a promise more often: "+p.Property)
		}
	}
	return broken
}
