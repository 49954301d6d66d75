package compare

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign/knownissue"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/command/explore"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/triage/confidence"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
	"github.com/raftcheck/raftcheck/nemesis"
)

// gate is a comparison in progress. It runs pairs, and counts what they show. Random pairs measure
// speed, and replays decide whether OLD has the failures of NEW too.
type gate struct {
	env   run.Env
	opts  Options
	sides [2]build
	// command repeats the comparison, but lacks --budget and --pairs.
	command string
	// search has the known issues, and builds the requests for all runs. It makes runs of its own
	// only with [Options.Search].
	search *explore.Search
	// campaign makes the runs; the gate sets how many it makes at once.
	campaign *campaign.Campaign

	// randomPairSettings are the settings of NEW in the first random pair. Each further pair adds 1 to
	// the seed.
	randomPairSettings config.Config
	// randomPairs are the random pairs that have ended.
	randomPairs []*pair
	// randomPairsBegun and replaysBegun count the random pairs and the replays that have begun.
	randomPairsBegun, replaysBegun int
	inProgress                     []*pair // the pairs that have not been counted, the oldest first
	endedPairs                     []*pair // all counted pairs; only without a search
	findings                       findings
	failover                       failoverPairs
	persistentErrors               []*persistentError

	startErr    error    // set if a build cannot run at all; no further pair is measured
	outOfBudget bool     // a random pair did not fit into the budget
	notes       []string // sentences for the report

	// The remaining fields are used only with a search.

	files    []*regressionFile
	coverage gateCoverage

	// searchRunsBegun counts the runs of the search that have begun, and otherRunsBegun the replays
	// and the runs of regression files.
	searchRunsBegun, otherRunsBegun int
	errorChecksBegun                int // see [gate.nextErrorCheck]
	upgrades                        upgrades
	noVerdictCounts                 map[string]int // runs without a verdict, by reason

	// firstErr is the first error that kept raftcheck from completing a run or other work. failedRuns
	// counts the runs with such an error.
	firstErr   error
	failedRuns int

	// hasBegunSpeed reports that the comparison of speed has begun.
	hasBegunSpeed bool
	// speedTook is the time that comparing speed has taken so far.
	speedTook time.Duration
	// pairOverhead estimates how long a pair takes beyond its time limits, to start and to be checked.
	// It is twice the smallest such overhead of a run of the search.
	pairOverhead time.Duration
}

// runCount counts runs, and those of them that had a verdict.
type runCount struct {
	Runs    int `json:"runs"`
	Decided int `json:"decided"`
}

func (c *runCount) add(res run.Result) {
	c.Runs++
	if res.Outcome().HasVerdict() {
		c.Decided++
	}
}

// runSearch is [gate.run], and also saves the state of the search. An error becomes part of the
// result.
func (g *gate) runSearch(ctx context.Context) {
	err := g.run(ctx)
	g.firstErr = cmp.Or(g.firstErr, err)
	if g.searchOutcomes().Decided() > 0 {
		g.firstErr = cmp.Or(g.firstErr, g.search.Save())
	}
	if text := g.search.CrashStates.Untestable(); text != "" {
		g.addNote("In the search, " + text)
	}
}

func newGate(env run.Env, sides [2]build, opts Options) *gate {
	g := &gate{env: env, opts: opts, sides: sides, noVerdictCounts: map[string]int{},
		upgrades: upgrades{Skipped: whyNoUpgrade(sides[oldSide], sides[newSide])}}
	atOnce := min(maxAtOnce(), cmp.Or(opts.Jobs, maxAtOnce()))
	if opts.Search {
		atOnce = cmp.Or(opts.Jobs, campaign.MaxClusters(explore.Nodes))
		g.coverage.newBuild = sides[newSide].cfg
		g.env.Coverage = g.coverage.add
	}
	request := explore.Requests(g.env)
	g.search = &explore.Search{System: sides[newSide].cfg.System, Ended: g.searchEnded,
		Interrupted: g.discardCutRun, Scenarios: explore.Scenarios{TimeShare: explore.ScenarioShare},
		Campaign: campaign.Campaign{AtOnce: atOnce, Progress: env.Stderr},
		Request: func(in run.Input) (run.Request, error) {
			q, err := request(in)
			q.InSearch, q.Known = opts.Search, g.search.Known
			return q, err
		}}
	g.campaign = &g.search.Campaign
	if opts.Budget > 0 {
		g.campaign.Until = time.Now().Add(opts.Budget)
	}
	return g
}

// searchOutcomes counts the runs of the search by outcome.
func (g *gate) searchOutcomes() failure.Tally { return g.search.Outcomes }

// neededRuns returns how many runs of the search must have a verdict. Each run that a failure ended
// early adds one, since the rest of its plan was not tested. This matters because NEW may still
// ship if OLD has that failure too.
func (g *gate) neededRuns() int { return failure.MinRuns + g.search.EndedEarly }

// isSetByUser reports whether the user has set a flag, for both builds or in the settings file of
// either build.
func (g *gate) isSetByUser(flag string) bool {
	_, inOld := g.sides[oldSide].positions[flag]
	_, inNew := g.sides[newSide].positions[flag]
	return inOld || inNew || g.opts.FlagChanged(flag)
}

