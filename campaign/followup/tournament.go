package followup

import (
	"cmp"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/focus"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
)

// Tournament looks for the plan with the most failures per second. It gives the next run to the
// most promising entrant. Each entrant that fails for the first time adds the [focus.Suspects] of
// that run as new entrants. It only chooses plans; the caller runs them.
type Tournament struct {
	Entrants []*Entrant

	request   run.Requester  // tells which plans can run
	focused   *campaign.Plan // the argument of [Tournament.Focus], or nil
	repeatFor time.Duration  // the time that the rounds of the suspects fill
	runsBegun int            // runs of all entrants
	// failedRuns counts the runs that showed the failure. recentFaults counts for each kind of fault
	// the runs in which it came shortly before the failure.
	failedRuns   int
	recentFaults map[string]int
}

// Entrant is a plan in a tournament, with its results so far.
type Entrant struct {
	run.Plan
	ledger.Series
	Begun, Ended, Failures int // numbers of runs

	rank        int           // its position among the candidates of its run
	took        time.Duration // the time of the runs that have ended
	lastFailure string        // directory of the latest run that failed
}

const (
	// maxOffspring bounds the entrants that the first failure of an entrant adds.
	maxOffspring = 4
	// winningRate is the [Entrant.cautiousRate] that ends a tournament. Four failures in five runs
	// reach it.
	winningRate = 0.57
	// enoughFailures is the number of failures of an entrant that end a tournament, whatever its rate
	// is.
	enoughFailures = 12
	// A plan with stepsPerPenalty steps more than fewSteps must fail twice as often to be as good. A
	// short plan is easier to read, and takes fewer runs to reduce.
	fewSteps, stepsPerPenalty = 4, 30
	// The first seededEntrants each get a run before any gets a second. Otherwise a whole plan that
	// fails would get all runs of a short budget.
	seededEntrants = 3
)

// NewTournament returns a tournament without entrants.
func NewTournament(request run.Requester) *Tournament {
	return &Tournament{request: request, recentFaults: map[string]int{}}
}

// Enter adds a plan that has shown the failure target.
func (t *Tournament) Enter(p run.Plan, target failure.Target) *Entrant {
	e := &Entrant{Plan: p, Series: ledger.Series{Target: target}}
	t.Entrants = append(t.Entrants, e)
	return e
}

// Focus adds the focused plans of a failed run, and a plan without faults. Their rounds fill at
// most the time maxRepeat, unless that is 0.
func (t *Tournament) Focus(failed *campaign.Plan, maxRepeat time.Duration) {
	suspects := focus.SuspectsOf(failed)
	t.focused, t.repeatFor = failed, suspects.RepeatTime()
	if maxRepeat > 0 {
		t.repeatFor = min(t.repeatFor, maxRepeat)
	}
	t.addFailedRun(suspects)
	all := append(focus.Runnable(suspects.Candidates(t.repeatFor), t.request),
		focus.Repeat(failed.Config, nil, 0, 0))
	t.add(len(all), min(len(t.Entrants), 1), all)
}

// Next returns the allowed entrant that should run next, or nil, and counts that run as begun.
func (t *Tournament) Next(allowed func(*Entrant) bool) *Entrant {
	all := slices.DeleteFunc(slices.Clone(t.Entrants), func(e *Entrant) bool { return !allowed(e) })
	if len(all) == 0 {
		return nil
	}
	e := slices.MaxFunc(all,
		func(a, b *Entrant) int { return cmp.Compare(t.priority(a), t.priority(b)) })
	seeded := all[:min(seededEntrants, len(all))]
	if i := slices.IndexFunc(seeded, func(e *Entrant) bool { return e.Begun == 0 }); i >= 0 {
		e = seeded[i]
	}
	e.Begun++
	t.runsBegun++
	return e
}

// Record counts a run of an entrant. ran is the plan of its request.
func (t *Tournament) Record(e *Entrant, ran run.Plan, res run.Result) {
	e.Add(res.Evidence())
	e.Ended++
	e.took += res.Took
	if !e.Target.ShowsIn(res.Evidence()) {
		return
	}
	e.Failures++
	e.lastFailure = res.Dir
	if t.focused == nil || ran.Schedule == nil {
		return
	}
	failed := &campaign.Plan{Config: e.Config, Schedule: *ran.Schedule, System: t.focused.System}
	failed.Config.TimeLimit = t.focused.Config.TimeLimit // which bounds the plans that it suggests
	if err := failed.ReadRun(res, t.focused.Target); err != nil {
		return // the run counts, but suggests no other plans
	}
	suspects := focus.SuspectsOf(failed)
	t.addFailedRun(suspects)
	if e.Failures == 1 {
		noLonger := slices.DeleteFunc(suspects.Candidates(t.repeatFor),
			func(c run.Plan) bool { return len(c.Steps()) > len(e.Steps()) })
		t.add(maxOffspring, 0, focus.Runnable(noLonger, t.request))
	}
}

