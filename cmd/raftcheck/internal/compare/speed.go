package compare

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/explore"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/terminal"
)

// speedShare returns the part of a budget that is kept for comparing speed.
func speedShare(budget time.Duration) time.Duration {
	return max(min(budget/6, 5*time.Minute), budget/12)
}

// speedLimit returns how long clients work in a run that measures speed.
func speedLimit(budget time.Duration) time.Duration {
	return min(max(speedShare(budget)/30, time.Second), 10*time.Second).Round(time.Second)
}

// budgetForSpeed returns a larger budget that has time for the pairs, if each takes overhead in
// addition to the work of its clients.
func budgetForSpeed(budget time.Duration, pairs int, overhead time.Duration) time.Duration {
	for {
		budget = (budget * 5 / 4).Truncate(time.Minute) + time.Minute
		if speedShare(budget) >= time.Duration(pairs)*(speedLimit(budget)+overhead) {
			return budget
		}
	}
}

// compareSpeed runs short pairs without faults, while nothing else runs.
func (g *gate) compareSpeed(ctx context.Context, until time.Time) error {
	c, began, limit := g.speed, time.Now(), speedLimit(g.opts.Budget)
	g.say("comparing speed in up to %s of runs", terminal.Count(g.opts.Pairs, "pair"))
	cfg := g.search.Space.Base
	cfg.Faults, cfg.OnEvents, cfg.Event, cfg.LongFault = []string{"none"}, 0, "", 0
	cfg.TimeLimit, cfg.Paced = limit, false
	cfg.Load = g.sides[1].cfg.Load // without the watches and leases of a search
	if !g.search.Space.Fixed("nodes") {
		cfg.Nodes = min(cfg.Nodes, explore.Nodes)
	}
	c.sides[0].cfg, c.sides[1].cfg = g.onOld(cfg), cfg
	err := c.run(ctx, until)
	if r := c.result(); r.Pairs > 0 {
		g.pairOverhead = time.Since(began)/time.Duration(r.Pairs) - limit
	}
	var evidence []string
	for _, f := range c.result().Figures {
		if f.Worse {
			evidence = append(evidence, f.Runs...)
		}
	}
	for side, runs := range c.runs {
		for i, res := range runs {
			names := namesOf(g.row(res))
			if side == 0 {
				for _, name := range names {
					g.inOld[name] = res.Report
				}
				names = nil
			}
			if p := (plan{cfg: c.sides[side].cfg}); !slices.Contains(evidence, res.Dir) {
				p.cfg.Seed = c.seed + uint64(i)
				g.ended(p, res, names)
			}
		}
	}
	return err
}

// whySpeedIsOpen says why r has too few pairs, and what would give it enough.
func (g *gate) whySpeedIsOpen(r *comparison) string {
	text := fmt.Sprintf("speed is not settled after %s", terminal.Count(r.Pairs, "pair"))
	if !r.OutOfBudget {
		return fmt.Sprintf("%s (use %s)", text, r.remedy())
	}
	budget := budgetForSpeed(g.opts.Budget, max(r.Needed, min(r.Planned, 2*r.Needed)), g.pairOverhead)
	return fmt.Sprintf("%s (--budget %.0fm should do)", text, budget.Minutes())
}