// prepare reads the known issues and the regression files, and finds what the search can vary.
// Every error is a usage error.
func (g *gate) prepare(ctx context.Context) (err error) {
	s := g.search
	if s.Known, err = knownissue.Read(g.opts.KnownIssuesFile, time.Now()); err != nil {
		return err
	}
	if !g.opts.Search {
		return g.preparePlain(ctx)
	}
	var specs [2]run.Spec
	for side, b := range g.sides {
		if specs[side], err = g.resolve(b); err != nil {
			return err
		}
	}
	g.shareLimits(specs)
	g.setCommand(specs)
	if s.Space, err = explore.SpaceOf(g.env.Catalog, g.sides[newSide].cfg, g.isSetByUser); err != nil {
		return err
	}
	s.System = s.Space.Base.System
	s.Space.Budget = g.opts.Budget
	if err := g.readRegressions(); err != nil {
		return err
	}
	g.printProgress("searching NEW for %v, up to %s at once, seed %d", g.opts.Budget,
		phrase.Count(s.Campaign.AtOnce, "cluster"), s.Space.Base.Seed)
	ctx, cancel := campaign.WithBudget(ctx, s.Campaign.Until)
	defer cancel()
	if err := s.Space.DropUnsupported(ctx, g.env); err != nil && ctx.Err() == nil {
		return err
	}
	specs[newSide].Faults = slices.DeleteFunc(specs[newSide].Faults,
		func(f nemesis.Fault) bool { return s.Space.UnsupportedFaults[f.Name()] != "" })
	g.planFailover(specs)
	return s.Load()
}

// resolve checks that a build can be searched, and returns the cluster on which it is measured.
func (g *gate) resolve(b build) (run.Spec, error) {
	if b.cfg.Plan != "" || b.cfg.UpgradeTo != "" || slices.Contains(b.cfg.Faults, run.ExternalFaults) {
		return run.Spec{}, exit.WithHint(errors.New("--search generates its own plans and upgrades"),
			"remove --plan, --upgrade-to and --faults external; --regressions runs saved plans")
	}
	space, err := explore.SpaceOf(g.env.Catalog, b.cfg, g.isSetByUser)
	if err != nil {
		return run.Spec{}, b.positions.Locate(err)
	}
	spec, err := space.Spec()
	spec.Config.Nodes = usualNodes(space)
	return spec, err
}

// usualNodes returns the size of the cluster in the runs that do not choose one at random.
func usualNodes(space explore.Space) int {
	if space.Fixed("nodes") {
		return space.Base.Nodes
	}
	return min(space.Base.Nodes, explore.Nodes)
}

// searchEnded records a random run.
func (g *gate) searchEnded(r explore.Run) {
	if r.RefusedSettings != "" { // a failure, unless OLD does not start with these settings either
		g.addNote("NEW did not start with " + r.RefusedSettings)
	}
	if overhead := 2 * (r.Took - r.Config.TimeLimit); isComplete(r.Result) && overhead > 0 {
		g.pairOverhead = min(cmp.Or(g.pairOverhead, overhead), overhead)
	}
	p := plan{Input: r.Input, requiredFaults: r.RequiredFaults}
	g.recordIdentity(newSide, p, r.Result)
	if !g.recordNoVerdict(p, r.Result, r.Evidence) {
		g.recordSingleRun(p, r.Result, r.Evidence)
	}
}

// recordNoVerdict records a run that has no verdict. It does nothing and returns false if the run
// has a verdict, or if its reason is a known issue. A reason that keeps recurring becomes a
// finding, so that its plan is replayed on OLD.
func (g *gate) recordNoVerdict(p plan, res run.Result, evidence failure.Run) bool {
	name := failure.Reason(evidence.Problems)
	if name == "" || evidence.Problems[0].Known != "" {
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
		campaign.RemoveRun(res)
	}
	return true
}

// recurs reports whether a reason for no verdict is too frequent in the search to be bad luck.
func (g *gate) recurs(reason string) bool {
	return confidence.Rate{Failed: g.noVerdictCounts[reason], Runs: g.searchOutcomes().Made()}.Recurs()
}

// recordSingleRun records a run of NEW that belongs to no pair, and removes the run unless it is an
// example of a failure or an error.
func (g *gate) recordSingleRun(p plan, res run.Result, evidence failure.Run) {
	keep := g.recordError(res)
	keep = g.recordNotices(newSide, p, res) || keep
	for _, f := range g.findings.findOrAddAll(evidence, !g.isUpgrade(p)) {
		keep = g.recordOccurrence(f, p, res, evidence) || keep
	}
	if !keep {
		campaign.RemoveRun(res)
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
			campaign.RemoveRun(res)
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
				campaign.RemoveRun(res)
			}
		}
	}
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

// discardCutRun removes a run that did not end in time. If no run has had a verdict, it adds a note
// on what this run was waiting for.
func (g *gate) discardCutRun(res run.Result) {
	if res.CutWhile != "" && g.searchOutcomes().Decided() == 0 {
		g.addNote("The budget ran out while a run was " + res.CutWhile)
	}
	campaign.RemoveRun(res)
}

// evidenceOf returns what a run has shown, with the known issues applied.
func (g *gate) evidenceOf(res run.Result) failure.Run {
	return resultfiles.FillRow(&report.SuiteRun{System: g.search.System}, res, "", g.search.Known)
}
