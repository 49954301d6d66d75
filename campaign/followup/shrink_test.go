package followup

import (
	"encoding/json"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/runtest"
	"github.com/raftcheck/raftcheck/run/story"
)

func TestOnlyAReplayMakesAStoryThePlan(t *testing.T) {
	saved := staleRead(t)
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
				plan, opts, _ := withStory(saved, c.replay)
				res := finish(t, New(plan, opts))
				if res.Err != nil || res.Best.IsStory() != c.isPlan || res.Draft != nil != c.isDraft {
					t.Errorf("got the plan %q, the draft %s and the error %v", res.Best.Outline(), res.Draft,
						res.Err)
				}
			})
		})
	}
}

func TestShrinkingGoesOnFromADraft(t *testing.T) {
	saved := staleRead(t)
	synctest.Test(t, func(t *testing.T) {
		plan, opts, tried := withStory(saved, runtest.Run{})
		opts.Draft, _ = json.Marshal(storyOf("kill"))
		f := New(plan, opts)
		f.WrapUp()
		for _, res := range []Result{finish(t, f), New(plan, opts).End()} {
			if !slices.Equal(res.Draft, opts.Draft) {
				t.Errorf("a follow-up without trials has left the draft %s", res.Draft)
			}
		}
		if finish(t, New(plan, opts)); !slices.Equal(*tried, []string{"kill"}) {
			t.Errorf("its stories had the faults %q", *tried)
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

// withStory gives a saved run a story whose trials fail if they kill a node. The other runs go like
// ordinary. tried collects the kinds of fault of all stories.
func withStory(
	saved *campaign.Plan, ordinary runtest.Run,
) (_ *campaign.Plan, _ Options, tried *[]string) {
	plan, tried := *saved, new([]string)
	plan.Story = storyOf("pause", "kill")
	opts := scripted(func(q run.Request) runtest.Run {
		switch {
		case !q.IsTrial:
			return ordinary
		case slices.Contains(campaign.KindsOf(q.Schedule.Steps), "kill"):
			return fails
		}
		return runtest.Run{}
	})
	request := opts.Request
	opts.Request = func(p run.Plan) (run.Request, error) { // this store has no requests of its own
		if p.IsStory() {
			*tried = collect.AppendUnique(*tried, campaign.KindsOf(p.Steps())...)
		}
		q, err := request(run.Plan{Config: saved.Config})
		q.Schedule = p.Schedule
		return q, err
	}
	return &plan, opts, tried
}
