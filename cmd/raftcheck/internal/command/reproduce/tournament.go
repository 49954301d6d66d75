package reproduce

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/internal/triage/confidence"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
	"github.com/raftcheck/raftcheck/nemesis"
)

// entrant is a candidate in a tournament, with its results so far.
type entrant struct {
	candidate
	key                            string            // equal if only the times and seeds differ
	runsBegun, runsEnded, failures int               // numbers of runs
	sample                         confidence.Sample // of the runs that have ended
}

// optimisticRate estimates the failure rate, and is highest for the entrant that should run next.
// An entrant without runs counts as failing in 3 of 10. Runs in progress count as passed, so that
// the clusters try different entrants.
func (e *entrant) optimisticRate() float64 {
	return (float64(e.failures) + 0.6) / float64(e.runsBegun+2)
}

// cautiousRate estimates the failure rate with caution: 4 of 5 is better than 1 of 1.
func (e *entrant) cautiousRate() float64 { return float64(e.failures) / float64(e.runsEnded+2) }

// tournament looks for the candidate that fails most often. It gives the next run to the most
// promising entrant, and each entrant that fails for the first time adds the parts of its plan that
// may be the cause (see [suspects]) as new entrants.
type tournament struct {
	entrants    []*entrant
	runsBegun   int           // runs of all entrants
	forcedParts int           // see maxForcedParts
	repeatFor   time.Duration // [candidate.repeatFor] of the suspects
	// stepLimit is a number of steps that every entrant must stay below; 0 means any number.
	stepLimit int
}

const (
	// minRepeatTime is how long an entrant repeats its steps, unless the original run was longer.
	minRepeatTime = 10 * time.Second
	// maxEntrants bounds the entrants of a tournament, so that each gets several runs.
	maxEntrants = 30
	// Once the whole plan has failed, it has the highest estimate, and would get all runs of a short
	// budget. So up to maxForcedParts untried parts of the plan run before it runs again.
	maxForcedParts = 2
	// maxFruitlessRuns is the number of runs after which a tournament without a failure is given up.
	maxFruitlessRuns = 60
	// winningRate is the [entrant.cautiousRate] that ends a tournament. Four failures in five runs
	// reach it.
	winningRate = 0.57
	// enoughFailures is the number of failures of an entrant that end a tournament, whatever its rate
	// is.
	enoughFailures = 12
)

// add adds a candidate, unless the tournament is full or has a similar candidate.
func (t *tournament) add(c candidate) {
	if t.stepLimit > 0 && len(c.steps) >= t.stepLimit {
		return
	}
	var key strings.Builder
	fmt.Fprint(&key, c.repeatFor, c.shortValues)
	for _, step := range c.steps {
		fmt.Fprintln(&key, step.Fault, step.Target, step.On, step.During)
	}
	similar := func(e *entrant) bool { return e.key == key.String() }
	if len(t.entrants) < maxEntrants && !slices.ContainsFunc(t.entrants, similar) {
		t.entrants = append(t.entrants, &entrant{candidate: c, key: key.String()})
	}
}

// addSuspects adds the [suspects] of a failed run, with the other properties of template.
func (t *tournament) addSuspects(
	template candidate, h *history.History, plan nemesis.Schedule, rows []check.Result,
) {
	for _, steps := range suspects(h, plan, rows) {
		t.add(template.withSteps(steps).repeatedFor(t.repeatFor))
	}
}

// next returns the entrant to run next, or nil if the tournament is over.
func (t *tournament) next() *entrant {
	best := t.best()
	if best == nil && t.runsBegun >= maxFruitlessRuns ||
		best != nil && (best.cautiousRate() >= winningRate || best.failures >= enoughFailures) {
		return nil
	}
	e := slices.MaxFunc(t.entrants,
		func(a, b *entrant) int { return cmp.Compare(a.optimisticRate(), b.optimisticRate()) })
	untriedPart := slices.IndexFunc(t.entrants,
		func(o *entrant) bool { return o.runsBegun == 0 && len(o.steps) < len(e.steps) })
	isWhole := t.stepLimit == 0 && len(e.steps) == len(t.entrants[0].steps)
	if isWhole && e.failures > 0 && untriedPart >= 0 && t.forcedParts < maxForcedParts {
		e = t.entrants[untriedPart]
		t.forcedParts++
	}
	e.runsBegun++
	t.runsBegun++
	return e
}

