package compare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/explore"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/hint"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/known"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/terminal"
	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/report"
)

// gate is a comparison with --search in progress. It runs the regression files and a search on NEW,
// replays what fails on both builds, and at last compares their speed.
type gate struct {
	env    run.Env
	opts   Options
	sides  [2]build
	search *explore.Search
	speed  *comparer

	files    []*regressionFile
	drawn    int // the runs of the search that have begun
	searched runCount
	upgrades upgrades
	failures failures
	inOld    map[string]*report.Report // a run for each failure that OLD has shown
	replays  []*replay                 // the pairs that have not been counted, the oldest first
	notes    []string
	// trouble is the first error of a run or of raftcheck, and failedRuns counts the runs with one.
	trouble    error
	failedRuns int

	lastEnd, lastStatus time.Time
	inReplays           time.Duration
	// pairOverhead estimates what a pair of runs takes in addition to the work of its clients.
	pairOverhead time.Duration
}

// runCount counts runs, and those of them that had a verdict.
type runCount struct {
	Runs    int `json:"runs"`
	Decided int `json:"decided"`
}

func (c *runCount) add(res run.Result) {
	if c.Runs++; hasVerdict(res) {
		c.Decided++
	}
}

// runGate is [Run] with a search.
func runGate(ctx context.Context, env run.Env, sides [2]build, store string, opts Options) error {
	until := time.Now().Add(opts.Budget)
	g := newGate(env, sides, opts)
	if err := g.prepare(ctx, until); err != nil {
		return exit.With(exit.Usage, err)
	}
	err := g.run(ctx, until)
	g.trouble = cmp.Or(g.trouble, err)
	if g.searched.Decided > 0 {
		space := g.search.Space
		g.trouble = cmp.Or(g.trouble, g.search.Scenarios.Save(space.Base.Store, space.System.Name()))
	}
	r := g.result(ctx.Err() != nil)
	err = errors.Join(publish(env, r, store, opts), campaign.MarkLatest(store, r.keptRuns()...))
	switch {
	case ctx.Err() != nil:
		return exit.With(exit.Interrupted, nil)
	case err != nil || r.Verdict == tooFew && g.trouble != nil:
		return exit.With(exit.Failure, errors.Join(g.trouble, err))
	}
	return exit.With(r.exitCode(), nil)
}

func newGate(env run.Env, sides [2]build, opts Options) *gate {
	g := &gate{env: env, opts: opts, sides: sides, inOld: map[string]*report.Report{},
		failures: failures{sets: map[string]bool{}}, lastEnd: time.Now(), lastStatus: time.Now(),
		upgrades: upgrades{Skipped: whyNoUpgrade(sides[0], sides[1])}}
	g.search = &explore.Search{Request: explore.Requests(env), Ended: g.searchEnded,
		Interrupted: g.cut, Scenarios: explore.Scenarios{Share: explore.ScenarioShare},
		Campaign: campaign.Campaign{AtOnce: campaign.Carried(explore.Nodes), Progress: env.Stderr}}
	g.speed = &comparer{env: env, opts: opts, sides: sides, seed: sides[1].cfg.Seed, onlySpeed: true}
	return g
}

// isFixed reports whether the user has set a flag, for both builds or in the file of one.
func (g *gate) isFixed(flag string) bool {
	_, inOld := g.sides[0].from[flag]
	_, inNew := g.sides[1].from[flag]
	return inOld || inNew || g.opts.Changed(flag)
}

// prepare reads the files, and finds what the search can vary. Every error is about the arguments.
func (g *gate) prepare(ctx context.Context, until time.Time) (err error) {
	s := g.search
	for _, b := range g.sides { // NEW comes last, and is searched
		if b.cfg.Plan != "" || b.cfg.UpgradeTo != "" ||
			slices.Contains(b.cfg.Faults, run.ExternalFaults) {
			return hint.Add(errors.New("--search draws its own plans and upgrades"),
				"remove --plan, --upgrade-to and --faults external; --regressions runs saved plans")
		}
		if s.Space, err = explore.SpaceOf(g.env.Catalog, b.cfg, g.isFixed); err != nil {
			return b.from.Locate(err)
		}
	}
	s.System = s.Space.Base.System
	s.Known, err = known.Read(g.opts.Known, time.Now())
	if err = errors.Join(err, g.readRegressions()); err != nil {
		return err
	}
	g.say("searching NEW for %v, up to %d clusters at once, seed %d", g.opts.Budget,
		s.Campaign.AtOnce, s.Space.Base.Seed)
	ctx, cancel := campaign.WithBudget(ctx, until)
	defer cancel()
	if err := s.Space.DropUnsupported(ctx, g.env); err != nil && ctx.Err() == nil {
		return err
	}
	return s.Scenarios.Load(s.Space.Base.Store, s.Space.System.Name())
}

