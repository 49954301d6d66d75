package reproduce

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"math"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/focus"
	"github.com/raftcheck/raftcheck/campaign/replays"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/run/story"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/ledger"
)

// KeepOptions are the options of [Keep].
type KeepOptions struct {
	campaign.Options
	Path string // the file to write
	// Replayed has the replays that the plan of the run has had already. Reuse counts them separately
	// for reused and for new containers.
	Replayed ledger.Series
	Reuse    ledger.ReuseCheck
	// OtherRuns are the directories of further runs that showed the failure.
	OtherRuns []string
	// Draft is [Kept.Draft] of an earlier call for this failure.
	Draft json.RawMessage
	// OneIn says that one in this many runs of the search showed the failure. If no replay fails, the
	// estimated failure rate of the plan is no higher than that.
	OneIn int
	// Until is the deadline. If it has passed or is zero, no run is made.
	Until time.Time
	// Yield reports whether other work should have its turn. Keep then tries no further plans, and
	// only replays the best so far. It may be nil.
	Yield func() bool
	// Made receives each run whose directory is left, and must remove or keep that directory. It may
	// be nil only if no run is made.
	Made func(explore.Run)
}

// Kept describes the regression file that [Keep] wrote.
type Kept struct {
	Path string
	// Replayed counts the new runs of the written plan; there may be none. Rate is the rate in the
	// file. It equals Replayed, or is an estimate if no new run failed.
	Replayed, Rate confidence.Rate
	// Reuse counts the runs of the saved plan and of the written plan separately for reused and for
	// new containers.
	Reuse ledger.ReuseCheck
	// Shrunk reports that a smaller or focused plan has replaced the plan of the saved run.
	Shrunk bool
	// Unfinished reports that more time might give a better plan.
	Unfinished bool
	// Draft is a smaller story that no replay has judged yet, or nil. Trials can fail by chance, so
	// its passes would prove no fix, and the file has the plan of the saved run.
	Draft json.RawMessage
	// Story, StoryRun and Needs are set if the plan is a shrunk story, see
	// [campaign.Plan.ReplaysStory]. StoryRun is the directory of a run in which it failed, if there
	// was time for one. Needs has the writes that it needs, if they are certain.
	Story, StoryRun string
	Needs           cause.Writes
	// Faults has the kinds of fault in a shrunk plan.
	Faults []string
}

// Keep writes a regression file for a failure of a run that this command has made. It first replays
// the plan of the run, and then looks for a smaller plan while there is time. It writes the file
// even if ctx has ended or no run can be made. It prints only to env.Stderr.
func Keep(ctx context.Context, env run.Env, runDir string, opts KeepOptions) (Kept, error) {
	if dir := runWithShortestStory(ctx, env, runDir, opts); dir != runDir {
		runDir, opts.Replayed, opts.Reuse = dir, ledger.Series{}, ledger.ReuseCheck{}
	}
	saved, err := store.Open(opts.Store, runDir)
	if err != nil {
		return Kept{}, err
	}
	defer saved.Close()
	plan, err := campaign.OpenPlan(ctx, env, saved, opts.Options)
	if err != nil {
		return Kept{}, err
	}
	if err := campaign.RefuseControl(runDir, plan.Notice()); err != nil {
		return Kept{}, err
	}
	env.Stdout = io.Discard
	s := newPlanShrinker(&replay{Plan: plan, env: env, originalConfig: plan.Config}, opts.Until,
		ShrinkOptions{Options: opts.Options, KeepAs: opts.Path, OutPlan: saved.Path(corePlanFile)})
	s.movable, s.reuse, s.made, s.yield = true, opts.Reuse, opts.Made, opts.Yield
	s.draft = opts.Draft
	original := s.savedMeasurement()
	original.sample.AddAll(opts.Replayed)
	original.Rate = original.sample.Rate()
	m := original
	if left := time.Until(opts.Until); left > plan.Config.TimeLimit {
		work := fmt.Sprint("replaying and shrinking for up to ", left.Round(time.Second))
		if s.mustYield() {
			work = "replaying"
		}
		fmt.Fprintf(env.Stderr, "%s: %s\n", work, render.Printable(plan.DisplayName))
		s.saveCore(ctx, saved)
		m, err = s.measureAndShrink(ctx, &original, opts.OtherRuns)
		if err != nil && ctx.Err() == nil {
			terminal.PrintNotes(env.Stderr, []string{terminal.Sanitize(
				fmt.Sprintf("the replays of %s ended early: %v", runDir, err))})
		}
	}
	if original.Runs > 0 && !plan.OtherBuild {
		// A replay can measure the rate again.
		_ = replays.Add(runDir, replays.Runs{Saved: plan.Evidence, Target: original.sample.Target,
			Rate: original.Rate, Story: original.IsStory()})
	}
	if m.Runs > 0 {
		if err := s.writePlan(m); err != nil {
			return Kept{}, err
		}
	}
	kept := Kept{Path: opts.Path, Replayed: m.Rate, Reuse: s.reuse, Shrunk: !m.asSaved,
		Unfinished: s.isUnfinished(ctx, m), Draft: s.draft}
	if kept.Shrunk {
		kept.Faults = campaign.KindsOf(m.Steps())
	}
	if m.IsStory() && kept.Shrunk {
		kept.Story, kept.StoryRun = story.Text(*m.Schedule), s.lastFailure
		kept.Needs = cause.NewWrites(m.needs...)
	}
	if m.Failed == 0 { // estimate the rate, with the saved run as the only failure
		m.Rate = confidence.Rate{Failed: 1, Runs: max(m.Runs+1, min(opts.OneIn, maxRuns))}
		m.biased = true
	}
	kept.Rate = m.Rate
	return kept, s.writeRegression(m)
}

