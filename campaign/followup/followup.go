// Package followup does the work that follows a failed run: it replays the plan, looks for a plan
// that fails more often, shrinks that, and measures the result. A [FollowUp] only chooses the runs.
// The command makes them, alone or between its other runs, and saves the [Result].
package followup

import (
	"encoding/json"
	"io"
	"iter"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/focus"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/ledger"
)

// Goal says how far a follow-up goes.
type Goal int

const (
	// Reproduce looks for any plan that fails again, after the saved plan has not.
	Reproduce Goal = iota
	// Shrink looks for a small plan, and measures its rate roughly.
	Shrink
	// Keep looks for a small plan, and measures a rate against which a fix can be proved.
	Keep
)

// Options are the options of [New].
type Options struct {
	Goal Goal
	// Until is the deadline. If it has passed or is zero, the follow-up is over at once.
	Until time.Time
	// Campaign makes the runs, and so knows how long they take. Request returns them.
	Campaign *campaign.Campaign
	Request  run.Requester
	// Replays is the number of runs that the saved plan gets before any focused plan. Without any, it
	// competes with those plans.
	Replays int
	// GivesUp ends the search for a focused plan if it is fruitless, to leave the time to other work.
	GivesUp bool
	// OtherRuns are further runs that showed the failure. It may be nil.
	OtherRuns iter.Seq2[string, *campaign.Plan]
	// Draft is [Result.Draft] of an earlier follow-up of this failure.
	Draft json.RawMessage
	// Out receives a line for each run.
	Out io.Writer
}

// Result is what a follow-up has found.
type Result struct {
	// Best is the plan to keep. Saved is the plan of the saved run, and may be the same.
	Best, Saved *Measurement
	// Reuse counts the runs that measured a rate, separately for reused and for new containers.
	Reuse ledger.ReuseCheck
	// Draft is a smaller story that no replay has judged yet, or nil. Trials can fail by chance, so
	// its passes would prove no fix.
	Draft json.RawMessage
	// OutOfTime reports that some plan was not tried for lack of time. Unfinished reports that another
	// follow-up might give a better plan.
	OutOfTime, Unfinished bool
	// Runs counts the runs. Failed has those that showed some failure, or had an error. Only their
	// directories are left.
	Runs   int
	Failed []Run
	// LastOther is the directory of the latest run with another failure that is not a known issue.
	LastOther string
	// Err says why the follow-up has ended early. The other fields are valid even then.
	Err error
}

// IsReproduced reports whether any run has shown the failure again.
func (r *Result) IsReproduced() bool { return r.Best != r.Saved || r.Saved.Replayed.Failed > 0 }

// FollowUp follows up the failure of a saved run. One goroutine must call its methods and the
// functions of its jobs, as [campaign.Campaign.Run] does.
type FollowUp struct {
	opts   Options
	saved  *campaign.Plan
	result Result

	budget  time.Duration // the time that was left at the beginning
	reserve time.Duration // the part of the budget that is kept for measuring the result

	// [FollowUp.findPlan] is a coroutine. It passes each stage to await, which returns when the stage
	// is over. nextStage resumes it.
	stage     stage // nil once the follow-up is over
	await     func(stage)
	nextStage func() (stage, bool)

	running      int    // the number of runs in progress
	errorsInARow int    // see [maxErrors]
	seed         uint64 // of the latest run; it varies the timing
	isWrappingUp bool   // no further plan is tried
	isStopped    bool   // no further run begins
}

// stage returns its next run, or nil. It is over once it returns nil while no run is in progress.
type stage func() *campaign.Job

// New begins to follow up saved.Target. The caller must call [FollowUp.End].
func New(saved *campaign.Plan, opts Options) *FollowUp {
	f := &FollowUp{opts: opts, saved: saved, budget: max(time.Until(opts.Until), 0)}
	switch opts.Goal {
	case Reproduce: // no rate is measured
	case Shrink:
		f.reserve = f.budget / 5
	case Keep:
		f.reserve = f.budget / 3
	}
	f.result.Saved, f.result.Draft = f.savedMeasurement(), opts.Draft
	f.isStopped, f.stage = f.budget == 0, func() *campaign.Job { return nil }
	// End lets the coroutine return, so it need not be stopped.
	f.nextStage, _ = iter.Pull(func(yield func(stage) bool) {
		f.await = func(s stage) { yield(s) }
		f.result.Best = f.findPlan()
		f.result.Unfinished = f.isUnfinished()
	})
	if f.isStopped {
		f.Next()
	}
	return f
}

