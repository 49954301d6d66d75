package explore

import (
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/host/cgroup"
	"github.com/raftcheck/raftcheck/internal/timing"
	"github.com/raftcheck/raftcheck/nemesis"
)

// ingredient is something that makes a run expensive, and that only some bugs need.
type ingredient int

const (
	faultyDisks ingredient = iota // every call to the disk goes through crashfs
	largeCluster
	heavyLoad
	sparseLoad     // the run waits long for evidence, and its faults meet few requests
	leaderRotation // the liveness phase changes the leader several times
	ingredientCount
)

// ingredientSet says for each ingredient whether it is in the set.
type ingredientSet [ingredientCount]bool

// shareOf bounds the share of a search's cost that goes to the runs with an ingredient.
var shareOf = [ingredientCount]float64{
	faultyDisks: 0.6, largeCluster: 0.3, heavyLoad: 0.3, sparseLoad: 0.1, leaderRotation: 0.25,
}

// ingredientsOf returns the ingredients of a run that was generated from s. An omitted ingredient
// does not count, even if the user's settings put it into the run. Otherwise --crash-states, for
// example, would use up the share of disk faults for good.
func (s Space) ingredientsOf(cfg config.Config, plan *nemesis.Schedule) ingredientSet {
	spec := run.Spec{Config: cfg, Plan: plan}
	if plan != nil {
		spec.Faults = plan.Faults()
	}
	set := ingredientSet{
		faultyDisks:    spec.NeedsDisks(),
		largeCluster:   cfg.Nodes > Nodes,
		heavyLoad:      cfg.Rate > usualRate || cfg.Load.ValueBytes > smallValue,
		sparseLoad:     cfg.Rate < sparseRate || cfg.Concurrency == "1",
		leaderRotation: true,
	}
	for i, isOmitted := range s.omitted {
		set[i] = set[i] && !isOmitted
	}
	return set
}

// cost returns how much of the machine some phases of a run have taken. That is their CPU time,
// unless the run has mostly waited: meanwhile it has kept another run from starting.
func (s *Search) cost(phases ...timing.Phase) time.Duration {
	var took time.Duration
	for _, p := range phases {
		took += p.Took
	}
	cpusPerRun := cgroup.CPUs() / float64(max(s.Campaign.AtOnce, 1))
	return max(timing.CPU(phases).Total(), time.Duration(float64(took)*cpusPerRun))
}

// affordable returns the space without the ingredients that have had more than their share.
func (s *Search) affordable() Space {
	space := s.Space
	space.omitted = s.expenses.exhausted()
	return space
}

// expenses adds up the cost of the runs of a search. The zero value is ready for use.
type expenses struct {
	runs  int
	total time.Duration
	with  [ingredientCount]time.Duration
}

// exhausted returns the ingredients that have had more than their share.
func (e *expenses) exhausted() (set ingredientSet) {
	for i, spent := range e.with {
		set[i] = spent.Seconds() > shareOf[i]*e.total.Seconds()
	}
	return set
}

// began records the start of a run, and returns the function that records its cost. Until then the
// run counts as an average run, so that concurrent runs do not all get the same ingredients.
func (e *expenses) began(set ingredientSet) (ended func(cost time.Duration)) {
	estimate := TimeLimit
	if e.runs > 0 {
		estimate = e.total / time.Duration(e.runs)
	}
	e.runs++
	e.add(set, estimate)
	return func(cost time.Duration) { e.add(set, cost-estimate) }
}

func (e *expenses) add(set ingredientSet, cost time.Duration) {
	e.total += cost
	for i, has := range set {
		if has {
			e.with[i] += cost
		}
	}
}
