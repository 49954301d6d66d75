package followup

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/runtest"
	"github.com/raftcheck/raftcheck/triage/confidence"
)

var fails = runtest.Run{Findings: []string{"stale read"}}

// staleRead makes a run with stale reads, and returns its plan.
func staleRead(t *testing.T) (plan *campaign.Plan) {
	t.Helper()
	env, cfg := run.Env{Stderr: io.Discard}, config.Default()
	cfg.Runtime, cfg.Fake, cfg.Store, cfg.Workload = "fake", "local-reads", t.TempDir(), "register"
	cfg.Faults, cfg.Seed, cfg.Rate = []string{"partition-leader"}, 1, 100
	cfg.TimeLimit, cfg.Quiet = 6*time.Second, time.Second/2
	cfg.FaultInterval, cfg.FaultDuration = 1500*time.Millisecond, time.Second
	synctest.Test(t, func(t *testing.T) {
		q, err := env.Request(run.Plan{Config: cfg})
		if err != nil {
			t.Fatal(err)
		}
		saved, err := store.Open(cfg.Store, run.Do(t.Context(), q).Dir)
		if err != nil {
			t.Fatal(err)
		}
		defer saved.Close()
		opts := campaign.Options{Store: cfg.Store, Failure: cause.ParseID("stale read")}
		if plan, err = campaign.OpenPlan(t.Context(), env, saved, opts); err != nil {
			t.Fatal(err)
		}
	})
	return plan
}

// scripted returns the options of a night with an hour, whose runs go as script says.
func scripted(script func(run.Request) runtest.Run) Options {
	env := run.Env{Simulate: func(ctx context.Context, q run.Request) run.Result {
		return script(q).Simulate(ctx, q)
	}}
	until := time.Now().Add(time.Hour)
	return Options{Goal: Keep, Until: until, Campaign: &campaign.Campaign{Until: until},
		Request: env.Request, Replays: FewReplays, GivesUp: true, Out: io.Discard}
}

// finish makes all runs of a follow-up.
func finish(t *testing.T, f *FollowUp) Result {
	t.Helper()
	err := f.opts.Campaign.Run(t.Context(), func() (*campaign.Job, error) { return f.Next(), nil })
	if err != nil || !f.IsOver() {
		t.Errorf("got the error %v, and the follow-up is over: %v", err, f.IsOver())
	}
	return f.End()
}

// failing returns a script in which the runs fail whose numbers, from 1, satisfy a condition.
func failing(condition func(n int) bool) func(run.Request) runtest.Run {
	n := 0
	return func(run.Request) runtest.Run {
		if n++; condition(n) {
			return fails
		}
		return runtest.Run{}
	}
}

// Whenever the failure stops coming back, the plan to keep is one that has failed.
func TestAPlanThatNeverFailedIsNotKept(t *testing.T) {
	saved := staleRead(t)
	for last := FewReplays + 1; last < 30; last++ {
		synctest.Test(t, func(t *testing.T) {
			script, failed := failing(func(n int) bool { return n > FewReplays && n <= last }), 0
			res := finish(t, New(saved, scripted(func(q run.Request) runtest.Run {
				r := script(q)
				failed += len(r.Findings)
				return r
			})))
			if rate := res.Best.Rate(); !res.IsReproduced() || rate.Failed == 0 || rate.Failed > failed {
				t.Errorf("%d runs have failed, and %q has the rate %v", failed, res.Best.Outline(), rate)
			}
		})
	}
}

func TestTheSavedPlanStaysIfItFailsMoreOften(t *testing.T) {
	saved := staleRead(t)
	synctest.Test(t, func(t *testing.T) {
		res := finish(t, New(saved, scripted(failing(func(n int) bool { return n <= 7 }))))
		if res.Best != res.Saved || res.Best.Replayed.Failed != FewReplays {
			t.Errorf("got %q with the rate %v", res.Best.Outline(), res.Best.Replayed)
		}
	})
}

func TestWrappingUpReplaysUntilOneRunFails(t *testing.T) {
	saved := staleRead(t)
	for first, want := range map[int]confidence.Rate{
		1: {Failed: 1, Runs: 1}, 2: {Failed: 1, Runs: 2}, 9: {Runs: FewReplays},
	} {
		synctest.Test(t, func(t *testing.T) {
			opts := scripted(failing(func(n int) bool { return n >= first }))
			opts.Campaign.AtOnce = 4
			f := New(saved, opts)
			f.WrapUp()
			if res := finish(t, f); res.Best.Replayed != want || res.Runs != want.Runs || !res.Unfinished {
				t.Errorf("got %v in %d runs, want %v and unfinished work", res.Best.Replayed, res.Runs, want)
			}
		})
	}
}

func TestAFollowUpCanEndAfterAnyRun(t *testing.T) {
	saved := staleRead(t)
	for seed := range uint64(60) {
		synctest.Test(t, func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 0))
			share, failed, made := rng.Float64(), 0, 0
			opts := scripted(failing(func(int) bool { return rng.Float64() < share }))
			opts.Goal, opts.Replays = Goal(seed%3), FewReplays*rng.IntN(2)
			f := New(saved, opts)
			for job := f.Next(); job != nil; job = f.Next() {
				res := run.Do(t.Context(), job.Request)
				job.Ended(res)
				failed += len(res.Evidence().Problems)
				if made++; made > int(seed) {
					break
				}
			}
			res := f.End()
			if !f.IsOver() || res.Runs != made || len(res.Failed) != failed ||
				res.IsReproduced() != (failed > 0) || res.Best.Rate().Failed == 0 {
				t.Errorf("seed %d: %d of %d runs have failed, but got %+v", seed, failed, made, res)
			}
		})
	}
}

func TestTheFirstReplayGetsNewContainers(t *testing.T) {
	saved := staleRead(t)
	synctest.Test(t, func(t *testing.T) {
		f := New(saved, scripted(func(run.Request) runtest.Run { return runtest.Run{} }))
		for i := range 2 {
			job := f.Next()
			if job.Request.NewContainers != (i == 0) {
				t.Errorf("replay %d: got new containers %v", i+1, job.Request.NewContainers)
			}
			job.Ended(run.Do(t.Context(), job.Request))
		}
		if reuse := f.End().Reuse; reuse.New.Runs != 2 {
			t.Errorf("got %+v, want both passes", reuse)
		}
	})
}

func TestErrorsEndAFollowUpButNotItsCampaign(t *testing.T) {
	saved, broken := staleRead(t), errors.New("broken")
	synctest.Test(t, func(t *testing.T) {
		opts := scripted(nil)
		opts.Campaign.MaxErrors = 1
		opts.Request = run.Env{Simulate: func(context.Context, run.Request) run.Result {
			return run.Result{Failure: broken}
		}}.Request
		if res := finish(t, New(saved, opts)); !errors.Is(res.Err, broken) || res.Runs != maxErrors {
			t.Errorf("got the error %v after %d runs", res.Err, res.Runs)
		}
	})
}
