// Package reproduce reproduces the failure of a saved run. [Replay] measures how often the plan of
// the run fails, and [Shrink] reduces the failure to a few operations and faults.
package reproduce

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/replays"
	"github.com/raftcheck/raftcheck/campaign/trial"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/run/story"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
)

// ReplayOptions are the options of [Replay].
type ReplayOptions struct {
	campaign.Options
	// Runs is the maximum number of conclusive runs, which are runs that could have shown the failure.
	Runs int
	// UntilProved applies to a build other than that of the saved run. It replaces Runs by the number
	// of passes that prove a fix, if that number is known.
	UntilProved bool
	// SearchBudget is the time limit of the search for another plan, if the saved plan does not fail
	// again. Zero means no search.
	SearchBudget time.Duration
	ExactTargets bool // faults hit the same nodes as in the saved run
	NoEarlyStop  bool
	// Accept counts runs in spite of a [failure.Target.WhyChanged].
	Accept bool
	// Command is the user's command, for a shell.
	Command string
}

// Replay runs the plan of the saved run that ref names, and prints its failure rate. The error
// carries the exit code.
func Replay(ctx context.Context, env run.Env, ref string, opts ReplayOptions) error {
	saved, err := store.Open(opts.Store, ref)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	defer saved.Close()
	r, err := openReplay(ctx, env, saved, opts.Options)
	if err != nil {
		return err
	}
	campaign.PrintNotice(env.Stdout, r.Notice())
	r.noteEditedSystem(opts.Command)
	// With -n the user wants a rate in any case.
	if isIdentical, err := r.repeatExactly(ctx); isIdentical && opts.UntilProved ||
		!isIdentical && err != nil {
		return err
	}
	if opts.ExactTargets {
		// A story names its nodes by their roles.
		r.Schedule, r.Story = r.Schedule.Exactly(r.History), nemesis.Schedule{}
	}
	r.noEarlyStop = opts.NoEarlyStop
	if r.Config.Control != "" {
		// There is no fix to prove and no plan to search for. The plan is not cut, since a shorter run
		// may end before the misbehaviour is injected.
		r.OtherBuild, r.Target = false, failure.Target{}
		_, err := r.run(ctx, opts.Runs)
		return err
	}
	r.PrintTarget(env.Stdout)
	if r.ReplaysStory() {
		fmt.Fprintf(env.Stdout, "each run repeats the recorded %v\n", story.Outline(r.Story))
	}
	if r.measured, err = r.conditions(opts.ExactTargets); err != nil {
		return exit.With(exit.Usage, err)
	}
	if r.book, err = r.placeOfBook(saved).Read(); err != nil {
		return exit.With(exit.Usage, err)
	}
	stateFails, err := r.runSavedStates(ctx, saved)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	r.useBaseline()
	if r.OtherBuild && opts.UntilProved && !opts.NoEarlyStop {
		opts.Runs = cmp.Or(r.baseline.Needed, opts.Runs)
	}
	r.acceptChanges(opts.Accept)
	runs, err := r.run(ctx, opts.Runs)
	if runs.IsFutile() && runs.CanAccept() && !opts.Accept {
		fmt.Fprintf(env.Stdout, "%s\n  %s --accept\n", trial.AcceptHint, terminal.Sanitize(opts.Command))
	}
	measured := runs.Rate()
	isBuildKnown := !r.OtherBuild || len(r.measured.Builds) > 0
	if measured.Runs > 0 && isBuildKnown {
		if err := r.placeOfBook(saved).Add(r.measured); err != nil {
			terminal.PrintNotes(env.Stderr, []string{"the rate was not saved: " + err.Error()})
		}
	}
	needsSearch := r.Failed() && !r.OtherBuild && measured.Runs > 0 && measured.Failed == 0
	switch {
	case stateFails && ctx.Err() == nil:
		return exit.With(exit.Invalid, nil)
	case !needsSearch || ctx.Err() != nil || !r.Rights().CreatesNodes:
		return err
	case opts.SearchBudget == 0:
		fmt.Fprintln(env.Stdout, "the failure did not come back; add --search-budget 5m to repeat the "+
			"faults that preceded it")
		return err
	}
	return r.search(ctx, opts.SearchBudget, err)
}

// replay is a saved run whose plan runs again.
type replay struct {
	*campaign.Plan
	env run.Env
	// originalConfig names the builds as the user did. In Config, saved copies of the builds may have
	// replaced these names.
	originalConfig config.Config
	lastDir        string // directory of the run that ended last
	noEarlyStop    bool
	// book has the earlier replays, baseline is its record that applies, and measured has the runs of
	// this replay.
	book     replays.Book
	baseline replays.Record
	measured replays.Runs
}

