package reproduce

import (
	"context"
	"fmt"
	"math"
	"path/filepath"
	"slices"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign/focus"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run/apicheck"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run/story"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/internal/finding/cause"
	"github.com/raftcheck/raftcheck/internal/host/cgroup"
	"github.com/raftcheck/raftcheck/internal/system/capability"
	"github.com/raftcheck/raftcheck/internal/timing"
)

// shrinkStory returns the smallest part of the saved run's story that shows the failure, with its
// failure rate if there was time to measure that. ok is false if the run has no story, or the story
// does not show the failure.
func (s *planShrinker) shrinkStory(ctx context.Context) (m measurement, ok bool) {
	if s.replay.Story == nil {
		return m, false
	}
	// A run that proves a difference has to see it last.
	measuring := 2 * timing.StallLimit(s.replay.History.Header.RecoveryLimit)
	trials := s.replay.Campaign(s.campaign.Until.Add(-min(measuring, s.budget/2)))
	// Each trial that fails makes the other trials obsolete, so more of them would only be slower.
	trials.AtOnce = min(trials.AtOnce, int(math.Ceil(2*cgroup.CPUs())))
	shrinker := story.NewShrinker(s.replay.Story, capability.APIOf(s.replay.System))
	err := trials.Run(ctx, func() (*campaign.Job, error) { return s.storyJob(shrinker) })
	s.outOfTime = !trials.Fits(0)
	if ctx.Err() != nil {
		s.err = exit.With(exit.Interrupted, nil)
	} else if err != nil {
		s.err = exit.With(exit.Usage, err)
	}
	if shrinker.Best == nil {
		return m, false
	}
	m = s.measure(ctx, s.newMeasurement(focus.OfStory(s.replay.Config, shrinker.Best)))
	return m, m.Failed > 0 || m.Runs == 0
}

// storyJob returns the run of the shrinker's next trial, or nil.
func (s *planShrinker) storyJob(shrinker *story.Shrinker) (*campaign.Job, error) {
	trial := shrinker.Next()
	if trial == nil {
		return nil, nil
	}
	q, err := s.request(focus.OfStory(s.replay.Config, trial.Story).Input(0))
	q.IsTrial, q.OnlyRead = true, cause.ParseID(s.target.Name).Message
	ended := func(res run.Result) {
		s.runs++
		before := shrinker.Best.String()
		shrinker.Record(trial, s.reproduced(res) || s.isSuspectedIn(res))
		if after := shrinker.Best.String(); after != before {
			fmt.Fprintf(s.env.Stdout, "%3d  fails with %s\n", s.runs, after)
		}
		campaign.RemoveRun(res)
	}
	return &campaign.Job{Request: q, Ended: ended, Interrupted: ended}, err
}

// isSuspectedIn reports whether a trial would probably have shown the failure
// if it had waited for longer.
func (s *planShrinker) isSuspectedIn(res run.Result) bool {
	if res.Dir == "" {
		return false
	}
	h, err := history.ReadFile(filepath.Join(res.Dir, store.HistoryFile))
	return err == nil && slices.Contains(apicheck.Suspected(h), s.target.Name)
}
