package reproduce

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/nemesis"
)

// entrant is a candidate in a race, with its results so far.
type entrant struct {
	candidate
	key                      string // equal for candidates that differ only in times and seeds
	begun, ended, reproduced int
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
}

const (
	// minFill is the time that the rounds of an entrant fill, unless the original run was longer.
	minFill = 10 * time.Second
	// maxEntrants bounds the entrants of a race, so that each gets several runs.
	maxEntrants = 30
	// maxFruitlessRuns is the number of runs after which a race without a failure is given up.
	maxFruitlessRuns = 60
	// frequent is a value of [entrant.evidence] that ends a race, such as that of 4 of 5.
	frequent = 0.57
	// enoughFailures is the number of failures of an entrant that end a race, whatever its rate is.
	enoughFailures = 12
)

// add adds a candidate, unless the race is full or has a similar candidate.
func (r *race) add(c candidate) {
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

// next returns the entrant to run next, or nil if the race is over.
func (r *race) next() *entrant {
	best := r.best()
	if best == nil && r.begun >= maxFruitlessRuns ||
		best != nil && (best.evidence() >= frequent || best.reproduced >= enoughFailures) {
		return nil
	}
	e := slices.MaxFunc(r.entrants, func(a, b *entrant) int { return cmp.Compare(a.hope(), b.hope()) })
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
// of the time. It returns nil if no run failed. It makes at least one run.
func (s *planShrinker) race(ctx context.Context, reserve time.Duration) *entrant {
	p := s.replay
	r, fill := &race{}, max(minFill, p.Config.TimeLimit)
	addSuspects := func(
		like candidate, h *history.History, plan nemesis.Schedule, rows []check.Result,
	) {
		for _, steps := range suspects(h, plan, rows) {
			r.add(like.with(steps).filling(fill))
		}
	}
	whole := candidate{steps: p.Schedule.Steps}
	r.add(whole)
	for _, whole.shortValues = range slices.Compact([]bool{p.Config.Load.ValueBytes > 0, false}) {
		if s.roundsOf(whole.filling(fill)) > 1 {
			r.add(whole.filling(fill))
		}
		r.add(whole)
		addSuspects(whole, p.History, p.Schedule, p.Results)
	}
	s.runAll(ctx, func() (*candidate, func(run.Result)) {
		if r.begun > 0 && !s.campaign.Fits(fill+reserve) {
			return nil, nil
		}
		e := r.next()
		if e == nil {
			return nil, nil
		}
		return &e.candidate, func(res run.Result) {
			if e.ended++; !s.reproduced(res) {
				return
			}
			if e.reproduced++; e.reproduced > 1 {
				return
			}
			if h, err := history.ReadFile(filepath.Join(res.Dir, store.HistoryFile)); err == nil {
				_, plan := e.plan(p.Config)
				addSuspects(e.candidate, h, plan, res.Report.Properties)
			}
		}
	})
	return r.best()
}