// openReplay opens the plan of a saved run, finds its builds, and says what its runs start. The
// error carries the exit code.
func openReplay(
	ctx context.Context, env run.Env, saved *store.Run, opts campaign.Options,
) (*replay, error) {
	plan, err := campaign.OpenPlan(ctx, env, saved, opts)
	if err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	r := &replay{Plan: plan, env: env, originalConfig: plan.Config}
	if err := plan.FindBuild(ctx, env.Stderr); err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	if r.env, err = plan.AllowMaintenance(env); err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	return r, plan.Announce(ctx, env)
}

// Campaign is [campaign.Plan.Campaign] for a campaign that prints failures at once.
func (r *replay) Campaign(until time.Time) campaign.Campaign {
	c := r.Plan.Campaign(until)
	c.Progress = r.env.Stderr
	return c
}

// conditions returns how the runs will differ from the saved run. It notes a changed setup, since
// the saved run has no copy to use in its place.
func (r *replay) conditions(exactTargets bool) (replays.Runs, error) {
	m := replays.Runs{Saved: r.Evidence, ExactTargets: exactTargets, Story: r.ReplaysStory(),
		OtherSystem: r.Config.SystemSpec != r.Saved.SystemSpec}
	if runtime := cmp.Or(r.Config.Runtime, "docker"); runtime != cmp.Or(r.Saved.Runtime, "docker") {
		m.Runtime = runtime
	}
	setup, err := run.SetupDigest(r.Config, r.System)
	if saved := r.History.Header.Setup; err != nil || saved == "" || setup == saved {
		return m, err
	}
	if m.Setup = cmp.Or(setup, "none"); m.Runtime == "" {
		terminal.PrintNotes(r.env.Stderr, []string{"the Compose file, the client program or a script " +
			"has changed since the run; failure rates from before the change do not apply"})
	}
	return m, nil
}

// noteEditedSystem says if the system file is no longer the one that the saved run used.
func (r *replay) noteEditedSystem(command string) {
	path := r.Config.System
	if r.Options.System != "" || !catalog.IsFile(path) {
		return
	}
	if edited, err := catalog.CompareWithDisk(r.Config); edited != "" && err == nil {
		fmt.Fprintln(r.env.Stderr, terminal.Sanitize(edited+" has changed since the run; using the "+
			"run's copy; to use the new file, run:"))
		fmt.Fprintln(r.env.Stderr, terminal.Sanitize("  "+command+" --system "+shell.Quote(path)))
	}
}

// useBaseline adopts the rate and the optional faults from earlier replays. It also cuts off the
// end of the plan.
func (r *replay) useBaseline() {
	r.baseline = r.book.Baseline(r.measured)
	if !r.KnowsBuilds() {
		// A running cluster may be redeployed at any time. So the first replay that shows the failure
		// measures the rate, and later replays are taken to test a fix.
		terminal.PrintNotes(r.env.Stderr, []string{"raftcheck cannot tell which build a running " +
			"cluster has, so it may differ from the build of the saved run"})
		r.OtherBuild = r.OtherBuild || r.baseline.Needed > 0
	}
	until := r.Target.FirstSeen(r.Evidence)
	r.Target.Others = collect.AppendUnique(slices.Clip(r.Target.Others), r.baseline.Others...)
	r.Target.Faults = slices.DeleteFunc(slices.Clone(r.Target.Faults),
		func(kind string) bool { return slices.Contains(r.baseline.Optional, kind) })
	if r.OtherBuild && r.baseline.Needed == 0 {
		terminal.PrintNotes(r.env.Stderr, []string{"the failure rate is not known yet, so " +
			"valid runs will not prove a fix"})
	} else if r.OtherBuild { // the rate depends on the length of the plan
		until = r.baseline.Until
	}
	r.measured.Until = r.Cut(until)
	r.measured.OtherBuild = r.OtherBuild
}

// acceptChanges lets runs count whatever writes of the story are refused, if the user asks for that
// or if nothing has changed. Passes of the original build must count, or its rate is too high.
func (r *replay) acceptChanges(isAsked bool) {
	r.Target.IsAccepted = isAsked
	if isAsked || !r.OtherBuild && !r.measured.OtherSystem && r.measured.Setup == "" {
		r.Story = r.Story.WithAccepted(make([]api.WriteOutcome, r.Story.Writes()))
	}
}

// record updates r.measured after a run. It takes the builds from the run's report, since a build
// that raftcheck compiles cannot be identified before a run.
func (r *replay) record(res trial.Run, runs *ledger.Series) {
	r.measured.Target, r.measured.Rate = runs.Target, runs.Rate()
	if r.OtherBuild && r.KnowsBuilds() && res.Report != nil {
		r.measured.Builds = res.Report.Run.Builds
	}
}
