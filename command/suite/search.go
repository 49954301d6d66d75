package suite

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/run/settings"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
	"github.com/raftcheck/raftcheck/triage/night"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// search is the random search of one system in a night. Every run gets a row in the results, so
// that the counts are complete, but only runs that show something new keep their directories.
type search struct {
	explore.Search
	night *suite
	// placeholder is a "not run" row that stays in the results until the search has ended, so that a
	// night that is killed does not pass.
	placeholder *suiteRun
	inputs      []runfacts.Input // see [search.identifyInputs]
	// setup marks the rows that count towards the rates of failures. It is zero during a follow-up,
	// which adds only failed runs, and would inflate these rates.
	setup ledger.SearchSetup
	// rowCount counts the rows of random runs and of saved plans, also from before a resumption.
	rowCount int
	// env is that of the night, with the proofs of this system's runs.
	env run.Env
	followUps

	began, lastSave time.Time
	// interrupt ends [search.searchAndFollowUp]. It is nil before that.
	interrupt func()
	// refusedSettings has each [explore.Run.RefusedSettings] that was reported.
	refusedSettings []string
	// firstCut is the first run that the budget has cut, and that was not removed.
	firstCut run.Result
}

// addSearchesOf adds a search for each system, if the file asks for searches.
func (s *suite) addSearchesOf(file *suiteFile) error {
	if file.search == nil {
		return nil
	}
	for _, system := range file.axes[0] {
		if !s.canSearch(system.name) {
			continue
		}
		cfg, positions, err := file.settingsOf(explore.Defaults(config.Default()), s.opts.Overrides,
			system, *file.search)
		if err != nil {
			return err
		}
		if err := cfg.Validate(); err != nil {
			return positions.Locate(err)
		}
		space, err := explore.SpaceOf(s.env.Catalog, cfg, s.isSetByUser(positions))
		if err == nil {
			_, err = s.addSearch(system.name, space)
		}
		if err != nil {
			return fmt.Errorf("the search of %s: %w", system.name, positions.Locate(err))
		}
	}
	return nil
}

// searchOf returns the search of a system, or nil if the system has none or its search ended before
// the night was resumed.
func (s *suite) searchOf(system string) *search {
	all := slices.Concat(s.searches, s.replayers)
	if i := slices.IndexFunc(all, func(x *search) bool { return x.System == system }); i >= 0 {
		return all[i]
	}
	return nil
}

// isSetByUser returns a function that reports whether the file or the command line sets a flag.
func (s *suite) isSetByUser(positions settings.Positions) func(flag string) bool {
	return func(flag string) bool {
		_, inFile := positions[flag]
		return inFile || s.opts.Overrides.Changed(flag)
	}
}

func (s *suite) addSearch(system string, space explore.Space) (*search, error) {
	spec, err := space.Spec()
	if err != nil {
		return nil, err
	}
	group := system + " search"
	x := &search{night: s, placeholder: &suiteRun{spec: spec, Run: night.Run{Search: true,
		Name: strings.TrimSpace(group + " " + s.opts.Shard.String()), Group: group, System: system}}}
	x.env, x.turnsOf = s.env, map[cause.ID]turns{}
	x.env.Proofs = &api.Proofs{}
	x.Search = explore.Search{Space: space, System: system, OutDir: s.opts.Out, Known: s.known,
		Scenarios: explore.Scenarios{TimeShare: explore.ScenarioShare},
		Request:   explore.Requests(x.env), Ended: x.recordRun, Interrupted: x.discardRun}
	s.searches = append(s.searches, x)
	s.allRuns = append(s.allRuns, x.placeholder)
	return x, x.Load()
}

// seed returns the seed of the search. Each shard, and each resumption, chooses other runs.
func (x *search) seed() uint64 {
	opts := x.night.opts
	if opts.Shard.total > 0 || opts.Resume {
		first := opts.Shard.runNumber(x.rowCount + 1)
		return rand.NewPCG(opts.Seed, uint64(first)).Uint64()
	}
	return opts.Seed
}

// identifyInputs builds the system and sets x.inputs, unless that has been done. All runs of the
// search count as runs of these inputs, whichever options they choose.
func (x *search) identifyInputs(ctx context.Context) error {
	if x.inputs != nil {
		return nil
	}
	defer terminal.ProgressOf(ctx).Doing("preparing the build of " + render.Printable(x.System))()
	inputs, err := x.placeholder.spec.Inputs(ctx)
	if err == nil {
		x.inputs = append([]runfacts.Input{}, x.night.withGroups(x.placeholder, inputs)...)
	}
	return err
}