// Next returns the next run. It returns nil if the follow-up is over, or waits for its runs.
func (f *FollowUp) Next() *campaign.Job {
	for f.stage != nil {
		if job := f.stage(); job != nil {
			return f.track(job)
		}
		if f.running > 0 {
			break
		}
		f.stage, _ = f.nextStage()
	}
	return nil
}

// IsOver reports whether the follow-up has no more runs, and none in progress.
func (f *FollowUp) IsOver() bool { return f.stage == nil }

// WrapUp makes the follow-up give way to other work. It tries no further plans, and only replays
// the best so far a few times.
func (f *FollowUp) WrapUp() { f.isWrappingUp = true }

// End ends the follow-up at any point at which none of its runs is in progress.
func (f *FollowUp) End() Result {
	f.isStopped = true
	f.Next()
	return f.result
}

// findPlan has the stages of a follow-up in their order, and returns the plan to keep.
func (f *FollowUp) findPlan() *Measurement {
	saved := f.result.Saved
	if f.opts.Goal != Reproduce {
		if story := f.shrinkStory(); story != nil {
			return story
		}
	}
	if f.opts.Replays > 0 {
		f.replay(saved, f.firstReplays)
		// The reserve must suffice for a replay even if the last run of the tournament ends late.
		limit := f.saved.Config.TimeLimit
		f.reserve = max(f.reserve, 2*limit+campaign.AfterFaults)
		if saved.IsStory() || len(saved.Steps()) == 0 || !f.mayTry(limit+f.reserve) {
			return f.measure(saved)
		}
	}
	t := f.focus()
	switch winner := t.Best(); {
	case winner == nil && saved.Replayed.Failed == 0:
		return saved // more replays would be a waste of time
	case winner == nil:
		return f.measure(saved)
	case f.opts.Goal == Reproduce:
		return winner.estimate()
	default:
		return f.choose(t, f.shrinkFocused(t, winner))
	}
}

// focus makes the runs of a tournament. Once a run has failed, it leaves the time for measuring the
// result.
func (f *FollowUp) focus() *Tournament {
	t, cfg := NewTournament(f.opts.Request), f.saved.Config
	if f.opts.Goal != Reproduce && f.opts.Replays == 0 {
		whole := focus.Repeat(cfg, f.saved.Schedule.FaultSteps(), 0, 0)
		t.Enter(whole, focus.Target(whole, f.saved.Target))
	}
	const minRunsInARow = 8
	t.Focus(f.saved, max(f.budget/minRunsInARow, cfg.TimeLimit-campaign.AfterFaults))
	if f.opts.OtherRuns != nil {
		for _, other := range f.opts.OtherRuns {
			t.addFailedRun(focus.SuspectsOf(other))
		}
	}
	f.await(func() *campaign.Job {
		needed := t.repeatFor + 2*campaign.AfterFaults // a run is quiet at both ends
		if t.Best() != nil {
			needed += f.reserve
		}
		isFirst := t.runsBegun == 0 && !f.isStopped // it may fail before the budget cuts it
		if !isFirst && !f.mayTry(needed) || t.IsDecided() || f.opts.GivesUp && t.IsFruitless() {
			return nil
		}
		e := t.Next(func(*Entrant) bool { return true })
		return f.job(e.Plan, func(r Run) { t.Record(e, r.Plan, r.Result) })
	})
	return t
}

// isUnfinished reports whether another follow-up might give a better plan.
func (f *FollowUp) isUnfinished() bool {
	r := &f.result
	if r.Best == r.Saved {
		return r.OutOfTime || !f.mayTry(r.Best.Config.TimeLimit)
	}
	return r.OutOfTime && r.Best.IsStory() // another tournament would begin anew
}

// mayTry reports whether there is time for a run of a further plan, which takes the time needed.
func (f *FollowUp) mayTry(needed time.Duration) bool {
	hasTime := !f.isWrappingUp && f.fits(needed)
	f.result.OutOfTime = f.result.OutOfTime || !hasTime
	return hasTime
}

// fits is [campaign.Campaign.Fits] for the deadline of the follow-up.
func (f *FollowUp) fits(limit time.Duration) bool {
	if f.isStopped {
		return false
	}
	c := *f.opts.Campaign
	c.Until = f.opts.Until
	return c.Fits(limit)
}
