package compare

import (
	"cmp"
	"fmt"
	"runtime"
	"slices"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
)

// atOnce returns the maximum number of runs at once: one for each processor, and at least a pair.
func atOnce() int { return max(2, runtime.NumCPU()) }

// next returns the next run. It waits for the runs in progress if their results may make another
// pair unnecessary.
func (c *comparer) next() (*campaign.Job, error) {
	pair, side := c.begun/2, c.begun%2
	if c.noStart != nil {
		return nil, c.noStart
	}
	if side == 1 {
		return c.job(pair, side)
	}
	suspect := c.onlyNewBreaks()
	few := 2*(c.opts.Pairs-pair) <= proofRuns // more informative than extra runs of OLD
	switch {
	case suspect >= 0 && !few && c.asked < proofRuns:
		c.asked++
		return c.job(suspect, again)
	case c.inProgress > 0 && (suspect >= 0 || pair == 1 || pair == enoughPairs ||
		c.inProgress+2 > atOnce()):
		return nil, nil
	}
	c.early = c.isProven() || !c.opts.AllPairs && pair == enoughPairs && c.isSettled()
	if c.early || pair == c.opts.Pairs {
		return nil, nil
	}
	return c.job(pair, side)
}

// again is an extra run of OLD, in place of the side of a pair.
const again = -1

// job returns a run of the plan of a pair.
func (c *comparer) job(pair, side int) (*campaign.Job, error) {
	s := c.sides[max(side, 0)]
	s.cfg.Seed = c.seed + uint64(pair)
	q, err := c.env.Request(s.cfg, nil) // a runtime in memory can only be used once
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.name, err)
	}
	if side != again {
		c.begun++
	}
	c.inProgress++
	return &campaign.Job{Request: q, Ended: func(res run.Result) {
		c.inProgress--
		switch {
		case res.Report == nil && pair == 0:
			c.noStart = cmp.Or(c.noStart, fmt.Errorf("%s: %w", s.name, res.Failure))
			return
		case side == again:
			c.again = append(c.again, res)
		default:
			c.runs[side] = append(c.runs[side], res)
		}
		campaign.PrintResult(c.env.Stderr, fmt.Sprintf("%3d of %d  %s", pair+1, c.opts.Pairs,
			sideNames[max(side, 0)]), res)
	}}, nil
}

// enoughPairs is how many pairs have to be clean before the others may be skipped. A promise that
// NEW breaks in every second run is broken in one of them, with a probability of 97 %.
const enoughPairs = 5

// isSettled reports whether both builds kept all promises, and no figure can turn out worse,
// whatever the remaining pairs show.
func (c *comparer) isSettled() bool {
	r := c.result()
	broken := func(p promiseChange) bool { return p.OldBroken+p.NewBroken > 0 }
	return r.Pairs == enoughPairs && !slices.ContainsFunc(r.Promises, broken) &&
		!slices.ContainsFunc(r.Figures, func(f figureChange) bool { return f.open })
}

// proofRuns is how often OLD has to keep a promise on the plan with which only NEW broke it, before
// that counts as proof without the remaining pairs. Otherwise NEW could be blamed for a failure
// that both builds have now and then.
const proofRuns = 2

// onlyNewBreaks returns a pair in which NEW broke a promise that OLD has kept in all runs, or -1.
func (c *comparer) onlyNewBreaks() (pair int) {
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
	return c.onlyNewBreaks() >= 0 && len(c.again) == proofRuns &&
		!slices.ContainsFunc(c.again, func(r run.Result) bool { return !isDecided(r) })
}
