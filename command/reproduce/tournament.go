package reproduce

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/focus"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/ledger"
)

// entrant is a candidate in a tournament, with its results so far.
type entrant struct {
	run.Plan
	rank                           int           // its position among the candidates of its run
	runsBegun, runsEnded, failures int           // numbers of runs
	took                           time.Duration // the time of the runs that have ended
	sample                         ledger.Series // of the runs that have ended
	lastFailure                    string        // directory of the latest run that failed
}

// cautiousRate estimates the share of runs that fail, with caution: 4 of 5 is better than 1 of 1.
func (e *entrant) cautiousRate() float64 { return float64(e.failures) / float64(e.runsEnded+2) }

func (e *entrant) endsTournament() bool {
	return e.cautiousRate() >= winningRate || e.failures >= enoughFailures
}

// tournament looks for the candidate with the most failures per second. It gives the next run to
// the most promising entrant. Each entrant that fails for the first time adds the [focus.Suspects]
// of that run as new entrants.
type tournament struct {
	entrants  []*entrant
	runsBegun int           // runs of all entrants
	repeatFor time.Duration // the time that the rounds of the suspects fill
	// failedRuns counts the runs that showed the failure. recentFaults counts for each kind of fault
	// the runs in which it came shortly before the failure.
	failedRuns   int
	recentFaults map[string]int
	// maxFruitlessRuns is the number of runs after which a tournament without a failure ends; 0 for
	// no limit.
	maxFruitlessRuns int
}

const (
	// maxOffspring bounds the entrants that the first failure of an entrant adds.
	maxOffspring = 4
	// winningRate is the [entrant.cautiousRate] that ends a tournament. Four failures in five runs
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

// add adds up to limit of the candidates, other than those that resemble an entrant.
func (t *tournament) add(limit int, candidates ...run.Plan) {
	limit += len(t.entrants)
	for rank, c := range candidates {
		isSimilar := func(e *entrant) bool { return focus.Resembles(c, e.Plan) }
		if len(t.entrants) < limit && !slices.ContainsFunc(t.entrants, isSimilar) {
			t.entrants = append(t.entrants, &entrant{Plan: c, rank: rank})
		}
	}
}

// addFailedRun records which faults preceded the failure in a run.
func (t *tournament) addFailedRun(suspects *focus.Suspects) {
	t.failedRuns++
	for _, kind := range suspects.RecentFaults() {
		t.recentFaults[kind]++
	}
}

// score estimates the failures per second of an entrant, with the same caution as
// [entrant.cautiousRate]. They count less for a long plan.
func (t *tournament) score(e *entrant) float64 {
	took := e.took + 2*(t.repeatFor+campaign.AfterFaults)
	penalty := 1 + float64(max(len(e.Steps())-fewSteps, 0))/stepsPerPenalty
	return float64(e.failures) / took.Seconds() / penalty
}

// priority is an optimistic estimate of the share of runs that fail, and is highest for the entrant
// that should run next. An entrant without runs counts as failing in up to 3 of 10: less if it has
// a late rank, or if the failed runs do not share its faults. Runs in progress count as passed, so
// that the clusters try different entrants.
func (t *tournament) priority(e *entrant) float64 {
	hope := 0.2 + 0.1*t.suspicion(e) + 0.3/(1+float64(e.rank)/6)
	return (float64(e.failures) + hope) / float64(e.runsBegun+2)
}

// suspicion returns how many failed runs share a fault of e, from 0 for a single run to 1 for all.
func (t *tournament) suspicion(e *entrant) float64 {
	most := 1
	for _, step := range e.Steps() {
		most = max(most, t.recentFaults[step.Fault])
	}
	return float64(most-1) / float64(max(t.failedRuns-1, 1))
}

// next returns the entrant to run next, or nil if the tournament is over.
func (t *tournament) next() *entrant {
	isFruitless := t.best() == nil && t.maxFruitlessRuns > 0 && t.runsBegun >= t.maxFruitlessRuns
	if isFruitless || slices.ContainsFunc(t.entrants, (*entrant).endsTournament) {
		return nil
	}
	e := slices.MaxFunc(t.entrants,
		func(a, b *entrant) int { return cmp.Compare(t.priority(a), t.priority(b)) })
	if t.runsBegun < min(seededEntrants, len(t.entrants)) {
		e = t.entrants[t.runsBegun]
	}
	e.runsBegun++
	t.runsBegun++
	return e
}

// best returns the entrant that fails most often, or nil if no run has failed.
func (t *tournament) best() *entrant {
	best := slices.MaxFunc(t.entrants,
		func(a, b *entrant) int { return cmp.Compare(t.score(a), t.score(b)) })
	if best.failures == 0 {
		return nil
	}
	return best
}

// newTournament returns a tournament of the given candidates and the suspects of the saved run.
func (s *planShrinker) newTournament(first ...run.Plan) *tournament {
	const minRunsInARow = 8
	suspects, cfg := focus.SuspectsOf(s.replay.Plan), s.replay.Config
	affordable := max(s.budget/minRunsInARow, cfg.TimeLimit-campaign.AfterFaults)
	t := &tournament{repeatFor: min(suspects.RepeatTime(), affordable), recentFaults: map[string]int{}}
	t.addFailedRun(suspects)
	withoutFaults := []run.Plan{focus.Repeat(cfg, nil, 0, 0)}
	all := slices.Concat(first, focus.Runnable(suspects.Candidates(t.repeatFor), s.request),
		withoutFaults)
	t.add(len(all), all...)
	return t
}

// runTournament makes the runs of a tournament, and returns its winner, or nil if no run failed.
// Once a run has failed, it leaves the time for measuring the result.
func (s *planShrinker) runTournament(ctx context.Context, t *tournament) *entrant {
	s.lastTournament = t
	s.runAll(ctx, nil, func() (*run.Plan, func(explore.Run)) {
		needed := t.repeatFor + 2*campaign.AfterFaults // a run is quiet at both ends
		if t.best() != nil {
			needed += s.reserve
		}
		if t.runsBegun > 0 && !s.mayTry(needed) {
			return nil, nil
		}
		e := t.next()
		if e == nil {
			return nil, nil
		}
		return &e.Plan, func(r explore.Run) { s.recordEntrantRun(t, e, r) }
	})
	return t.best()
}

func (s *planShrinker) recordEntrantRun(t *tournament, e *entrant, r explore.Run) {
	if e.runsEnded == 0 {
		e.sample = s.newSample(e.Plan)
	}
	e.sample.Add(r.Result.Evidence())
	e.runsEnded++
	e.took += r.Took
	if !s.reproduced(r.Result) {
		return
	}
	e.failures++
	e.lastFailure = r.Dir
	failed := &campaign.Plan{Config: e.Config, Schedule: *r.Schedule, System: s.replay.System}
	failed.Config.TimeLimit = s.replay.Config.TimeLimit // which bounds the plans that it suggests
	if err := failed.ReadRun(r.Result, s.target); err != nil {
		return // the run counts, but suggests no other plans
	}
	suspects := focus.SuspectsOf(failed)
	t.addFailedRun(suspects)
	if e.failures == 1 {
		noLonger := slices.DeleteFunc(suspects.Candidates(t.repeatFor),
			func(c run.Plan) bool { return len(c.Steps()) > len(e.Steps()) })
		t.add(maxOffspring, focus.Runnable(noLonger, s.request)...)
	}
}