// prepare builds the system, finds out what the machine supports, and reports whether the search
// can begin. If it cannot, the placeholder row says why.
func (x *search) prepare(ctx context.Context, until time.Time) bool {
	s := x.night
	defer x.recordFaults()
	if ctx.Err() != nil || s.skip(x.placeholder, s.deadline()) {
		return false
	}
	budgetCtx, cancel := campaign.WithBudget(ctx, until)
	defer cancel()
	err := x.identifyInputs(budgetCtx)
	if err == nil {
		err = x.Space.DropUnsupported(budgetCtx, s.env)
	}
	switch row := s.rowOf(x.placeholder.Name); {
	case ctx.Err() != nil: // the placeholder stays "not run"
	case budgetCtx.Err() != nil:
		row.Why = []string{s.whyCut(run.Result{CutWhile: "preparing the build"})}
	case err != nil:
		resultfiles.FillRow(row, run.Result{Failure: err}, s.opts.Out, nil)
	default:
		return true
	}
	return false
}

// maxSearchErrors is the [campaign.Campaign.MaxErrors] of searches and replays.
const maxSearchErrors = 10

// run searches until a deadline, and follows up the new failures of the system.
func (x *search) run(ctx context.Context, until time.Time) (err error) {
	s := x.night
	defer x.updateEntries()
	x.Campaign = campaign.Campaign{AtOnce: s.opts.SearchJobs, Until: until, MaxErrors: maxSearchErrors,
		Progress: s.env.Stderr}
	x.mix = campaign.NewMix(usualPart)
	if !x.prepare(ctx, until) {
		x.finishFollowUps(ctx)
		return nil
	}
	x.began, x.lastSave = time.Now(), time.Now()
	x.Space.Base.Seed = x.seed()
	x.Space.Budget = s.opts.Budget / time.Duration(len(s.searches))
	x.Space.RememberStarted(s.summary.Started[x.System])
	fmt.Fprintf(s.env.Stderr, "%s: searching for %v, up to %s at once, seed %d\n",
		render.Printable(x.System), time.Until(until).Round(time.Second),
		phrase.Count(s.opts.SearchJobs, "cluster"), x.Space.Base.Seed)
	for more := true; more; { // search again if time is left after shrinking and bisecting
		if err = x.searchAndFollowUp(ctx); campaign.DiskFull(err) {
			x.endTurns(ctx)
			break
		}
		more = x.finishFollowUps(ctx) && err == nil && !s.failedFast()
	}
	x.explainNoRun()
	for _, text := range x.Effects.Missing() {
		s.addNote("in the search of %s, %s", x.System, text)
	}
	if text := x.CrashStates.Untestable(); text != "" {
		s.addNote("in the search of %s, %s", x.System, text)
	}
	if err != nil && !campaign.DiskFull(err) && x.Outcomes[failure.Failed] == 0 {
		err = exit.With(exit.Usage, err) // no random settings are compatible with the fixed settings
	}
	if err == nil && ctx.Err() == nil && len(x.Outcomes) > 0 {
		s.summary.Runs = slices.DeleteFunc(s.summary.Runs,
			func(r night.Run) bool { return r.Name == x.placeholder.Name })
	}
	if x.Scenarios.TimeShare > 0 && len(s.searches) == 1 { // the page has room for only one table
		s.summary.Scenarios = x.Scenarios.Table(x.Space.Cluster())
	}
	return errors.Join(err, x.Save())
}

// searchAndFollowUp makes the runs of the search, and between them those of the follow-ups.
func (x *search) searchAndFollowUp(ctx context.Context) error {
	runCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	x.interrupt, x.hasNews, x.setup = cancel, true, x.night.searchSetup(x.Space)
	defer func() { x.setup = ledger.SearchSetup{} }()
	return x.Campaign.Run(runCtx, func() (*campaign.Job, error) {
		x.night.pollControls()
		x.advanceFollowUps(ctx)
		return x.mix.Next(x.Next, func() (*campaign.Job, error) { return x.nextOfTurns(ctx), nil })
	})
}

