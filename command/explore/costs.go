package explore

import (
	"time"

	"github.com/raftcheck/raftcheck/harness/sut/rights"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/host/cgroup"
	"github.com/raftcheck/raftcheck/run"
)

// costlyFeature is a property that makes a run expensive, and that only some bugs need. A search
// limits the share of its cost that goes to each feature.
type costlyFeature int

const (
	faultyDisks costlyFeature = iota // every call to the disk goes through crashfs
	largeCluster
	heavyLoad
	sparseLoad     // the run waits long for evidence, and its faults meet few requests
	leaderRotation // the liveness phase changes the leader several times
	featureCount
)

// featureSet says for each feature whether it is in the set.
type featureSet [featureCount]bool

// maxCostShare bounds the share of a search's cost that goes to the runs with a feature.
var maxCostShare = [featureCount]float64{
	faultyDisks: 0.6, largeCluster: 0.3, heavyLoad: 0.3, sparseLoad: 0.1, leaderRotation: 0.25,
}

// featuresOf returns the features of a run that was generated from s. A feature in s.omitted does
// not count, even if the user's settings put it into the run. Otherwise --crash-states, for
// example, would permanently use up the share of disk faults.
func (s Space) featuresOf(in run.Plan) featureSet {
	cfg, plan := in.Config, in.Schedule
	spec := run.Spec{Config: cfg, Schedule: plan}
	if plan != nil {
		spec.Faults = plan.Faults()
	}
	set := featureSet{
		faultyDisks:    spec.NeedsDisks(),
		largeCluster:   cfg.Nodes > Nodes,
		heavyLoad:      cfg.Rate > usualRate || cfg.Load.ValueBytes > smallValue,
		sparseLoad:     cfg.Rate < sparseRate || cfg.Concurrency == singleClient,
		leaderRotation: true,
	}
	for i, isOmitted := range s.omitted {
		set[i] = set[i] && !isOmitted
	}
	return set
}

// cost returns how much of the machine some phases of a run have used. That is their CPU time, or
// the CPU time that was reserved for the run if that is more: a run that mostly waits still keeps
// another run from starting.
func (s *Search) cost(phases ...timing.Phase) time.Duration {
	used := timing.CPU(phases).Total()
	if !rights.On(s.Space.Base.Runtime).RealTime {
		return used
	}
	var took time.Duration
	for _, p := range phases {
		took += p.Took
	}
	cpusPerRun := cgroup.CPUs() / float64(max(s.Campaign.AtOnce, 1))
	return max(used, time.Duration(float64(took)*cpusPerRun))
}

// affordableSpace returns the space without the features that have had more than their share.
func (s *Search) affordableSpace() Space {
	space := s.Space
	space.omitted = s.costs.exhausted()
	return space
}

// costTracker adds up the cost of the runs of a search. The zero value is ready for use.
type costTracker struct {
	runs      int
	total     time.Duration
	byFeature [featureCount]time.Duration // the cost of the runs that have each feature
}

// exhausted returns the features that have had more than their share.
func (t *costTracker) exhausted() (set featureSet) {
	for i, spent := range t.byFeature {
		set[i] = spent.Seconds() > maxCostShare[i]*t.total.Seconds()
	}
	return set
}

// trackRun records the start of a run, and returns the function that records its cost. Until then
// the run counts as an average run, so that concurrent runs do not all get the same features.
func (t *costTracker) trackRun(set featureSet) (recordCost func(cost time.Duration)) {
	estimate := TimeLimit
	if t.runs > 0 {
		estimate = t.total / time.Duration(t.runs)
	}
	t.runs++
	t.add(set, estimate)
	return func(cost time.Duration) { t.add(set, cost-estimate) }
}

func (t *costTracker) add(set featureSet, cost time.Duration) {
	t.total += cost
	for i, has := range set {
		if has {
			t.byFeature[i] += cost
		}
	}
}