// run makes all runs. A failure that is about to be settled may take the time for speed, since NEW
// cannot ship while it is open.
func (g *gate) run(ctx context.Context, until time.Time) error {
	c := &g.search.Campaign
	c.Until = until.Add(-speedShare(g.opts.Budget))
	if err := c.Run(ctx, g.next); err != nil {
		return err
	}
	c.Until = until
	settle := func() (*campaign.Job, error) { return g.nextReplay(g.mayDecide), nil }
	if err := c.Run(ctx, settle); err != nil || g.isWorse() || ctx.Err() != nil {
		return err
	}
	if err := g.compareSpeed(ctx, until); err != nil {
		return err
	}
	return c.Run(ctx, settle) // these runs may have failed too
}

// patience is the number of runs with errors that end a search in which no run has had a verdict.
const patience = 5

// next returns the next run before the comparison of speed, or nil.
func (g *gate) next() (*campaign.Job, error) {
	if g.failedRuns >= patience && g.searched.Decided == 0 {
		return nil, g.trouble
	}
	if job, err := g.nextRegression(); job != nil {
		return job, err
	}
	if job := g.nextReplay(g.hasShare); job != nil {
		return job, nil
	}
	if job := g.nextUpgrade(); job != nil {
		return job, nil
	}
	job, err := g.search.Next()
	if job != nil {
		g.drawn++
	}
	return job, err
}

// isWorse reports whether a failure has already made the answer no.
func (g *gate) isWorse() bool {
	proven := func(f *failure) bool { return f.test.provesWorse() }
	return slices.ContainsFunc(g.failures.all, proven) ||
		slices.ContainsFunc(g.files, func(f *regressionFile) bool { return f.Result == fileFailed })
}

// searchEnded records a drawn run.
func (g *gate) searchEnded(r explore.Run) {
	names := namesOf(r.Row)
	if r.Refused != "" { // OLD may start with these settings
		names, r.Failure = []string{refusal(r.Config)}, nil
	} else {
		g.searched.add(r.Result)
	}
	if overhead := 2 * (r.Took - r.Config.TimeLimit); isComplete(r.Result) && overhead > 0 {
		g.pairOverhead = min(cmp.Or(g.pairOverhead, overhead), overhead)
	}
	g.ended(plan{r.Config, r.Plan}, r.Result, names)
}

// ended records a run that is no replay, and the failures of NEW that it showed.
func (g *gate) ended(p plan, res run.Result, names []string) {
	g.lap()
	if _, ok := errors.AsType[*harness.BootError](res.Failure); ok {
		res.Failure = fmt.Errorf("%s does not start: %w",
			cmp.Or(p.cfg.Binary, p.cfg.Image, p.cfg.Dockerfile, p.cfg.System), res.Failure)
	}
	g.record(p, res, names)
	for _, name := range names {
		g.failures.named(name).seen++
	}
}

// record adds the named failures of a run, and removes the run unless it is needed.
func (g *gate) record(p plan, res run.Result, names []string) {
	before := len(g.failures.all)
	keep := g.failures.add(p, res, names)
	for i, f := range g.failures.all {
		_, f.inOld = g.inOld[f.name]
		if i >= before {
			g.say("found  %s  %s", f.name, res.Dir)
		}
	}
	if res.Outcome() == report.RunFailed {
		g.failedRuns++
		g.trouble, keep = cmp.Or(g.trouble, res.Failure), keep || g.failedRuns <= patience
		g.say("failed %s", firstLine(res.Failure))
	}
	if !keep {
		campaign.RemoveRun(res)
	}
	if time.Since(g.lastStatus) > 30*time.Second {
		g.lastStatus = time.Now()
		g.say("%s of the search, %s, %s", terminal.Count(g.searched.Runs, "run"),
			terminal.Count(g.upgrades.Runs, "upgrade"),
			terminal.Count(len(g.failures.all), "distinct finding"))
	}
}

// cut removes a run that did not end in time. If no run has had a verdict, what it waited for
// explains that.
func (g *gate) cut(res run.Result) {
	if res.CutWhile != "" && g.searched.Decided == 0 {
		g.note("The time was up while a run was " + res.CutWhile)
	}
	campaign.RemoveRun(res)
}

// row returns the problems of a run, with the known issues applied.
func (g *gate) row(res run.Result) (row report.SuiteRun) {
	if hasVerdict(res) && res.Report != nil {
		row.Outcome = res.Outcome()
		row.System, row.Workload = g.search.System, res.Report.Run.Workload
		row.Tell(res.Report)
		g.search.Known.Apply(&row, res.Report)
	}
	return row
}

// lap returns the time since a run last ended. Charged to the run that ends now, these times add up
// to the time on the clock, however many runs are made at once.
func (g *gate) lap() time.Duration {
	since := g.lastEnd
	g.lastEnd = time.Now()
	return g.lastEnd.Sub(since)
}

// note adds a sentence to the report, once.
func (g *gate) note(text string) {
	if !slices.Contains(g.notes, text) {
		g.notes = append(g.notes, text)
	}
}

// say prints a line of progress.
func (g *gate) say(format string, args ...any) {
	printLine(g.env.Stderr, format, args...)
}
