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
	"github.com/raftcheck/raftcheck/internal/triage/failure"
	"github.com/raftcheck/raftcheck/nemesis"
)

// entrant is a candidate in a race, with its results so far.
type entrant struct {
	candidate
	key                      string // equal for candidates that differ only in times and seeds
	begun, ended, reproduced int
	sample                   failure.Sample // of the runs that have ended
}

// hope estimates the failure rate, and is highest for the entrant that should run next. An entrant
// without runs counts as failing in 3 of 10. Runs in progress count as passed, so that the clusters
// try different entrants.
func (e *entrant) hope() float64 { return (float64(e.reproduced) + 0.6) / float64(e.begun+2) }

// evidence estimates the failure rate with caution: 4 of 5 is better than 1 of 1.
func (e *entrant) evidence() float64 { return float64(e.reproduced) / float64(e.ended+2) }

// race looks for the candidate that fails most often. It gives the next run to the most promising
// entrant, and each entrant that fails for the first time adds its suspects as new entrants.
type race struct {
	entrants []*entrant
	begun    int
	detours  int           // see maxDetours
	fill     time.Duration // the time that the rounds of a suspect fill
	// below is a number of steps that every entrant must stay below; 0 means any number.
	below int
}

const (
	// minFill is the time that the rounds of an entrant fill, unless the original run was longer.
	minFill = 10 * time.Second
	// maxEntrants bounds the entrants of a race, so that each gets several runs.
	maxEntrants = 30
	// maxDetours is the number of untried parts that run before a whole plan that has failed runs
	// again. Otherwise that plan would get all runs of a short budget.
	maxDetours = 2
	// maxFruitlessRuns is the number of runs after which a race without a failure is given up.
	maxFruitlessRuns = 60
	// frequent is a value of [entrant.evidence] that ends a race, such as that of 4 of 5.
	frequent = 0.57
	// enoughFailures is the number of failures of an entrant that end a race, whatever its rate is.
	enoughFailures = 12
)

// add adds a candidate, unless the race is full or has a similar candidate.
func (r *race) add(c candidate) {
	if r.below > 0 && len(c.steps) >= r.below {
		return
	}
	var key strings.Builder
	fmt.Fprint(&key, c.fill, c.shortValues)
	for _, step := range c.steps {
		fmt.Fprintln(&key, step.Fault, step.Target, step.On, step.During)
	}
	similar := func(e *entrant) bool { return e.key == key.String() }
	if len(r.entrants) < maxEntrants && !slices.ContainsFunc(r.entrants, similar) {
		r.entrants = append(r.entrants, &entrant{candidate: c, key: key.String()})
	}
}

// addSuspects adds the [suspects] of a failed run, with the other properties of like.
func (r *race) addSuspects(
	like candidate, h *history.History, plan nemesis.Schedule, rows []check.Result,
) {
	for _, steps := range suspects(h, plan, rows) {
		r.add(like.with(steps).filling(r.fill))
	}
}

// next returns the entrant to run next, or nil if the race is over.
func (r *race) next() *entrant {
	best := r.best()
	if best == nil && r.begun >= maxFruitlessRuns ||
		best != nil && (best.evidence() >= frequent || best.reproduced >= enoughFailures) {
		return nil
	}
	e := slices.MaxFunc(r.entrants, func(a, b *entrant) int { return cmp.Compare(a.hope(), b.hope()) })
	part := slices.IndexFunc(r.entrants,
		func(o *entrant) bool { return o.begun == 0 && len(o.steps) < len(e.steps) })
	isWhole := r.below == 0 && len(e.steps) == len(r.entrants[0].steps)
	if isWhole && e.reproduced > 0 && part >= 0 && r.detours < maxDetours {
		e = r.entrants[part]
		r.detours++
	}
	e.begun++
	r.begun++
	return e
}

// best returns the entrant that fails most often, or nil if no run has failed.
func (r *race) best() *entrant {
	best := slices.MaxFunc(r.entrants, func(a, b *entrant) int {
		return cmp.Or(cmp.Compare(a.evidence(), b.evidence()), len(b.steps)-len(a.steps))
	})
	if best.reproduced == 0 {
		return nil
	}
	return best
}

// race runs the whole plan and parts of it until one of them fails often, or only reserve is left
// of the time. It returns nil if no run failed. Its first run may use the reserve.
func (s *planShrinker) race(ctx context.Context, reserve time.Duration) *entrant {
	p := s.replay
	fill := max(minFill, p.Config.TimeLimit)
	r := &race{fill: fill}
	whole := candidate{steps: p.Schedule.Steps}
	r.add(whole)
	for _, whole.shortValues = range slices.Compact([]bool{p.Config.Load.ValueBytes > 0, false}) {
		if s.roundsOf(whole.filling(fill)) > 1 {
			r.add(whole.filling(fill))
		}
		r.add(whole)
		r.addSuspects(whole, p.History, p.Schedule, p.Evidence.Results)
	}
	return s.runRace(ctx, r, reserve)
}

// raceParts is a race for little time: only parts of the plan enter, and their runs are about as
// long as the saved run.
func (s *planShrinker) raceParts(ctx context.Context) *entrant {
	p := s.replay
	r := &race{fill: p.Config.TimeLimit - campaign.AfterFaults, below: len(p.Schedule.Steps)}
	if !s.campaign.Fits(p.Config.TimeLimit + s.reserve) {
		return nil
	}
	r.addSuspects(candidate{}, p.History, p.Schedule, s.rowsWithFailure(p.Evidence))
	r.add(candidate{})
	return s.runRace(ctx, r, s.reserve+campaign.AfterFaults)
}

// rowsWithFailure returns the results that show the failure. Another failure may have come earlier.
func (s *planShrinker) rowsWithFailure(r failure.Run) []check.Result {
	return slices.DeleteFunc(slices.Clone(r.Results), func(row check.Result) bool {
		return !slices.Contains(s.target.Checkers, row.Checker)
	})
}

// runRace makes the runs of a race, and returns its winner or nil.
func (s *planShrinker) runRace(ctx context.Context, r *race, reserve time.Duration) *entrant {
	s.lastRace = r
	s.runAll(ctx, nil, func() (*candidate, func(run.Result)) {
		if r.begun > 0 && !s.campaign.Fits(r.fill+reserve) {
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
