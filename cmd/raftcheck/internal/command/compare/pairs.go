package compare

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
)

// The two builds, as indexes.
const oldSide, newSide = 0, 1

// pair is the runs of one plan on OLD and on NEW. Every pair is evidence about every finding.
type pair struct {
	plan
	// owner and replayed are the finding and the plan that a replay is made for. Both are nil for a
	// pair that measures speed or failover.
	owner    *finding
	replayed *failingPlan

	runs         [2]run.Result
	evidence     [2]failure.Run
	begun, ended int
	keep         bool // the run of NEW is an example of a finding
}

// secondRun returns the run on NEW of a pair whose run on OLD has begun, or nil.
func (c *comparer) secondRun() *campaign.Job {
	if n := len(c.inProgress); n > 0 && c.inProgress[n-1].begun == 1 {
		return c.job(c.inProgress[n-1])
	}
	return nil
}

// nextDrawn returns the first run of the next random pair, or nil if a build cannot run it.
func (c *comparer) nextDrawn() *campaign.Job {
	p := &pair{plan: plan{cfg: c.drawnSettings}}
	p.cfg.Seed += uint64(c.drawnBegun)
	c.drawnBegun++
	c.inProgress = append(c.inProgress, p)
	return c.job(p)
}

// wantedReplay returns the finding that has had the fewest replays among those that need one, with
// its plan. Failures come before reasons for no verdict. It returns nil if there is none.
func (c *comparer) wantedReplay() (next *finding, plan *failingPlan) {
	for _, f := range c.findings {
		p := f.nextPlan(c.fits)
		if p != nil && (next == nil || next.isReason && !f.isReason ||
			next.isReason == f.isReason && f.replays() < next.replays()) {
			next, plan = f, p
		}
	}
	return next, plan
}

// nextReplay returns the first run of a replay, or nil if no finding needs one now.
func (c *comparer) nextReplay() *campaign.Job {
	for f, failing := c.wantedReplay(); f != nil; f, failing = c.wantedReplay() {
		failing.begun++
		failing.inProgress++
		c.replays++
		p := &pair{plan: failing.plan, owner: f, replayed: failing}
		c.inProgress = append(c.inProgress, p)
		if job := c.job(p); job != nil {
			return job
		}
	}
	return nil
}

// job returns the next run of a pair. If a build cannot run the plan, it ends the pair and returns
// nil.
func (c *comparer) job(p *pair) *campaign.Job {
	side := p.begun
	q, err := c.requestOn(side, p.plan)
	if err != nil {
		if p.replayed == nil {
			c.startErr = cmp.Or(c.startErr, fmt.Errorf("%s: %w", c.sides[side].name, err))
		} else {
			c.note(fmt.Sprintf("%s cannot replay a failing plan: %v", sideNames[side], err))
		}
		p.begun, p.ended = 2, p.ended+2-p.begun
		c.countPairs()
		return nil
	}
	p.begun++
	ended := func(res run.Result) { c.runEnded(p, side, res) }
	return &campaign.Job{Request: q, Ended: ended, Interrupted: ended}
}

// requestOn returns the run of a plan of NEW on one of the builds.
func (c *comparer) requestOn(side int, p plan) (run.Request, error) {
	if side == oldSide {
		if p.cfg.UpgradeTo != "" && p.schedule != nil {
			p = c.withoutUpgrade(p)
		}
		if p.cfg = c.onOld(p.cfg); c.failover.owns(p) {
			p.cfg = c.failover.settings(p.cfg)
		}
	}
	q, err := c.request(p.cfg, p.schedule)
	q.RequiredFaults = p.doubted
	return q, err
}

