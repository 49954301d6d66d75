package compare

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
)

// maxAtOnce returns the maximum number of runs at once: a run for each processor, and at least a
// pair.
func maxAtOnce() int { return max(2, runtime.NumCPU()) }

// run makes the pairs, and cuts them at until unless that is zero.
func (c *comparer) run(ctx context.Context, until time.Time) error {
	// The two runs of a pair run in parallel if there is enough CPU for both. That also gives both
	// runs the same conditions.
	all := campaign.Campaign{AtOnce: maxAtOnce(), InOrder: true, Until: until, Progress: c.env.Stderr}
	c.fits = all.Fits
	err := all.Run(ctx, c.next)
	if !all.Fits(0) && !c.early && len(c.runs[1]) < c.opts.Pairs {
		c.outOfBudget = true
	}
	return cmp.Or(err, c.startErr)
}

// next returns the next run, or nil if no run is needed now. It waits for the runs in progress if
// their results may make another pair unnecessary.
func (c *comparer) next() (*campaign.Job, error) {
	pair, side := c.begun/2, c.begun%2
	if c.startErr != nil {
		return nil, c.startErr
	}
	if c.outOfBudget {
		return nil, nil
	}
	if side == 1 {
		return c.job(pair, side)
	}
	suspect := c.pairWhereOnlyNewBreaks()
	fewLeft := 2*(c.opts.Pairs-pair) <= proofRuns // then pairs tell more than extra runs
	switch {
	case suspect >= 0 && !fewLeft && c.extraRequested < proofRuns:
		c.extraRequested++
		return c.job(suspect, extraRun)
	case c.inProgress > 0 && (suspect >= 0 || pair == 1 || pair == enoughPairs ||
		c.inProgress+2 > maxAtOnce()):
		return nil, nil
	}
	c.early = c.isProven() || !c.opts.AllPairs && pair == enoughPairs && c.isSettled()
	if c.early || pair == c.opts.Pairs {
		return nil, nil
	}
	return c.job(pair, side)
}

// extraRun is passed as the side of a pair to request an extra run of OLD.
const extraRun = -1

// job returns a run of the plan of a pair. side is 0 for OLD, 1 for NEW, or extraRun. If the
// budget has no time for the run, job returns nil and the comparison ends.
func (c *comparer) job(pair, side int) (*campaign.Job, error) {
	s := c.sides[max(side, 0)]
	limit := s.cfg.TimeLimit
	if side == 0 { // half a pair is of no use
		limit = max(limit, c.sides[1].cfg.TimeLimit)
	}
	if c.outOfBudget = c.opts.Budget > 0 && !c.fits(limit); c.outOfBudget {
		return nil, nil
	}
	s.cfg.Seed = c.seed + uint64(pair)
	q, err := c.env.Request(s.cfg, nil) // a new request: a fake runtime serves one run
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.name, err)
	}
	if side != extraRun {
		c.begun++
	}
	c.inProgress++
	q.Common = &c.common
	ended := func(res run.Result) {
		c.inProgress--
		c.outOfBudget = c.outOfBudget || res.Cut
		switch {
		case res.Report == nil && pair == 0 && !res.Cut:
			c.startErr = cmp.Or(c.startErr, fmt.Errorf("%s: %w", s.name, res.Failure))
			return
		case side == extraRun:
			c.extraRuns = append(c.extraRuns, res)
		default:
			c.runs[side] = append(c.runs[side], res)
		}
		campaign.PrintResult(c.env.Stderr, fmt.Sprintf("%3d of %d  %s", pair+1, c.opts.Pairs,
			sideNames[max(side, 0)]), res)
	}
	return &campaign.Job{Request: q, Ended: ended, Interrupted: func(res run.Result) {
		if res.Cut { // it keeps its place, so that later runs stay paired
			ended(res)
		}
	}}, nil
}

// enoughPairs is the number of pairs that must be valid before the remaining pairs may be skipped.
// If NEW breaks a promise in every second run, these pairs show it with a probability of 97 %.
const enoughPairs = 5

// isSettled reports whether both builds kept all promises, and no figure can turn out worse,
// whatever the remaining pairs show.
func (c *comparer) isSettled() bool {
	r := c.result()
	broken := func(p promiseChange) bool { return p.OldBroken+p.NewBroken > 0 }
	return r.Pairs == enoughPairs && !slices.ContainsFunc(r.Promises, broken) &&
		!slices.ContainsFunc(r.Figures, func(f figureChange) bool { return f.canTurnWorse })
}

// proofRuns is the number of extra runs in which OLD must keep a promise, on the plan with which
// only NEW broke that promise, before the remaining pairs are skipped. Without the extra runs, NEW
// could be blamed for a failure that both builds have now and then.
const proofRuns = 2

// pairWhereOnlyNewBreaks returns a pair in which NEW broke a promise that OLD has kept in all runs,
// or -1.
func (c *comparer) pairWhereOnlyNewBreaks() (pair int) {
	for _, p := range c.promises() {
		if p.OldJudged > 0 && p.OldBroken == 0 && p.NewBroken > 0 {
			return slices.IndexFunc(c.runs[1], func(r run.Result) bool {
				return r.Report != nil && r.Report.Run.Dir == p.Runs[0]
			})
		}
	}
	return -1
}

// isProven reports whether OLD kept, in all extra runs, the promise that only NEW broke.
func (c *comparer) isProven() bool {
	return c.pairWhereOnlyNewBreaks() >= 0 && len(c.extraRuns) == proofRuns &&
		!slices.ContainsFunc(c.extraRuns, func(r run.Result) bool { return !isComplete(r) })
}
