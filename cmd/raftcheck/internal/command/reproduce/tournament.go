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
	key                      string            // equal if only the times and seeds differ
	begun, ended, reproduced int               // numbers of runs
	sample                   confidence.Sample // of the runs that have ended
}

// optimisticRate estimates the failure rate, and is highest for the entrant that should run next.
// An entrant without runs counts as failing in 3 of 10. Runs in progress count as passed, so that
// the clusters try different entrants.
func (e *entrant) optimisticRate() float64 {
	return (float64(e.reproduced) + 0.6) / float64(e.begun+2)
}

// cautiousRate estimates the failure rate with caution: 4 of 5 is better than 1 of 1.
func (e *entrant) cautiousRate() float64 { return float64(e.reproduced) / float64(e.ended+2) }

// tournament looks for the candidate that fails most often. It gives the next run to the most
// promising entrant, and each entrant that fails for the first time adds the parts of its plan that
// may be the cause (see [suspects]) as new entrants.
type tournament struct {
	entrants    []*entrant
	begun       int           // runs of all entrants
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
func (r *tournament) add(c candidate) {
	if r.stepLimit > 0 && len(c.steps) >= r.stepLimit {
		return
	}
	var key strings.Builder
	fmt.Fprint(&key, c.repeatFor, c.shortValues)
	for _, step := range c.steps {
		fmt.Fprintln(&key, step.Fault, step.Target, step.On, step.During)
	}
	similar := func(e *entrant) bool { return e.key == key.String() }
	if len(r.entrants) < maxEntrants && !slices.ContainsFunc(r.entrants, similar) {
		r.entrants = append(r.entrants, &entrant{candidate: c, key: key.String()})
	}
}

// addSuspects adds the [suspects] of a failed run, with the other properties of template.
func (r *tournament) addSuspects(
	template candidate, h *history.History, plan nemesis.Schedule, rows []check.Result,
) {
	for _, steps := range suspects(h, plan, rows) {
		r.add(template.withSteps(steps).repeatedFor(r.repeatFor))
	}
}

// next returns the entrant to run next, or nil if the tournament is over.
func (r *tournament) next() *entrant {
	best := r.best()
	if best == nil && r.begun >= maxFruitlessRuns ||
		best != nil && (best.cautiousRate() >= winningRate || best.reproduced >= enoughFailures) {
		return nil
	}
	e := slices.MaxFunc(r.entrants,
		func(a, b *entrant) int { return cmp.Compare(a.optimisticRate(), b.optimisticRate()) })
	part := slices.IndexFunc(r.entrants,
		func(o *entrant) bool { return o.begun == 0 && len(o.steps) < len(e.steps) })
	isWhole := r.stepLimit == 0 && len(e.steps) == len(r.entrants[0].steps)
	if isWhole && e.reproduced > 0 && part >= 0 && r.forcedParts < maxForcedParts {
		e = r.entrants[part]
		r.forcedParts++
	}
	e.begun++
	r.begun++
	return e
}

// best returns the entrant that fails most often, or nil if no run has failed.
func (r *tournament) best() *entrant {
	best := slices.MaxFunc(r.entrants, func(a, b *entrant) int {
		return cmp.Or(cmp.Compare(a.cautiousRate(), b.cautiousRate()), len(b.steps)-len(a.steps))
	})
	if best.reproduced == 0 {
		return nil
	}
	return best
}

// findBestCandidate runs the whole plan and parts of it until one of them fails often, or only
// reserve is left of the time. It returns nil if no run failed. Its first run may use the reserve.
func (s *planShrinker) findBestCandidate(ctx context.Context, reserve time.Duration) *entrant {
	p := s.replay
	repeatFor := max(minRepeatTime, p.Config.TimeLimit)
	r := &tournament{repeatFor: repeatFor}
	whole := candidate{steps: p.Schedule.Steps}
	r.add(whole)
	// If the run had large values, each candidate enters first without them, and then with them.
	for _, whole.shortValues = range slices.Compact([]bool{p.Config.Load.ValueBytes > 0, false}) {
		if s.roundsOf(whole.repeatedFor(repeatFor)) > 1 {
			r.add(whole.repeatedFor(repeatFor))
		}
		r.add(whole)
		r.addSuspects(whole, p.History, p.Schedule, p.Evidence.Results)
	}
	return s.runTournament(ctx, r, reserve)
}

// findBestPart runs a tournament for a small budget: only parts of the plan enter, and their runs
// are about as long as the saved run.
func (s *planShrinker) findBestPart(ctx context.Context) *entrant {
	p := s.replay
	r := &tournament{repeatFor: p.Config.TimeLimit - campaign.AfterFaults,
		stepLimit: len(p.Schedule.Steps)}
	if !s.campaign.Fits(p.Config.TimeLimit + s.reserve) {
		return nil
	}
	r.addSuspects(candidate{}, p.History, p.Schedule, s.rowsWithFailure(p.Evidence))
	r.add(candidate{})
	return s.runTournament(ctx, r, s.reserve+campaign.AfterFaults)
}

// rowsWithFailure returns the results that show the failure. Another failure may have come earlier.
func (s *planShrinker) rowsWithFailure(r failure.Run) []check.Result {
	return slices.DeleteFunc(slices.Clone(r.Results), func(row check.Result) bool {
		return !slices.Contains(s.target.Checkers, row.Checker)
	})
}

// runTournament makes the runs of a tournament, and returns its winner or nil.
func (s *planShrinker) runTournament(
	ctx context.Context, r *tournament, reserve time.Duration,
) *entrant {
	s.lastTournament = r
	s.runAll(ctx, nil, func() (*candidate, func(run.Result)) {
		if r.begun > 0 && !s.campaign.Fits(r.repeatFor+reserve) {
			return nil, nil
		}
		e := r.next()
		if e == nil {
			return nil, nil
		}
		return &e.candidate, func(res run.Result) {
			if e.ended == 0 {
				e.sample = s.newSample(e.candidate)
			}
			e.sample.Add(res.Evidence())
			if e.ended++; !s.reproduced(res) {
				return
			}
			if e.reproduced++; e.reproduced > 1 {
				return
			}
			if h, err := history.ReadFile(filepath.Join(res.Dir, store.HistoryFile)); err == nil {
				_, plan := e.plan(s.replay.Config)
				r.addSuspects(e.candidate, h, plan, res.Report.Properties)
			}
		}
	})
	return r.best()
}
