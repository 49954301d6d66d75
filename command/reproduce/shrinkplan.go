package reproduce

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/focus"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/command/reproduce/internal/shrink"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
)

// planShrinker looks for a short plan that reproduces a failure often.
type planShrinker struct {
	env      run.Env
	opts     ShrinkOptions
	replay   *replay
	campaign campaign.Campaign
	request  run.Requester
	target   failure.Target // the failure to reproduce
	budget   time.Duration  // the time that was left at the beginning
	reserve  time.Duration  // the part of the budget that is kept for measuring the result
	movable  bool           // see [regression.Test]

	reuse ledger.ReuseCheck // counts the runs that measure a rate

	outOfTime      bool              // the budget ended before a smaller plan was decided
	lastFailure    string            // directory of the latest run that showed the failure
	lastOther      string            // the same for any other failure that is not a known issue
	runs           int               // number of runs so far
	seed           uint64            // the seed of the latest run, which varies its timing
	lastTournament *tournament       // the tournament that chose the plan
	err            error             // the error that ends the search
	draft          json.RawMessage   // see [Kept.Draft]
	yield          func() bool       // see [KeepOptions.Yield]
	made           func(explore.Run) // see [KeepOptions.Made]
}

func newPlanShrinker(r *replay, until time.Time, opts ShrinkOptions) *planShrinker {
	s := &planShrinker{env: r.env, opts: opts, replay: r, target: r.Target,
		request: explore.Requests(r.env), campaign: r.Campaign(until), budget: max(time.Until(until), 0)}
	s.reserve = s.budget / 5
	if opts.KeepAs != "" {
		s.reserve = s.budget / 3
	}
	return s
}

// shrinkPlan reduces the plan of a run to the fewest and shortest faults that still cause the
// failure. It has three phases: a tournament finds a plan that fails often, that plan is
// reduced, and new runs measure the failure rate of the result.
func shrinkPlan(ctx context.Context, r *replay, savedDir string, opts ShrinkOptions) error {
	out, planned := r.env.Stdout, len(r.Schedule.FaultSteps())
	r.Cut(r.Target.FirstSeen(r.Evidence))
	s := newPlanShrinker(r, opts.Began.Add(opts.Budget), opts)
	defer func() {
		// An error affects only the link "latest".
		_ = campaign.MarkLatest(opts.Store, s.lastFailure, savedDir)
	}()
	if later := planned - len(r.Schedule.FaultSteps()); later > 0 {
		fmt.Fprintf(out, "\n%d of the run's %d faults began after the failure, and are left out",
			later, planned)
	}
	fmt.Fprintf(out, "\nshrinking the plan for up to %v, with up to %d clusters at once; a plan "+
		"fails\nif a run shows %q again\n\n", s.budget.Round(time.Second),
		s.campaign.AtOnce, r.DisplayName)
	if shrunk := s.shrinkStory(ctx); shrunk.Failed > 0 {
		return s.writeFiles(shrunk)
	}
	winner := s.runTournament(ctx,
		s.newTournament(focus.Repeat(r.Config, r.Schedule.FaultSteps(), 0, 0)))
	switch {
	case winner == nil && s.err != nil:
		return s.err
	case winner == nil && s.runs == 0:
		return noTimeForRun(opts.Budget)
	case winner == nil:
		return exit.With(exit.Unknown, exit.WithHint(
			fmt.Errorf("neither the whole plan nor any part of it failed again in %s",
				phrase.Count(s.runs, "run")),
			"the failure may be rare; use a larger --budget to make more runs"))
	}
	return s.finish(ctx, winner, s.shrinkWinner(ctx, winner))
}

// mayTry reports whether there is time for a run of a further plan, which takes the time needed.
func (s *planShrinker) mayTry(needed time.Duration) bool {
	hasTime := s.campaign.Fits(needed) && !s.mustYield()
	s.outOfTime = s.outOfTime || !hasTime
	return hasTime
}

func (s *planShrinker) mustYield() bool { return s.yield != nil && s.yield() }

// reproduced reports whether a run showed the failure again.
func (s *planShrinker) reproduced(res run.Result) bool { return s.target.ShowsIn(res.Evidence()) }

func (s *planShrinker) newSample(c run.Plan) ledger.Series {
	return ledger.Series{Target: focus.Target(c, s.target)}
}

