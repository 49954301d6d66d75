package compare

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// run makes the runs of a gate with a search, until NEW is rejected or the budget ends. In the
// first half of the budget, it runs the regression files and the search on NEW, and replays what
// fails on both builds. The second half goes to the open question that matters most: failures, then
// speed and failover, then more of the search.
func (g *gate) run(ctx context.Context) (err error) {
	halfTime := g.campaign.Until.Add(-g.opts.Budget / 2)
	beforeSpeed := func() (*campaign.Job, error) {
		if time.Now().Before(halfTime) {
			return g.nextInFirstHalf()
		}
		return g.nextRequiredRun()
	}
	// compareSpeed returns early when one of its runs shows a failure, which must be replayed first.
	// So alternate between replays and measuring, until a round starts no new pair.
	pairsBegun := func() int { return g.speedSeries.begun + g.failover.begun + g.workloadPairsBegun() }
	for begun := -1; err == nil && begun < pairsBegun() && !g.isWorse(); {
		begun = pairsBegun()
		if err = g.runAll(ctx, beforeSpeed); err == nil && !g.isWorse() {
			err = g.compareSpeed(ctx)
		}
	}
	if err != nil || g.speedComparison().Verdict == worse ||
		g.failover.result(g.opts).Verdict == worse {
		return err
	}
	return g.runAll(ctx, func() (*campaign.Job, error) {
		if job := g.nextReplay(); job != nil {
			return job, nil
		}
		return g.nextOfSearch()
	})
}

// retryLimit is how many unproductive runs the gate tolerates. The gate ends after this many runs
// with errors if no run has had a verdict, and gives up on upgrades if this many ended before any
// node was upgraded.
const retryLimit = 5

// runAll makes the runs that next returns, and the second run of each pair. Once a failure has
// rejected NEW, it interrupts the runs in progress. That adds no false alarm, since the tests of
// failures allow for a decision after any pair.
func (g *gate) runAll(ctx context.Context, next func() (*campaign.Job, error)) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	defer g.skipSecondRun()
	return g.campaign.Run(ctx, func() (*campaign.Job, error) {
		if g.isWorse() {
			stop()
			return nil, nil
		}
		if g.failedRuns >= retryLimit && g.searchOutcomes().Decided() == 0 {
			return nil, g.firstErr
		}
		if job := g.secondRun(); job != nil {
			return job, nil
		}
		return next()
	})
}

// isWorse reports whether a failure has already rejected NEW.
func (g *gate) isWorse() bool {
	return g.findings.isWorse() ||
		slices.ContainsFunc(g.files, func(f *regressionFile) bool { return f.Result == fileFailed })
}

// hasSuspect reports whether a few more replays are likely to reject NEW. They then come before the
// search for further failures.
func (g *gate) hasSuspect() bool {
	f := g.wantedReplay()
	return f != nil && f.isSuspect()
}

// maxLeadOverSearch is by how many runs the replays and the regression files together may be ahead
// of the search.
const maxLeadOverSearch = 12

// nextInFirstHalf returns a run for the first half of the budget, in which the search makes about
// half of the runs.
func (g *gate) nextInFirstHalf() (*campaign.Job, error) {
	if g.otherRunsBegun < g.searchRunsBegun+maxLeadOverSearch || g.hasSuspect() {
		if job := g.nextReplayOrRegression(); job != nil {
			return job, nil
		}
	}
	job, err := g.nextOfSearch()
	if job == nil && err == nil { // the search has ended early
		job = g.nextReplayOrRegression()
	}
	return job, err
}

// nextReplayOrRegression returns a replay or a run of a regression file, or nil. A suspected
// failure comes first.
func (g *gate) nextReplayOrRegression() *campaign.Job {
	if job := g.nextReplay(); job != nil {
		g.otherRunsBegun += 2 // a run on each build
		return job
	}
	job := g.nextRegression()
	if job != nil {
		g.otherRunsBegun++
	}
	return job
}