// saveInterval is how often a search saves its progress.
const saveInterval = 30 * time.Second

func (x *search) recordRun(r explore.Run) {
	x.addPhases(r.Result)
	x.hasNews = x.hasNews || r.Keep || r.Row.Outcome == failure.Invalid
	if r.New && x.night.opts.FailFast && x.interrupt != nil {
		x.interrupt()
	}
	stderr := x.night.env.Stderr
	if r.RefusedSettings != "" && !slices.Contains(x.refusedSettings, r.RefusedSettings) {
		x.refusedSettings = append(x.refusedSettings, r.RefusedSettings)
		fmt.Fprintf(stderr, "not counted: a cluster did not start with %s\n", r.RefusedSettings)
		x.night.addNote("a cluster of %s did not start with %s", x.System, r.RefusedSettings)
	}
	switch {
	case r.RefusedSettings != "":
		campaign.RemoveRun(r.Result)
		return
	case r.Failure != nil:
		fmt.Fprintf(stderr, "failed  %v\n", r.Failure)
	}
	if r.Keep {
		r.Row.Variants = variantsOf(r.Result.Evidence())
	}
	if r.EndedBy.IsZero() || r.Row.Outcome != failure.Valid { // a run that ended early is no pass
		r.Row.SearchSetup = x.setup.Without(r.Avoided)
	}
	x.addRow(x.placeholder.Group, r.Row, r.Keep)
	x.recordStartedSettings()
	saveIsDue := time.Since(x.lastSave) > saveInterval
	if saveIsDue {
		x.lastSave = time.Now()
	}
	if saveIsDue || r.Keep {
		x.night.saveProgress()
	}
}

func (x *search) addPhases(res run.Result) {
	x.night.summary.Phases = timing.AddPhases(x.night.summary.Phases, res.Phases)
}

// recordStartedSettings records the settings with which clusters have started, for later nights.
func (x *search) recordStartedSettings() {
	summary := x.night.summary
	if summary.Started == nil {
		summary.Started = map[string][]string{}
	}
	summary.Started[x.System] = x.Space.Started()
}

// discardRun removes a run that ended early, or says why it stays; see [campaign.Campaign.Discard].
func (x *search) discardRun(res run.Result) {
	x.addPhases(res)
	if note := x.Campaign.Discard(res); note != "" {
		x.night.addNote("in the search of %s, %s", x.System, note)
		if !x.firstCut.Cut {
			x.firstCut = res
		}
	}
}

// explainNoRun says in the row of a search why it has no run, unless the row has a reason.
func (x *search) explainNoRun() {
	row, cut := x.night.rowOf(x.placeholder.Name), x.firstCut
	switch {
	case len(x.Outcomes) > 0 || row.Why != nil:
	case cut.Cut:
		row.Why, row.Dir = []string{x.night.whyCut(cut)}, cut.Dir
		// A boot that has taken most of the run's time may hang, and then no budget helps.
		row.Booting = cut.Report == nil && cut.Dir != "" && cut.BootTime() > cut.Took/2
		if row.Booting {
			row.Why = []string{fmt.Sprintf("after %v its cluster had not started, and the run was %s",
				cut.BootTime().Round(time.Second), cut.CutWhile)}
		}
	case !time.Now().Before(x.Campaign.Until): // the controls may have had all clusters until then
		row.Why = []string{fmt.Sprintf("the budget of %v ran out while it waited for its first result",
			x.night.opts.Budget)}
	}
}

// addRow adds the row of a run to a group. It removes the run's directory unless keep is set.
func (x *search) addRow(group string, row night.Run, keep bool) {
	x.rowCount++
	row.Group, row.Inputs, row.Number = group, x.inputs, x.night.opts.Shard.runNumber(x.rowCount)
	row.Name = fmt.Sprintf("%s run %d", group, row.Number)
	if !keep {
		campaign.RemoveRun(run.Result{Dir: row.Dir})
		row.Dir, row.Link, row.Replay, row.Repeat = "", "", "", ""
	} else {
		x.night.ownRunDirs = append(x.night.ownRunDirs, row.Dir)
	}
	x.night.summary.Runs = append(x.night.summary.Runs, row)
	x.night.printNewFailures(&row)
	x.night.showCounts(row.Outcome == failure.Invalid)
}
