package reproduce

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/replays"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/command/reproduce/internal/shrink"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/host/cgroup"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/apicheck"
)

// shrinkStory returns the smallest part of the saved run's story that shows the failure,
// with its failure rate. It searches with trials, which are quick runs that can only suggest a
// failure. The result has no plan if no trial has failed, and no failed run unless an ordinary run
// has confirmed it. It begins with s.draft if there is one, and leaves there a story that no
// ordinary run has judged.
func (s *planShrinker) shrinkStory(ctx context.Context) (m measurement) {
	if len(s.replay.Story.Steps) == 0 {
		return m
	}
	whole := s.replay.Story
	if draft := (nemesis.Schedule{}); json.Unmarshal(s.draft, &draft) == nil {
		whole = draft
	}
	// Leave time for an ordinary run, which must see a difference persist to prove it.
	proving := min(2*timing.StallLimit(s.replay.History.Header.RecoveryLimit), s.budget/2)
	trials := s.replay.Campaign(s.campaign.Until.Add(-proving))
	// Each trial that fails makes the other trials obsolete, so more of them would only be slower.
	trials.AtOnce = min(trials.AtOnce, int(math.Ceil(2*cgroup.CPUs())))
	search := storySearch{planShrinker: s,
		shrinker: shrink.OfStory(s.replay.Config, whole, capability.Of(s.replay.System).API)}
	s.recordError(ctx, trials.Run(ctx, func() (*campaign.Job, error) {
		if search.lastTook == 0 && !s.campaign.Fits(s.budget*2/3) {
			// No trial has failed in the first third of the budget. The failure may need several clients,
			// which a story lacks, so leave the rest of the time for shrinking the plan.
			return nil, nil
		}
		if !s.mayTry(search.lastTook + proving) { // the runs of the result have to boot too
			return nil, nil
		}
		return search.nextJob()
	}))
	best := search.shrinker.Best()
	if best.Schedule != nil {
		m = s.measure(ctx, s.newMeasurement(best))
	}
	switch {
	case best.Schedule != nil && m.Runs == 0:
		s.draft, _ = json.Marshal(best.Schedule) // its arguments are valid JSON, since they were sent
	case m.Runs > 0 || !s.outOfTime:
		s.draft = nil
	}
	if m.Failed == 0 {
		return m
	}
	m.needs = search.shrinker.Needs()
	if !s.replay.OtherBuild {
		// A replay can measure the rate again.
		_ = replays.Add(s.lastFailure, replays.Runs{Target: m.sample.Target, Rate: m.Rate, Story: true})
	}
	return m
}

// storySearch makes the trials of a [shrink.Shrinker].
type storySearch struct {
	*planShrinker
	shrinker *shrink.Shrinker
	lastTook time.Duration // the duration of the latest trial that failed, or 0
	others   []cause.ID    // the other failures that trials have proved
}

// nextJob returns the run of the next trial, or nil.
func (s *storySearch) nextJob() (*campaign.Job, error) {
	trial := s.shrinker.Next()
	if trial == nil {
		return nil, nil
	}
	q, err := s.request(trial.Plan)
	q.IsTrial, q.LastRead = true, s.target.Name.Message
	if !slices.Contains(s.target.Checkers, api.SameAsReference) {
		q.NoReference = run.NeedsNoReference
	}
	ended := func(res run.Result) {
		s.recordTrial(trial, res)
		if s.isFirstWithOtherFailure(res) {
			s.endRun(&trial.Plan, explore.Run{Result: res, Plan: q.Plan()}, func(explore.Run) {})
			return
		}
		s.runs++
		campaign.RemoveRun(res)
	}
	return &campaign.Job{Request: q, Ended: ended, Interrupted: campaign.RemoveRun}, err
}

// recordTrial tells the shrinker whether a trial has shown the failure, or probably would have if
// it had waited for longer.
func (s *storySearch) recordTrial(trial *shrink.Trial, res run.Result) {
	failed := s.reproduced(res)
	var outcome api.ScriptOutcome
	h, err := history.ReadFile(filepath.Join(res.Dir, store.HistoryFile))
	if res.Dir != "" && err == nil {
		failed = failed || slices.Contains(apicheck.Suspected(h), s.target.Name)
		outcome = api.ScriptOutcomeOf(h)
	}
	if failed {
		s.lastTook = res.Took
	}
	before := s.shrinker.Best().Outline()
	s.shrinker.Record(trial, failed, outcome)
	if after := s.shrinker.Best().Outline(); after != before {
		fmt.Fprintf(s.env.Stdout, "%3d  fails with %s\n", s.runs+1, after)
	}
}

// isFirstWithOtherFailure reports whether a trial has proved a failure other than the target that
// no earlier trial has.
func (s *storySearch) isFirstWithOtherFailure(res run.Result) bool {
	before := len(s.others)
	for _, p := range s.target.OthersIn(res.Evidence()) {
		s.others = collect.AppendUnique(s.others, p.Failure())
	}
	return len(s.others) > before
}
