package followup

import (
	"encoding/json"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/followup/internal/shrink"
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

// shrinkFocused returns the smallest part of the winner of t that still fails. It starts no run
// once only the time for measuring the result is left.
func (f *FollowUp) shrinkFocused(t *Tournament, winner *Entrant) run.Plan {
	shrinker := shrink.OfFocused(winner.Plan, t.repeatFor, f.saved.Config.TimeLimit,
		float64(winner.Failures)/float64(winner.Ended))
	f.await(func() *campaign.Job {
		trial := shrinker.Next()
		if trial == nil || !f.mayTry(trial.Config.TimeLimit+f.reserve) {
			return nil
		}
		return f.job(trial.Plan,
			func(r Run) { shrinker.Record(trial, f.shows(r.Result), api.ScriptOutcome{}) })
	})
	return shrinker.Best()
}

// shrinkStory returns the smallest part of the saved run's story that shows the failure. It
// searches with trials, which are quick runs that can only suggest a failure, so it returns nil
// unless an ordinary run has confirmed the result. It begins with the draft if there is one, and
// leaves there a story that no ordinary run has judged.
func (f *FollowUp) shrinkStory() *Measurement {
	whole, r := f.saved.Story, &f.result
	if len(whole.Steps) == 0 {
		return nil
	}
	if draft := (nemesis.Schedule{}); json.Unmarshal(r.Draft, &draft) == nil {
		whole = draft
	}
	search := storySearch{FollowUp: f,
		shrinker: shrink.OfStory(f.saved.Config, whole, capability.Of(f.saved.System).API)}
	f.await(search.next)
	best := search.shrinker.Best()
	if best.Schedule == nil {
		if !r.OutOfTime {
			r.Draft = nil
		}
		return nil
	}
	m := f.measure(f.newMeasurement(best))
	if r.Draft = nil; m.Replayed.Runs == 0 {
		r.Draft, _ = json.Marshal(best.Schedule) // its arguments are valid JSON, since they were sent
	}
	if m.Replayed.Failed == 0 {
		return nil
	}
	m.Needs = search.shrinker.Needs()
	return m
}

// storySearch makes the trials of a story.
type storySearch struct {
	*FollowUp
	shrinker *shrink.Shrinker
	lastTook time.Duration // the duration of the latest trial that failed, or 0
	others   []cause.ID    // the other failures that trials have proved
}

// next is the [stage] of the search.
func (s *storySearch) next() *campaign.Job {
	// Leave time for an ordinary run, which must see a difference persist to prove it.
	proving := min(2*timing.StallLimit(s.saved.History.Header.RecoveryLimit), s.budget/2)
	switch {
	case s.running >= int(math.Ceil(2*cgroup.CPUs())):
		// Each trial that fails makes the other trials obsolete, so more of them would only be slower.
		return nil
	case !s.mayTry(s.lastTook + proving): // the runs of the result have to boot too
		return nil
	case s.lastTook == 0 && !s.fits(s.budget*2/3):
		// No trial has failed in the first third of the budget. The failure may need several clients,
		// which a story lacks, so leave the rest of the time for shrinking the plan.
		return nil
	}
	trial := s.shrinker.Next()
	if trial == nil {
		return nil
	}
	q, err := s.opts.Request(trial.Plan)
	if err != nil {
		s.fail(err)
		return nil
	}
	q.IsTrial, q.LastRead = true, s.saved.Target.Name.Message
	q.Follow(s.saved.Target)
	ended := func(res run.Result) {
		s.recordTrial(trial, res)
		if s.isFirstWithOtherFailure(res) {
			s.record(trial.Plan, Run{res, q.Plan()})
			return
		}
		s.result.Runs++
		campaign.RemoveRun(res)
	}
	return &campaign.Job{Request: q, Ended: ended, Interrupted: campaign.RemoveRun}
}

// recordTrial tells the shrinker whether a trial has shown the failure, or probably would have if
// it had waited for longer.
func (s *storySearch) recordTrial(trial *shrink.Trial, res run.Result) {
	failed := s.shows(res)
	var outcome api.ScriptOutcome
	h, err := history.ReadFile(filepath.Join(res.Dir, store.HistoryFile))
	if res.Dir != "" && err == nil {
		failed = failed || slices.Contains(apicheck.Suspected(h), s.saved.Target.Name)
		outcome = api.ScriptOutcomeOf(h)
	}
	if failed {
		s.lastTook = res.Took
	}
	before := s.shrinker.Best().Outline()
	s.shrinker.Record(trial, failed, outcome)
	if after := s.shrinker.Best().Outline(); after != before {
		fmt.Fprintf(s.opts.Out, "%3d  fails with %s\n", s.result.Runs+1, after)
	}
}

// isFirstWithOtherFailure reports whether a trial has proved a failure other than the target that
// no earlier trial has.
func (s *storySearch) isFirstWithOtherFailure(res run.Result) bool {
	before := len(s.others)
	for _, p := range s.saved.Target.OthersIn(res.Evidence()) {
		s.others = collect.AppendUnique(s.others, p.Failure())
	}
	return len(s.others) > before
}
