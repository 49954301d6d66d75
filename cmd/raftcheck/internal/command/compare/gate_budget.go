package compare

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// run makes all runs. It ends at half of the budget if the answer is no by then.
func (g *gate) run(ctx context.Context) error {
	c := g.campaign
	half := c.Until.Add(-g.opts.Budget / 2)
	err := c.Run(ctx, g.while(func() bool { return time.Now().Before(half) }, g.nextInTurn))
	// Speed pauses when its runs show a failure, and goes on when that is settled.
	for begun := -1; err == nil && begun < g.drawnBegun+g.failover.begun && !g.isWorse(); {
		begun = g.drawnBegun + g.failover.begun
		if err = c.Run(ctx, g.while(g.isOpen, g.nextForSafety)); err == nil && !g.isWorse() {
			err = g.compareSpeed(ctx)
		}
	}
	if err != nil || g.speed().Verdict == worse || g.failover.result(g.opts).Verdict == worse {
		return err
	}
	return c.Run(ctx, g.while(g.isOpen, func() (*campaign.Job, error) {
		if job := g.nextReplay(); job != nil {
			return job, nil
		}
		return g.nextOfSearch()
	}))
}

// patience is the number of runs with errors that end a search in which no run has had a verdict.
const patience = 5

// while returns a function for [campaign.Campaign.Run] that takes runs from next as long as goOn
// returns true. It completes the pairs that have begun in any case.
func (g *gate) while(
	goOn func() bool, next func() (*campaign.Job, error),
) func() (*campaign.Job, error) {
	return func() (*campaign.Job, error) {
		if g.failedRuns >= patience && g.searched().Decided() == 0 {
			return nil, g.trouble
		}
		if job := g.secondRun(); job != nil || !goOn() {
			return job, nil
		}
		return next()
	}
}

// isWorse reports whether a failure has already made the answer no.
func (g *gate) isWorse() bool {
	return g.findings.isWorse() ||
		slices.ContainsFunc(g.files, func(f *regressionFile) bool { return f.Result == fileFailed })
}

func (g *gate) isOpen() bool { return !g.isWorse() }

// headStart is the number of replayed runs and runs of regression files that may precede the
// search.
const headStart = 12

// nextInTurn returns a run of the first half, in which the search makes about half of the runs.
func (g *gate) nextInTurn() (*campaign.Job, error) {
	if g.otherBegun < g.searchBegun+headStart {
		if job := g.nextOther(); job != nil {
			return job, nil
		}
	}
	job, err := g.nextOfSearch()
	if job == nil && err == nil { // the search has ended early
		job = g.nextOther()
	}
	return job, err
}

// nextOther returns a replay or a run of a regression file, or nil. A suspected failure comes
// first.
func (g *gate) nextOther() *campaign.Job {
	if job := g.nextReplay(); job != nil {
		g.otherBegun += 2
		return job
	}
	job := g.nextRegression()
	if job != nil {
		g.otherBegun++
	}
	return job
}

// nextForSafety returns a run that NEW needs in order to ship, regardless of its speed, or nil.
func (g *gate) nextForSafety() (*campaign.Job, error) {
	searched := g.searched()
	lacksUpgrade := g.upgrades.Skipped == "" && (g.upgrades.begun == 0 || g.upgrades.needsRetry())
	if searched.Decided() < g.neededRuns() && searched.Made() < 2*g.neededRuns() || lacksUpgrade {
		if job, err := g.nextOfSearch(); job != nil || err != nil {
			return job, err
		}
	}
	return g.nextOther(), nil
}

// nextOfSearch returns an upgrade if one is due, or else a random run, or nil.
func (g *gate) nextOfSearch() (*campaign.Job, error) {
	if job := g.nextUpgrade(); job != nil {
		return job, nil
	}
	job, err := g.search.Next()
	if job != nil {
		g.searchBegun++
	}
	return job, err
}

// speedLimit returns how long clients work in a run that measures speed.
func speedLimit(budget time.Duration) time.Duration {
	return min(max(budget/360, time.Second), 10*time.Second).Round(time.Second)
}

// compareSpeed runs short pairs without faults and pairs that measure failover, while nothing else
// runs. It returns when both are settled, or when a failure needs replays.
func (g *gate) compareSpeed(ctx context.Context) error {
	if !g.comparesSpeed {
		g.comparesSpeed = true
		g.say("comparing speed and failover, each in at most %s of runs",
			phrase.Count(g.opts.Pairs, "pair"))
		cfg := g.search.Space.Base
		cfg.Faults, cfg.OnEvents, cfg.Event, cfg.LongFault = []string{"none"}, 0, "", 0
		cfg.TimeLimit, cfg.Paced = speedLimit(g.opts.Budget), false
		cfg.CrashStates = ""                 // capturing them takes a slower disk
		cfg.Load = g.sides[newSide].cfg.Load // without the watches and leases of a search
		cfg.Nodes = usualNodes(g.search.Space)
		g.drawnSettings = cfg
	}
	c := g.campaign
	defer func(atOnce int) { c.AtOnce = atOnce }(c.AtOnce)
	c.AtOnce = min(c.AtOnce, maxAtOnce())
	goOn := func() bool {
		f, _ := g.wantedReplay()
		return f == nil && g.hasRoomForPair() && g.isOpen()
	}
	began := time.Now()
	err := c.Run(ctx, g.while(goOn, func() (*campaign.Job, error) { return g.nextForFigures(), nil }))
	g.speedTook += time.Since(began)
	return cmp.Or(err, g.startErr)
}

// budgetForSpeed returns a larger budget that has time for the pairs, if each takes overhead in
// addition to the work of its clients.
func budgetForSpeed(budget time.Duration, pairs int, overhead time.Duration) time.Duration {
	for {
		budget = (budget * 5 / 4).Truncate(time.Minute) + time.Minute
		if budget*2/5 >= time.Duration(pairs)*(speedLimit(budget)+overhead) {
			return budget
		}
	}
}

// speedAdvice says what would settle speed, in words and as values of flags.
func (g *gate) speedAdvice(r *comparison) (string, effort) {
	pairs := r.pairsToSettle()
	if !r.OutOfBudget || pairs > MaxPairs {
		return r.remedy(), r.speedNeeds(0)
	}
	overhead := g.pairOverhead
	if r.Pairs > 0 {
		overhead = g.speedTook/time.Duration(r.Pairs) - g.drawnSettings.TimeLimit
	}
	if f := &g.failover; f.schedule != nil && len(f.ended) == 0 { // speedTook lacks these pairs
		overhead += overhead + f.length
	}
	budget := budgetForSpeed(g.opts.Budget, pairs, overhead)
	advice := fmt.Sprintf("--budget %.0fm", budget.Minutes())
	if pairs > r.Planned {
		advice += fmt.Sprintf(" --pairs %d", pairs)
	}
	return advice + " should be enough", r.speedNeeds(budget)
}
