package reproduce

import (
	"context"
	"encoding/json"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/runtest"
	"github.com/raftcheck/raftcheck/run/story"
)

func TestOnlyAReplayMakesAStoryThePlan(t *testing.T) {
	fails := runtest.Run{Findings: []string{"stale read"}}
	for name, c := range map[string]struct {
		replay          runtest.Run
		isPlan, isDraft bool
	}{
		"replays fail":             {replay: fails, isPlan: true},
		"replays pass":             {},
		"replays are inconclusive": {replay: runtest.Run{Undecided: "too few reads"}, isDraft: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, _ := storyShrinker(t, c.replay)
				original := s.savedMeasurement()
				m, err := s.measureAndShrink(t.Context(), &original, nil)
				if err != nil || m.IsStory() != c.isPlan || s.draft != nil != c.isDraft {
					t.Errorf("got the plan %q, the draft %s and the error %v", m.Outline(), s.draft, err)
				}
			})
		})
	}
}

func TestShrinkingGoesOnFromADraft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, tried := storyShrinker(t, runtest.Run{})
		s.draft, _ = json.Marshal(storyOf("kill"))
		draft := s.draft
		s.yield = func() bool { return true }
		if s.shrinkStory(t.Context()); !slices.Equal(s.draft, draft) {
			t.Errorf("a turn without trials has left the draft %s", s.draft)
		}
		s.yield = nil
		if s.shrinkStory(t.Context()); !slices.Equal(*tried, []string{"kill"}) {
			t.Errorf("its runs had the faults %q", *tried)
		}
	})
}

// storyOf returns a story with one fault after the other.
func storyOf(faults ...string) nemesis.Schedule {
	steps := []nemesis.Step{{At: time.Hour, Client: &api.Step{Compare: true}}}
	for i, fault := range faults {
		steps = append(steps, nemesis.Step{Fault: fault, Target: nemesis.Leader,
			At: time.Duration(i) * time.Minute, For: time.Second})
	}
	return story.Of(steps)
}

// storyShrinker returns the shrinker of a story whose trials fail if they kill a node. Its other
// runs go like ordinary. tried collects the kinds of fault of all runs.
func storyShrinker(t *testing.T, ordinary runtest.Run) (_ *planShrinker, tried *[]string) {
	t.Helper()
	env, cfg, dir := staleReadRun(t)
	env.Stdout, tried = io.Discard, new([]string)
	env.Simulate = func(ctx context.Context, q run.Request) run.Result {
		r := ordinary
		if q.IsTrial {
			r = runtest.Run{}
		}
		if q.IsTrial && slices.Contains(campaign.KindsOf(q.Schedule.Steps), "kill") {
			r.Findings = []string{"stale read"}
		}
		return r.Simulate(ctx, q)
	}
	saved, err := store.Open(cfg.Store, dir)
	if err != nil {
		t.Fatal(err)
	}
	defer saved.Close()
	opts := campaign.Options{Store: cfg.Store, Jobs: 1, Failure: cause.ParseID("stale read")}
	plan, err := campaign.OpenPlan(t.Context(), env, saved, opts)
	if err != nil {
		t.Fatal(err)
	}
	plan.Story = storyOf("pause", "kill")
	s := newPlanShrinker(&replay{Plan: plan, env: env}, time.Now().Add(time.Hour),
		ShrinkOptions{Options: opts, KeepAs: "a.yaml"})
	s.request = func(p run.Plan) (run.Request, error) { // this store has no requests of its own
		*tried = collect.AppendUnique(*tried, campaign.KindsOf(p.Steps())...)
		q, err := env.Request(run.Plan{Config: cfg})
		q.Schedule = p.Schedule
		return q, err
	}
	return s, tried
}
