package compare

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/knownissue"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/triage/failure"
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
	speedSeries series // of the random pairs
	// replaysBegun counts the replays that have begun.
	replaysBegun int
	workloads    []*workloadPairs
	// isPaced reports that the user has left the times of a run to raftcheck.
	isPaced bool
	// shownByNew has the subjects for which NEW has evidence, without replays and upgrades.
	shownByNew map[subject]bool

	inProgress       []*pair // the pairs that have not been counted, the oldest first
	endedPairs       []*pair // all counted pairs; only without a search
	findings         findings
	failover         failoverPairs
	persistentErrors []*persistentError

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
	noVerdictCounts                 map[cause.ID]int // runs without a verdict, by reason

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
	g := &gate{env: env, opts: opts, sides: sides, noVerdictCounts: map[cause.ID]int{},
		isPaced: sides[newSide].cfg.Paced, shownByNew: map[subject]bool{},
		upgrades: upgrades{Skipped: whyNoUpgrade(sides[oldSide], sides[newSide])}}
	atOnce := min(maxAtOnce(), cmp.Or(opts.Jobs, maxAtOnce()))
	if opts.Search {
		atOnce = cmp.Or(opts.Jobs, campaign.MaxClusters(explore.Nodes))
		g.coverage.newBuild = sides[newSide].cfg
		g.env.Coverage = g.coverage.add
	}
	request := explore.Requests(g.env)
	g.search = &explore.Search{System: sides[newSide].cfg.System, Ended: g.searchEnded,
		Interrupted: g.discard, Scenarios: explore.Scenarios{TimeShare: explore.ScenarioShare},
		Campaign: campaign.Campaign{AtOnce: atOnce, Progress: env.Stderr},
		Request: func(in run.Plan) (run.Request, error) {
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
	s.System, g.upgrades.isPaired = s.Space.Base.System, specs[newSide].OmitsAPI()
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
	g.planWorkloads(specs)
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
	spec.Config.Nodes, spec.Config.Load = usualNodes(space), b.cfg.Load
	return spec, err
}

// spaceOfBothBuilds returns the space of the search for plans that also run OLD, which may not
// start with all options and sizes of NEW. The named setting keeps its value too.
func (g *gate) spaceOfBothBuilds(fixed string) explore.Space {
	space := g.search.Space
	space.Base.Seed = ^space.Base.Seed // so that the plans differ from those of the search
	space.Options = explore.Options{}
	space.Base.Nodes = usualNodes(space)
	space.Fixed = func(setting string) bool {
		return setting == fixed || setting == "nodes" || g.search.Space.Fixed(setting)
	}
	return space
}

// usualNodes returns the size of the cluster in the runs that do not choose one at random.
func usualNodes(space explore.Space) int {
	if space.Fixed("nodes") {
		return space.Base.Nodes
	}
	return min(space.Base.Nodes, explore.Nodes)
}
