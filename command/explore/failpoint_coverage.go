package explore

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/raftcheck/raftcheck/harness/faultinfo/failpoint"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/report/runreport"
)

// FailpointCoverage counts how often a search has tried each fault at each disk failpoint, see
// package [failpoint]. The zero value is ready for use. Calls must not overlap.
type FailpointCoverage struct {
	tried map[string]map[string]int // by fault and failpoint
}

// With a probability of 1/forgetOneIn, a step treats a tried failpoint as untried. Without that, a
// failpoint that comes only at the start of a step's wait, such as during a node's recovery, would
// be tried only once.
const forgetOneIn = 8

// preferUntried passes the counts so far to the steps of plan that hit a failpoint, so that they
// can prefer untried failpoints. The counts go into [nemesis.Step.Chosen]. For a replay,
// [nemesis.Schedule.Repeat] replaces them by the failpoint that was hit.
func (p *FailpointCoverage) preferUntried(plan *nemesis.Schedule) {
	plan.Steps = slices.Clone(plan.Steps)
	for i, step := range plan.Steps {
		tried := maps.Clone(p.tried[step.Fault])
		if len(tried) == 0 {
			continue
		}
		rng := rand.New(rand.NewPCG(step.Seed, uint64(i)))
		for _, point := range slices.Sorted(maps.Keys(tried)) {
			if rng.IntN(forgetOneIn) == 0 {
				delete(tried, point)
			}
		}
		chosen := nemesis.Choices{}
		maps.Copy(chosen, step.Chosen)
		chosen[failpoint.TriedChoice], _ = json.Marshal(tried) // a map of numbers always encodes
		plan.Steps[i].Chosen = chosen
	}
}

// add counts the faults of a run that hit a failpoint.
func (p *FailpointCoverage) add(faults []runreport.Fault) {
	if p.tried == nil {
		p.tried = map[string]map[string]int{}
	}
	for _, f := range faults {
		if f.Point == "" {
			continue
		}
		if p.tried[f.Name] == nil {
			p.tried[f.Name] = map[string]int{}
		}
		p.tried[f.Name][f.Point]++
	}
}