// isUnfinished reports whether more time might give a better plan than m.
func (s *planShrinker) isUnfinished(ctx context.Context, m measurement) bool {
	if m.asSaved {
		return s.outOfTime || ctx.Err() != nil || !s.mayTry(m.Config.TimeLimit)
	}
	return s.outOfTime && m.IsStory() // another tournament would begin anew
}

// savedMeasurement returns a measurement of the plan of the saved run, without runs.
func (s *planShrinker) savedMeasurement() measurement {
	saved := s.replay
	m := measurement{Plan: focus.AsSaved(saved.Config, saved.Schedule.FaultSteps()), asSaved: true,
		sample: ledger.Series{Target: s.target}}
	m.sample.Target.RestrictFaults(campaign.KindsOf(m.Steps()))
	if saved.ReplaysStory() && saved.Schedule.HasClientSteps() { // the saved run followed a story
		m.Plan = saved.ToRun()
	}
	return m
}

// saveCore writes the minimal counterexample of the history into the run, as [Shrink] does, if that
// is quick. Many failures have no counterexample, and the regression file needs none.
func (s *planShrinker) saveCore(ctx context.Context, saved *store.Run) {
	ctx, cancel := context.WithTimeout(ctx, s.budget/10)
	defer cancel()
	checked, err := run.Check(ctx, saved,
		run.CheckOptions{Catalog: s.env.Catalog, Timeout: s.replay.Config.CheckLimit})
	if err != nil {
		return
	}
	if core, row, err := Core(ctx, onlyFollowed(checked, s.replay.Followed)); err == nil {
		_ = writeCore(io.Discard, checked, core, row, saved.Path(coreFile))
	}
}

// firstReplays is the number of runs that the saved plan gets before any smaller plan.
const firstReplays = 3

// needsFirstReplay reports whether m needs another of its [firstReplays]. If other work waits, one
// failed run is enough.
func (s *planShrinker) needsFirstReplay(m *measurement, runsBegun int) bool {
	return runsBegun < firstReplays && (!s.mustYield() || m.Failed == 0 && runsBegun == m.Runs)
}

// measureAndShrink returns the saved plan with its rate, or a smaller plan whose rate is not much
// lower. It adds the runs of the saved plan to original. The result is usable even with an error.
func (s *planShrinker) measureAndShrink(
	ctx context.Context, original *measurement, otherRuns []string,
) (measurement, error) {
	budgetCtx, cancel := campaign.WithBudget(ctx, s.campaign.Until)
	defer cancel()
	if err := s.replay.FindBuild(budgetCtx, io.Discard); err != nil {
		return *original, err
	}
	original.Plan = s.savedMeasurement().Plan // with the copy of the build
	if shrunk := s.shrinkStory(ctx); shrunk.Failed > 0 {
		return shrunk, s.err
	}
	s.addRuns(ctx, original, func(begun int) bool { return s.needsFirstReplay(original, begun) })
	// The reserve must suffice for a run even if the last run of the tournament ends late.
	limit := s.replay.Config.TimeLimit
	s.reserve = max(s.reserve, 2*limit+campaign.AfterFaults)
	canShrink := !original.IsStory() && len(original.Steps()) > 0
	if canShrink && s.mayTry(limit+s.reserve) {
		t := s.newTournament()
		t.maxFruitlessRuns = maxFruitlessRuns
		for _, plan := range plansOf(budgetCtx, s.env, otherRuns, s.opts.Options) {
			t.addFailedRun(focus.SuspectsOf(plan))
		}
		if winner := s.runTournament(ctx, t); winner != nil {
			reduced := s.measure(ctx, s.newMeasurement(s.shrinkWinner(ctx, winner)))
			if reduced.Share() >= original.Share()/2 {
				return reduced, s.err
			}
		} else if original.Failed == 0 {
			return *original, s.err // the search makes better use of the time
		}
	}
	*original = s.measure(ctx, *original)
	return *original, s.err
}

// runWithShortestStory returns the run of the failure that has the shortest story of a single
// client, or else runDir. The story of several clients only approximates the order of their writes.
func runWithShortestStory(
	ctx context.Context, env run.Env, runDir string, opts KeepOptions,
) string {
	if len(opts.OtherRuns) == 0 || time.Now().After(opts.Until) {
		return runDir
	}
	best, shortest := runDir, math.MaxInt
	dirs := append([]string{runDir}, opts.OtherRuns...)
	for dir, plan := range plansOf(ctx, env, dirs, opts.Options) {
		if capability.Of(plan.System).API == nil {
			break
		}
		if plan.ReplaysStory() && len(plan.Story.Steps) < shortest {
			best, shortest = dir, len(plan.Story.Steps)
		}
	}
	return best
}

// plansOf returns the directory and the plan of each of the runs that can still be read.
func plansOf(
	ctx context.Context, env run.Env, dirs []string, opts campaign.Options,
) iter.Seq2[string, *campaign.Plan] {
	return func(yield func(string, *campaign.Plan) bool) {
		for _, dir := range dirs {
			saved, err := store.Open(opts.Store, dir)
			if err != nil {
				continue
			}
			plan, err := campaign.OpenPlan(ctx, env, saved, opts)
			_ = saved.Close() // it was only read
			if err == nil && !yield(dir, plan) {
				return
			}
		}
	}
}