// nextRequiredRun returns a run that NEW needs in order to ship, regardless of its speed, or nil.
func (g *gate) nextRequiredRun() (*campaign.Job, error) {
	searchTally := g.searchOutcomes()
	lacksUpgrade := g.upgrades.Skipped == "" && (g.upgrades.begun == 0 || g.upgrades.needsRetry())
	lacksRuns := searchTally.Decided() < g.neededRuns() && searchTally.Made() < 2*g.neededRuns()
	if (lacksRuns || lacksUpgrade) && !g.hasSuspect() {
		if job, err := g.nextOfSearch(); job != nil || err != nil {
			return job, err
		}
	}
	return g.nextReplayOrRegression(), nil
}

// nextOfSearch returns an upgrade or a check of OLD if one is due, or else a random run, or nil.
func (g *gate) nextOfSearch() (*campaign.Job, error) {
	if job := g.nextUpgrade(); job != nil {
		return job, nil
	}
	if job := g.nextErrorCheck(); job != nil {
		return job, nil
	}
	job, err := g.search.Next()
	if job != nil {
		g.searchRunsBegun++
	}
	return job, err
}

// speedRunTime returns how long clients work in a run that measures speed: 10 s for a budget of an
// hour or more, and less for a smaller budget.
func speedRunTime(budget time.Duration) time.Duration {
	return min(max(budget/360, time.Second), 10*time.Second).Round(time.Second)
}

// compareSpeed runs short pairs without faults, pairs that measure failover, and those of further
// workloads, while nothing else runs. It returns when all are decided, or when a failure needs
// replays.
func (g *gate) compareSpeed(ctx context.Context) error {
	if !g.hasBegunSpeed {
		g.hasBegunSpeed = true
		g.printProgress("comparing speed and failover, each in at most %s of runs",
			phrase.Count(g.opts.MaxPairs, "pair"))
		cfg := g.search.Space.Base
		cfg.Faults, cfg.OnEvents, cfg.Event, cfg.LongFault = []string{"none"}, 0, "", 0
		cfg.TimeLimit, cfg.Paced = speedRunTime(g.opts.Budget), false
		cfg.CrashStates = ""                 // capturing them takes a slower disk
		cfg.Load = g.sides[newSide].cfg.Load // without the watches and leases of a search
		cfg.Nodes = usualNodes(g.search.Space)
		g.randomPairSettings = cfg
	}
	c := g.campaign
	defer func(atOnce int) { c.AtOnce = atOnce }(c.AtOnce)
	c.AtOnce = min(c.AtOnce, maxAtOnce())
	began := time.Now()
	err := g.runAll(ctx, func() (*campaign.Job, error) {
		if g.wantedReplay() != nil || !g.hasCapacityForPair() {
			return nil, nil
		}
		return g.nextOfSeries(), nil
	})
	g.speedTook += time.Since(began)
	return cmp.Or(err, g.startErr)
}

// budgetForSpeed returns a larger budget that has time for the pairs, if each takes overhead in
// addition to the work of its clients.
func budgetForSpeed(budget time.Duration, pairs int, overhead time.Duration) time.Duration {
	for {
		budget = (budget * 5 / 4).Truncate(time.Minute) + time.Minute
		// Measuring gets at most the second half of the budget, so count on two fifths.
		if budget*2/5 >= time.Duration(pairs)*(speedRunTime(budget)+overhead) {
			return budget
		}
	}
}

// speedAdvice says what would decide speed.
func (g *gate) speedAdvice(r *comparison) advice {
	pairs := r.pairsToDecide()
	switch {
	case r.Undecided > r.Pairs && !r.OutOfBudget:
		return advice{text: "Find out why most pairs had no verdict."}
	case pairs > MaxPairs:
		return advice{text: tooNoisyAdvice}
	case !r.OutOfBudget:
		return advice{effort: effort{pairs: pairs}}
	case !g.opts.Search:
		return advice{effort: effort{g.budgetFor(r), pairs}}
	}
	overhead := g.pairOverhead
	if r.Pairs > 0 {
		overhead = g.speedTook/time.Duration(r.Pairs) - g.randomPairSettings.TimeLimit
	}
	// Each pair for speed alternates with a pair for failover. Add an estimate for the latter if
	// speedTook includes none.
	if f := &g.failover; f.schedule != nil && len(f.endedPairs) == 0 {
		overhead += overhead + f.length
	}
	return advice{effort: effort{budgetForSpeed(g.opts.Budget, pairs, overhead), pairs}}
}
