package followup

import (
	"fmt"
	"reflect"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/focus"
	"github.com/raftcheck/raftcheck/campaign/trial"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
)

// Measurement is a plan with its failure rate.
type Measurement struct {
	run.Plan
	// Target has what the runs of the plan have learned about the failure.
	Target failure.Target
	// Replayed counts the runs that were made to measure the plan; there may be none.
	Replayed confidence.Rate
	// Dir is the directory of the latest run of the plan that showed the failure, or "".
	Dir string
	// Build describes the build and the runtime of the runs, or is "".
	Build string
	// Needs has the names of the writes that a shrunk story needs, if they are certain.
	Needs []string

	selectedBy confidence.Rate // the runs because of which the plan was chosen
	replays    *trial.Trial    // nil before the first
}

// Rate returns m.Replayed. If none of these runs has failed, it includes the runs that selected the
// plan, and may be too high.
func (m *Measurement) Rate() confidence.Rate {
	if m.Replayed.Failed > 0 {
		return m.Replayed
	}
	return confidence.Rate{Failed: m.selectedBy.Failed, Runs: m.selectedBy.Runs + m.Replayed.Runs}
}

func (f *FollowUp) newMeasurement(p run.Plan) *Measurement {
	return &Measurement{Plan: p, Target: focus.Target(p, f.saved.Target)}
}

// savedMeasurement returns the plan of the saved run, without replays.
func (f *FollowUp) savedMeasurement() *Measurement {
	saved := f.saved
	m := &Measurement{Plan: focus.AsSaved(saved.Config, saved.Schedule.FaultSteps()),
		Target: saved.Target, selectedBy: confidence.Rate{Failed: 1, Runs: 1}}
	m.Target.RestrictFaults(campaign.KindsOf(m.Steps()))
	if saved.ReplaysStory() && saved.Schedule.HasClientSteps() { // the saved run followed a story
		m.Plan = saved.ToRun()
	}
	return m
}

// choose measures reduced, which is the result of shrinking the winner of t, and returns the plan
// to keep. A larger plan is better only if it fails more than twice as often.
func (f *FollowUp) choose(t *Tournament, reduced run.Plan) *Measurement {
	winner, saved := t.Best(), f.result.Saved
	chosen, unreduced := f.measure(f.newMeasurement(reduced)), f.newMeasurement(winner.Plan)
	if reflect.DeepEqual(reduced, winner.Plan) {
		unreduced = chosen
	} else if chosen.Replayed.Runs > 0 && chosen.Replayed.Share() < winner.cautiousRate()/2 {
		fmt.Fprintln(f.opts.Out, "the smallest plan fails rarely; measuring a larger plan")
		if f.measure(unreduced).Replayed.Share() > chosen.Replayed.Share() {
			chosen = unreduced
		}
	}
	switch {
	case chosen.Replayed.Share() < saved.Replayed.Share()/2:
		return f.measure(saved)
	case chosen.Replayed.Failed > 0:
		return chosen
	}
	// Only runs of the tournament have failed. The passes of its winner may put another entrant ahead.
	winner.Ended += unreduced.Replayed.Runs
	best := t.Best().estimate()
	if t.Best() == winner {
		best.Replayed = unreduced.Replayed
	}
	return best
}

const (
	// FewReplays is the number of runs that tell whether a plan fails at all.
	FewReplays = 3
	// roughRuns is the number of runs that measure a rate for the goal [Shrink].
	roughRuns = 5
	// For the goal [Keep], a plan gets at least minRuns runs. It then gets more, up to maxRuns, until
	// wantedFailures of them have failed.
	minRuns, maxRuns, wantedFailures = 10, 100, 6
	// A plan that does not fail is given up after maxFruitlessRuns runs. Each run that fails allows
	// that many more.
	maxFruitlessRuns = 20
)

// measure gives m as many further runs as the goal needs, and as the time allows. It returns m.
func (f *FollowUp) measure(m *Measurement) *Measurement {
	f.replay(m, func(runs *ledger.Series) int {
		switch failed := runs.Rate().Failed; {
		case f.opts.Goal == Shrink:
			return roughRuns
		case f.isWrappingUp && f.result.OutOfTime: // a later follow-up will replace the plan
			return untilOneFails(runs)
		case f.isWrappingUp:
			return FewReplays
		case failed < wantedFailures:
			return min(maxFruitlessRuns*(failed+1), maxRuns)
		}
		return minRuns
	})
	return m
}

// firstReplays returns how many runs the saved plan gets before any focused plan.
func (f *FollowUp) firstReplays(runs *ledger.Series) int {
	if f.isWrappingUp {
		return untilOneFails(runs)
	}
	return f.opts.Replays
}

// untilOneFails asks for one run after the other while they pass, up to [FewReplays].
func untilOneFails(runs *ledger.Series) int {
	if rate := runs.Rate(); rate.Failed > 0 || rate.Runs < runs.Len() {
		return runs.Len()
	}
	return min(runs.Len()+1, FewReplays)
}

// replay runs the plan of m while there is time, until it has had the wanted number of runs. That
// includes the runs that could not have shown the failure, although they are not in its rate.
func (f *FollowUp) replay(m *Measurement, wanted func(*ledger.Series) int) {
	if m.replays == nil {
		m.replays = f.newTrial(m)
	}
	t := m.replays
	f.await(func() *campaign.Job {
		if !f.fits(t.TimeLimit) {
			return nil
		}
		t.Needed = wanted(&t.Series) - (t.Len() - t.Rate().Runs)
		job := trial.Next(f.opts.Campaign, t)
		if t.Err != nil {
			f.fail(t.Err)
		}
		return job
	})
}

// newTrial returns a trial whose runs are added to m.
func (f *FollowUp) newTrial(m *Measurement) *trial.Trial {
	reuse := &f.result.Reuse
	t := &trial.Trial{Series: ledger.Series{Target: m.Target}, MeasureRate: true,
		TimeLimit: m.Config.TimeLimit, Interrupted: f.discard}
	t.Request = func(int) (run.Request, error) {
		q, err := f.request(m.Plan)
		q.NewContainers = q.NewContainers || !f.isWrappingUp && reuse.WantsNewContainers()
		return q, err
	}
	t.Ended = func(r trial.Run) {
		evidence := r.Result.Evidence()
		reuse.Add(evidence, r.Row.Observed)
		m.Target, m.Replayed = t.Target, t.Rate()
		if r.Row.Observed == failure.Shown {
			m.Dir, m.Schedule = r.Dir, new(m.Schedule.WithAccepted(evidence.Story().Writes))
		}
		if r.Report != nil {
			m.Build = "--runtime " + r.Report.Run.Runtime
			for _, b := range r.Report.Run.Builds {
				m.Build += "; build " + render.Printable(b.String())
			}
		}
		f.record(m.Plan, Run{r.Result, r.Request.Plan()})
	}
	return t
}