// best returns the entrant that fails most often, or nil if no run has failed.
func (t *tournament) best() *entrant {
	best := slices.MaxFunc(t.entrants, func(a, b *entrant) int {
		return cmp.Or(cmp.Compare(a.cautiousRate(), b.cautiousRate()), len(b.steps)-len(a.steps))
	})
	if best.failures == 0 {
		return nil
	}
	return best
}

// findBestCandidate runs the whole plan and parts of it until one of them fails often, or only
// reserve is left of the time. It returns nil if no run failed. Its first run may use the reserve.
func (s *planShrinker) findBestCandidate(ctx context.Context, reserve time.Duration) *entrant {
	saved := s.replay
	repeatFor := max(minRepeatTime, saved.Config.TimeLimit)
	t := &tournament{repeatFor: repeatFor}
	whole := candidate{steps: saved.Schedule.Steps}
	t.add(whole)
	// If the run had large values, each candidate enters first without them, and then with them.
	for _, whole.shortValues = range slices.Compact([]bool{saved.Config.Load.ValueBytes > 0, false}) {
		if s.roundsOf(whole.repeatedFor(repeatFor)) > 1 {
			t.add(whole.repeatedFor(repeatFor))
		}
		t.add(whole)
		t.addSuspects(whole, saved.History, saved.Schedule, saved.Evidence.Results)
	}
	return s.runTournament(ctx, t, reserve)
}

// findBestPart runs a tournament for a small budget: only parts of the plan enter, and their runs
// are about as long as the saved run.
func (s *planShrinker) findBestPart(ctx context.Context) *entrant {
	saved := s.replay
	t := &tournament{repeatFor: saved.Config.TimeLimit - campaign.AfterFaults,
		stepLimit: len(saved.Schedule.Steps)}
	if !s.campaign.Fits(saved.Config.TimeLimit + s.reserve) {
		return nil
	}
	t.addSuspects(candidate{}, saved.History, saved.Schedule, s.rowsWithFailure(saved.Evidence))
	t.add(candidate{})
	return s.runTournament(ctx, t, s.reserve+campaign.AfterFaults)
}

// rowsWithFailure returns the results that show the failure. Another failure may have come earlier.
func (s *planShrinker) rowsWithFailure(r failure.Run) []check.Result {
	return slices.DeleteFunc(slices.Clone(r.Results), func(row check.Result) bool {
		return !slices.Contains(s.target.Checkers, row.Checker)
	})
}

// runTournament makes the runs of a tournament, and returns its winner or nil.
func (s *planShrinker) runTournament(
	ctx context.Context, t *tournament, reserve time.Duration,
) *entrant {
	s.lastTournament = t
	s.runAll(ctx, nil, func() (*candidate, func(run.Result)) {
		if t.runsBegun > 0 && !s.campaign.Fits(t.repeatFor+reserve) {
			return nil, nil
		}
		e := t.next()
		if e == nil {
			return nil, nil
		}
		return &e.candidate, func(res run.Result) {
			if e.runsEnded == 0 {
				e.sample = s.newSample(e.candidate)
			}
			e.sample.Add(res.Evidence())
			e.runsEnded++
			if !s.reproduced(res) {
				return
			}
			if e.failures++; e.failures > 1 {
				return
			}
			if h, err := history.ReadFile(filepath.Join(res.Dir, store.HistoryFile)); err == nil {
				_, plan := e.plan(s.replay.Config)
				t.addSuspects(e.candidate, h, plan, res.Report.Properties)
			}
		}
	})
	return t.best()
}