// shrinkWinner returns the smallest part of the winner of a tournament that still fails. It starts
// no run once only the time for measuring the result is left.
func (s *planShrinker) shrinkWinner(ctx context.Context, winner *entrant) run.Plan {
	shrinker := shrink.OfFocused(winner.Plan, s.lastTournament.repeatFor, s.replay.Config.TimeLimit,
		float64(winner.failures)/float64(winner.runsEnded))
	s.runAll(ctx, nil, func() (*run.Plan, func(explore.Run)) {
		trial := shrinker.Next()
		if trial == nil || !s.mayTry(trial.Config.TimeLimit+s.reserve) {
			return nil, nil
		}
		return &trial.Plan, func(r explore.Run) {
			shrinker.Record(trial, s.reproduced(r.Result), api.ScriptOutcome{})
		}
	})
	return shrinker.Best()
}

// runAll runs the candidates that next returns, and passes the result of each to the function that
// came with it. It prints a line for each run, and removes the runs that showed no failure.
// reuse chooses the runs that get new containers; nil for none.
func (s *planShrinker) runAll(
	ctx context.Context, reuse *ledger.ReuseCheck,
	next func() (*run.Plan, func(explore.Run)),
) {
	if s.err != nil {
		return
	}
	err := s.campaign.Run(ctx, func() (*campaign.Job, error) {
		c, onEnd := next()
		if c == nil {
			return nil, nil
		}
		s.seed++
		q, err := s.request(c.Unrolled(s.seed))
		q.OptionalFaults = campaign.KindsOf(c.Steps()) // a [ledger.Series] learns which are needed
		q.NewContainers = q.NewContainers || reuse != nil && !s.mustYield() && reuse.WantsNewContainers()
		ended := func(res run.Result) { s.endRun(c, explore.Run{Result: res, Plan: q.Plan()}, onEnd) }
		return &campaign.Job{Request: q, Ended: ended, Interrupted: ended}, err
	})
	s.recordError(ctx, err)
}

// endRun records a run of a candidate, and removes the run unless it showed a failure.
func (s *planShrinker) endRun(c *run.Plan, r explore.Run, onEnd func(explore.Run)) {
	if keep := s.recordRun(c, r.Result, func() { onEnd(r) }); !keep {
		campaign.RemoveRun(r.Result)
	} else if s.made != nil {
		s.made(r)
	}
}

// recordError sets s.err if a campaign was interrupted, or has returned the error err.
func (s *planShrinker) recordError(ctx context.Context, err error) {
	switch {
	case ctx.Err() != nil:
		s.err = exit.With(exit.Interrupted, nil)
	case err != nil:
		s.err = exit.With(exit.Usage, err)
	}
}

// recordRun prints a run of a candidate, and reports whether to keep it. It calls count unless the
// run was interrupted, or the budget cut it before it showed the failure.
func (s *planShrinker) recordRun(c *run.Plan, res run.Result, count func()) (keep bool) {
	evidence := res.Evidence()
	others := slices.DeleteFunc(s.target.OthersIn(evidence),
		func(p failure.Problem) bool { return p.Known != "" })
	switch {
	case !res.Interrupted && (!res.Cut || s.reproduced(res)):
		count()
	case len(others) > 0: // not counted, but kept for its other failure
	case res.Cut:
		fmt.Fprintf(s.env.Stdout, "the budget ran out while a run was %s\n", res.CutWhile)
		return false
	default:
		return false
	}
	word, where := "passes", ""
	switch {
	case s.reproduced(res):
		word, where = "fails", res.Dir
		s.lastFailure = res.Dir
	case len(others) > 0:
		word, where = "other", res.Dir+"  "+render.Printable(failure.DisplayName(&others[0]))
		s.lastOther = res.Dir
	case res.Failure != nil:
		word = "error"
	case evidence.Outcome == failure.Unknown:
		word = ""
	}
	s.runs++
	fmt.Fprintf(s.env.Stdout, "%3d  %-6s  %-8s %s\n", s.runs, word, evidence.Outcome,
		render.Printable(c.Outline()))
	if where != "" {
		fmt.Fprintf(s.env.Stdout, "     %s\n", where)
	}
	return where != "" || res.Failure != nil
}
