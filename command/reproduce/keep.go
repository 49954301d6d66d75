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
	"github.com/raftcheck/raftcheck/campaign/followup"
	"github.com/raftcheck/raftcheck/campaign/replays"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/command/regression"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/run/story"
	"github.com/raftcheck/raftcheck/triage/confidence"
)

// KeepOptions are the options of [Keep].
type KeepOptions struct {
	campaign.Options
	// Until, Campaign, Replays and Draft are as in [followup.Options]. The saved plan gets at least
	// [followup.FewReplays].
	Until    time.Time
	Campaign *campaign.Campaign
	Replays  int
	Draft    json.RawMessage
	// OtherRuns are the directories of further runs that showed the failure.
	OtherRuns []string
	// OneIn says that one in this many runs of the search showed the failure. If no replay fails, the
	// estimated failure rate of the plan is no higher than that.
	OneIn int
}

// Keeper is a follow-up that ends with a regression file. The caller makes its runs, and then calls
// [Keeper.Write].
type Keeper struct {
	*followup.FollowUp
	replay       *replay
	runDir       string
	corePlanPath string
	oneIn        int
}

// Kept describes the regression file that a [Keeper] wrote.
type Kept struct {
	followup.Result
	Path string
	// Rate is the rate in the file. It is an estimate if no replay has failed.
	Rate confidence.Rate
	// Shrunk reports that a smaller or focused plan has replaced the plan of the saved run.
	Shrunk bool
	// Story, StoryRun and Needs are set if the plan is a shrunk story, see
	// [campaign.Plan.ReplaysStory]. StoryRun is the directory of a run in which it failed. Needs has
	// the writes that it needs, if they are certain.
	Story, StoryRun string
	Needs           cause.Writes
}

// Keep begins to follow up a failure of a run that was made on this machine. It prints only to
// env.Stderr.
func Keep(ctx context.Context, env run.Env, runDir string, opts KeepOptions) (*Keeper, error) {
	runDir = runWithShortestStory(ctx, env, runDir, opts)
	saved, err := store.Open(opts.Store, runDir)
	if err != nil {
		return nil, err
	}
	defer saved.Close()
	plan, err := campaign.OpenPlan(ctx, env, saved, opts.Options)
	if err != nil {
		return nil, err
	}
	if err := campaign.RefuseControl(runDir, plan.Notice()); err != nil {
		return nil, err
	}
	env.Stdout = io.Discard
	k := &Keeper{replay: &replay{Plan: plan, env: env, originalConfig: plan.Config}, runDir: runDir,
		corePlanPath: saved.Path(corePlanFile), oneIn: opts.OneIn}
	if k.prepare(ctx, opts.Until) {
		k.saveCore(ctx, saved, time.Until(opts.Until)/10)
	} else {
		opts.Until = time.Time{}
	}
	k.FollowUp = followup.New(plan, followup.Options{Goal: followup.Keep, GivesUp: true,
		Until: opts.Until, Campaign: opts.Campaign, Request: explore.Requests(env), Out: io.Discard,
		Replays: max(opts.Replays, followup.FewReplays), Draft: opts.Draft,
		OtherRuns: plansOf(ctx, env, opts.OtherRuns, opts.Options)})
	return k, nil
}

// Write ends the follow-up, and writes the regression file, even if no run was made.
func (k *Keeper) Write(path string) (Kept, error) {
	r, res := k.replay, k.End()
	best := res.Best
	kept := Kept{Result: res, Path: path, Rate: best.Rate(), Shrunk: best != res.Saved}
	if res.Err != nil {
		k.noteError(res.Err)
	}
	if saved := res.Saved; saved.Replayed.Runs > 0 && !r.OtherBuild {
		// A replay can measure the rate again.
		_ = replays.Add(k.runDir, replays.Runs{Saved: r.Evidence, Target: saved.Target,
			Rate: saved.Replayed, Story: saved.IsStory()})
	}
	r.saveStoryRate(res)
	if best.IsStory() && kept.Shrunk {
		kept.Story, kept.StoryRun = story.Text(*best.Schedule), best.Dir
		kept.Needs = cause.NewWrites(best.Needs...)
	}
	const maxOneIn = 100
	inSearch := confidence.Rate{Failed: 1, Runs: min(k.oneIn, maxOneIn)}
	if best.Replayed.Failed == 0 && inSearch.Share() < kept.Rate.Share() {
		kept.Rate = inSearch
	}
	if best.Replayed.Failed > 0 {
		if err := r.writePlan(res, k.corePlanPath); err != nil {
			return kept, err
		}
	}
	return kept, r.writeRegression(res, regression.Test{Path: path, Rate: kept.Rate, Movable: true})
}

// prepare finds the build of the saved run, and reports whether a run can be made before until.
func (k *Keeper) prepare(ctx context.Context, until time.Time) bool {
	if time.Until(until) <= k.replay.Config.TimeLimit {
		return false
	}
	ctx, cancel := campaign.WithBudget(ctx, until)
	defer cancel()
	err := k.replay.FindBuild(ctx, io.Discard)
	if err != nil && ctx.Err() == nil {
		k.noteError(err)
	}
	return err == nil
}

func (k *Keeper) noteError(err error) {
	terminal.PrintNotes(k.replay.env.Stderr, []string{terminal.Sanitize(
		fmt.Sprintf("the replays of %s ended early: %v", k.runDir, err))})
}

// saveCore writes the minimal counterexample of the history into the run, as [Shrink] does, if that
// is quick. Many failures have no counterexample, and the regression file needs none.
func (k *Keeper) saveCore(ctx context.Context, saved *store.Run, limit time.Duration) {
	const maxWait = 10 * time.Second // the caller begins no run meanwhile
	ctx, cancel := context.WithTimeout(ctx, min(limit, maxWait))
	defer cancel()
	r := k.replay
	checked, err := run.Check(ctx, saved,
		run.CheckOptions{Catalog: r.env.Catalog, Timeout: r.Config.CheckLimit})
	if err != nil {
		return
	}
	if core, row, err := Core(ctx, onlyFollowed(checked, r.Followed)); err == nil {
		_ = writeCore(io.Discard, checked, core, row, saved.Path(coreFile))
	}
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