// Best returns the entrant that fails most often, or nil if no run has failed.
func (t *Tournament) Best() (best *Entrant) {
	for _, e := range t.Entrants {
		if e.Failures > 0 && (best == nil || t.score(e) > t.score(best)) {
			best = e
		}
	}
	return best
}

// IsDecided reports whether an entrant has failed often enough to stop looking for a better one.
func (t *Tournament) IsDecided() bool {
	return slices.ContainsFunc(t.Entrants, func(e *Entrant) bool {
		return e.cautiousRate() >= winningRate || e.Failures >= enoughFailures
	})
}

// IsFruitless reports whether many runs have begun, and none has failed.
func (t *Tournament) IsFruitless() bool {
	return t.Best() == nil && t.runsBegun >= maxFruitlessRuns
}

// add adds up to limit of the candidates, other than those that resemble an entrant. Their ranks
// count from firstRank.
func (t *Tournament) add(limit, firstRank int, candidates []run.Plan) {
	limit += len(t.Entrants)
	for i, c := range candidates {
		isSimilar := func(e *Entrant) bool { return focus.Resembles(c, e.Plan) }
		if len(t.Entrants) < limit && !slices.ContainsFunc(t.Entrants, isSimilar) {
			t.Enter(c, focus.Target(c, t.focused.Target)).rank = firstRank + i
		}
	}
}

// addFailedRun records which faults preceded the failure in a run.
func (t *Tournament) addFailedRun(suspects *focus.Suspects) {
	t.failedRuns++
	for _, kind := range suspects.RecentFaults() {
		t.recentFaults[kind]++
	}
}

// score estimates the failures per second of an entrant, with the same caution as
// [Entrant.cautiousRate]. They count less for a long plan.
func (t *Tournament) score(e *Entrant) float64 {
	took := e.took + 2*(t.repeatFor+campaign.AfterFaults)
	penalty := 1 + float64(max(len(e.Steps())-fewSteps, 0))/stepsPerPenalty
	return float64(e.Failures) / took.Seconds() / penalty
}

// priority is an optimistic estimate of the share of runs that fail, and is highest for the entrant
// that should run next. An entrant without runs counts as failing in up to 3 of 10: less if it has
// a late rank, or if the failed runs do not share its faults. Runs in progress count as passed, so
// that the clusters try different entrants.
func (t *Tournament) priority(e *Entrant) float64 {
	hope := 0.2 + 0.1*t.suspicion(e) + 0.3/(1+float64(e.rank)/6)
	return (float64(e.Failures) + hope) / float64(e.Begun+2)
}

// suspicion returns how many failed runs share a fault of e, from 0 for a single run to 1 for all.
func (t *Tournament) suspicion(e *Entrant) float64 {
	most := 1
	for _, step := range e.Steps() {
		most = max(most, t.recentFaults[step.Fault])
	}
	return float64(most-1) / float64(max(t.failedRuns-1, 1))
}

// cautiousRate estimates the share of runs that fail, with caution: 4 of 5 is better than 1 of 1.
func (e *Entrant) cautiousRate() float64 { return float64(e.Failures) / float64(e.Ended+2) }

// Run returns the plan for a run of the entrant. The seed varies the timing of its rounds.
func (e *Entrant) Run(seed uint64) run.Plan {
	if e.Rounds.Repeat == 0 {
		return e.Plan
	}
	return runOf(e.Plan, seed)
}

// estimate returns an entrant that has failed, with its rate in the tournament.
func (e *Entrant) estimate() *Measurement {
	m := &Measurement{Plan: e.Plan, Target: e.Target, Dir: e.lastFailure, selectedBy: e.Rate()}
	if m.selectedBy.Failed == 0 { // its only failure was in a run that the budget cut
		m.selectedBy.Failed, m.selectedBy.Runs = 1, m.selectedBy.Runs+1
	}
	return m
}
