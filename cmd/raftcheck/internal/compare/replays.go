package compare

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness"
)

// replay is a pair of runs of a failing plan, on OLD and on NEW.
type replay struct {
	plan *failingPlan
	// tests are the tests for which the pair counts. They are chosen before it begins.
	tests map[*failure]*pairTest
	// names has the failures of each run, and decided whether the run could have shown them.
	names        [2][]string
	decided      [2]bool
	begun, ended int
}

// fewPairs is the number of pairs that settle a failure that always shows. No more are in progress
// for one failure.
const fewPairs = 4

// hasShare reports whether a failure may take more time from the search. Replays get two fifths of
// the budget, or one fifth if the answer is no already. A failure that is found after others have
// used that up still gets some time.
func (g *gate) hasShare(f *failure) bool {
	if g.isWorse() {
		return g.inReplays < g.opts.Budget/5 || f.spent < g.opts.Budget/16 && !g.isSymptom(f)
	}
	return f.spent < g.opts.Budget/16 || f.origin() == tooRare && g.inReplays < g.opts.Budget*2/5
}

// isSymptom reports whether a failure was found together with a failure that makes NEW worse.
func (g *gate) isSymptom(f *failure) bool {
	return slices.ContainsFunc(g.failures.all, func(other *failure) bool {
		return other.test.provesWorse() && slices.Contains(other.plans, f.plans[0])
	})
}

// mayDecide reports whether further replays of a failure are likely to change the answer.
func (g *gate) mayDecide(f *failure) bool {
	return !g.isWorse() && f.origin() == tooRare &&
		(f.test.pairs()+f.undecided < fewPairs || f.test.newShown()*fewPairs >= max(f.test.pairs(), 1))
}

// nextReplay returns a replay for the failure that has had the least time, among those that are
// wanted. It returns nil if there is none.
func (g *gate) nextReplay(wanted func(*failure) bool) *campaign.Job {
	if n := len(g.replays); n > 0 && g.replays[n-1].begun == 1 {
		return g.replayJob(g.replays[n-1])
	}
	open := slices.DeleteFunc(slices.Clone(g.failures.all), func(f *failure) bool {
		hopeless := f.undecided >= 2*fewPairs*(f.test.pairs()+1)
		return f.settled || hopeless || f.inProgress >= fewPairs || !wanted(f) ||
			!g.search.Campaign.Fits(f.bestPlan().cfg.TimeLimit)
	})
	if len(open) == 0 {
		return nil
	}
	first := slices.MinFunc(open, func(a, b *failure) int { return cmp.Compare(a.spent, b.spent) })
	r := &replay{plan: first.bestPlan(), tests: map[*failure]*pairTest{}}
	for _, f := range g.failures.all {
		if !f.settled && (slices.Contains(f.plans, r.plan) || r.plan.shown[f.name] > 0) {
			r.tests[f] = f.test
			f.inProgress++
		}
	}
	g.replays = append(g.replays, r)
	return g.replayJob(r)
}

// replayJob returns the next run of a pair. If a build cannot run the plan, it ends the pair and
// returns nil.
func (g *gate) replayJob(r *replay) *campaign.Job {
	side := r.begun
	q, err := g.request(r.plan.plan, side)
	if err != nil {
		g.note(fmt.Sprintf("%s cannot replay a failing plan: %v", sideNames[side], err))
		r.begun, r.ended = 2, r.ended+2-r.begun
		g.countReplays()
		return nil
	}
	r.begun++
	ended := func(res run.Result) { g.replayed(r, side, res) }
	return &campaign.Job{Request: q, Ended: ended, Interrupted: ended}
}

// request returns a run of a plan of NEW; side is 0 for OLD, and 1 for NEW.
func (g *gate) request(p plan, side int) (run.Request, error) {
	if side == 0 {
		if p.cfg.UpgradeTo != "" {
			p = g.withoutUpgrade(p)
		}
		p.cfg = g.onOld(p.cfg)
	}
	return g.search.Request(p.cfg, p.schedule)
}

// replayed records a run of a pair.
func (g *gate) replayed(r *replay, side int, res run.Result) {
	took := g.lap()
	g.inReplays += took
	for f := range r.tests {
		f.spent += took
	}
	r.ended++
	r.names[side], r.decided[side] = namesOf(g.row(res)), isComplete(res)
	if boot, ok := errors.AsType[*harness.BootError](res.Failure); ok {
		if r.plan.found.Report == nil {
			r.names[side], r.decided[side] = []string{refusal(r.plan.cfg)}, true
			res.Failure = nil
		} else if side == 0 { // OLD may not know the drawn options
			g.note("OLD did not start in a replay: " + boot.Text)
			res.Failure = nil
		}
	}
	var unseen []string
	for _, name := range r.names[side] {
		if side == 0 {
			g.inOld[name] = res.Report
		} else if g.failures.named(name) == nil {
			unseen = append(unseen, name)
		}
	}
	g.record(r.plan.plan, res, unseen)
	g.countReplays()
}

// countReplays gives the pairs that have ended to their tests. It does so in the order in which the
// pairs began, since the time that a run takes depends on whether it fails.
func (g *gate) countReplays() {
	for ; len(g.replays) > 0 && g.replays[0].ended == 2; g.replays = g.replays[1:] {
		r := g.replays[0]
		decided := r.decided[0] && r.decided[1]
		r.plan.pairs++
		for _, f := range g.failures.all {
			inNew := slices.Contains(r.names[1], f.name)
			if decided && inNew {
				r.plan.shown[f.name]++
			}
			if r.tests[f] != nil {
				f.inProgress--
			}
			switch {
			case r.tests[f] != f.test || f.settled:
			case !decided:
				f.undecided++
			default:
				f.test.add(slices.Contains(r.names[0], f.name), inNew)
				if f.settled = f.test.provesWorse() || f.inOld && f.test.looksAlike(); f.settled {
					g.say("%s: %s", f.origin(), f.name)
				}
			}
		}
	}
}