// runEnded records a run of a pair.
func (c *comparer) runEnded(p *pair, side int, res run.Result) {
	p.runs[side], p.evidence[side] = res, c.judge(res)
	c.identify(side, p.plan, res)
	if side == oldSide && p.cfg.UpgradeTo != "" {
		countRestartsAsUpgrade(p.evidence[side])
	}
	p.ended++
	c.outOfBudget = c.outOfBudget || res.Cut && p.replayed == nil
	switch first := p.replayed == nil && len(c.drawn) == 0; {
	case first && res.Boot != nil && side == oldSide: // there is nothing to compare NEW with
		c.startErr = cmp.Or(c.startErr, fmt.Errorf("%s does not start: %w", c.sides[side].name, res.Boot))
	case first && res.Report == nil && res.Outcome() == failure.Failed:
		c.startErr = cmp.Or(c.startErr, fmt.Errorf("%s: %w", c.sides[side].name, res.Failure))
	}
	c.countPairs()
}

// countPairs counts the pairs that have ended. It does so in the order in which the pairs began,
// since the time that a run takes depends on whether it fails.
func (c *comparer) countPairs() {
	for ; len(c.inProgress) > 0 && c.inProgress[0].ended == 2; c.inProgress = c.inProgress[1:] {
		p := c.inProgress[0]
		switch {
		case p.replayed != nil:
			p.replayed.inProgress--
		case p.runs[oldSide].Cut || p.runs[newSide].Cut:
		case c.failover.owns(p.plan):
			c.failover.ended = append(c.failover.ended, p)
		default:
			c.drawn = append(c.drawn, p)
		}
		for _, evidence := range slices.Backward(p.evidence[:]) { // NEW first
			for _, name := range evidence.Failures() {
				c.findings.named(name, evidence)
			}
		}
		for _, f := range c.findings {
			before := f.origin()
			if c.count(p, f); f.origin() != before {
				c.say("%s: %s", f.status(), f.displayName)
			}
		}
		c.pairEnded(p)
	}
}

// count adds a pair to the evidence about a finding, if both runs could have shown it.
func (c *comparer) count(p *pair, f *finding) {
	target, isReplay := failure.Named(f.name), p.owner == f
	inOld, inNew := target.ShowsIn(p.evidence[oldSide]), target.ShowsIn(p.evidence[newSide])
	if inOld {
		f.inOld = p.runs[oldSide].Report
	}
	if inNew {
		c.noteBuilds(f, p.plan)
	}
	switch {
	case isReplay:
		p.replayed.learn(p, inOld, inNew)
		target = p.replayed.target
	case inNew:
		target = failure.TargetOf(p.evidence[newSide], f.name)
		if p.replayed == nil || len(f.plans) == 0 { // do not add a plan that is already being replayed
			p.keep = c.found(f, p.plan, p.runs[newSide], p.evidence[newSide]) || p.keep
		}
	case inOld:
		target = failure.TargetOf(p.evidence[oldSide], f.name)
	default:
		return
	}
	for side, evidence := range p.evidence {
		// A run that was cut could only count as a failure, and the other run is cut, too.
		o, why := target.ObserveBeside(evidence, p.evidence[1-side])
		if o == failure.Inconclusive || evidence.Cut {
			if isReplay && !evidence.Cut {
				p.replayed.inconclusive++
				f.inconclusive, f.why = f.inconclusive+1, sideNames[side]+": "+why
			}
			return
		}
	}
	f.pairs.Add(inOld, inNew)
}

// learn records what a replay of the plan has shown.
func (p *failingPlan) learn(replay *pair, inOld, inNew bool) {
	for _, evidence := range replay.evidence {
		p.target.Narrow(evidence)
	}
	if inOld {
		p.inOld++
	}
	if inNew {
		p.inNew++
	}
	const telling = 3 // replays in which only NEW failed
	if inNew && p.inOld == 0 && p.inNew == telling && p.example.Dir == "" {
		p.example, replay.keep = replay.runs[newSide], true
		p.problem = problemOf(replay.evidence[newSide], failure.Named(replay.owner.name))
	}
}

// found records a run of NEW that showed a finding, and reports whether the run is needed.
func (c *comparer) found(f *finding, p plan, res run.Result, evidence failure.Run) (keep bool) {
	if c.noteBuilds(f, p); c.isUpgrade(p) && evidence.PrecedesUpgrade(f.name) {
		return false
	}
	if f.found++; f.found == 1 {
		c.say("found  %s  %s", f.displayName, res.Dir)
	}
	return f.addPlan(p, res, evidence)
}
