package compare

import (
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// workloadPairs are the pairs of a workload that the random pairs do not cover.
type workloadPairs struct {
	series
	name string
	// inBoth reports that the system of OLD has the workload too. Otherwise it gets no pair.
	inBoth bool
}

// planWorkloads selects the workloads that `raftcheck test` would add to the default workload. The
// store's own requests are always among them: the random pairs have too many clients for reference
// runs.
func (g *gate) planWorkloads(specs [2]run.Spec) {
	var names [2][]string
	for side, s := range specs {
		names[side] = s.FurtherWorkloads()
		if s.Workload.Name() == api.Workload && s.Schedule == nil &&
			!slices.Contains(s.Config.Faults, run.ExternalFaults) {
			names[side] = append(names[side], api.Workload)
		}
	}
	for _, name := range names[newSide] {
		g.workloads = append(g.workloads,
			&workloadPairs{name: name, inBoth: slices.Contains(names[oldSide], name)})
	}
}

// pairsPerWorkload returns how many runs of a workload on NEW must have a verdict. A search also
// sends the workload itself, so that it needs the pairs only to compare evidence.
func (g *gate) pairsPerWorkload() int {
	if g.opts.Search {
		return min(failure.MinRuns/2, g.opts.MaxPairs)
	}
	return min(failure.MinRuns, g.opts.MaxPairs)
}

// workloadPairsBegun counts the pairs of all workloads.
func (g *gate) workloadPairsBegun() (n int) {
	for _, w := range g.workloads {
		n += w.begun
	}
	return n
}

// needsPair reports whether a workload needs another pair. A pair without a verdict is replaced.
func (g *gate) needsPair(w *workloadPairs) bool {
	needed, inProgress := g.pairsPerWorkload(), w.begun-w.ended
	lacksRuns := w.onNew.Decided()+inProgress < needed && w.begun < 2*needed
	return w.inBoth && (lacksRuns || g.hasOpenGap(&w.series))
}

// nextForWorkloads returns the first run of a pair of the workload that has had the fewest, or nil
// if none is needed or there is no time.
func (g *gate) nextForWorkloads() *campaign.Job {
	wanted := slices.DeleteFunc(slices.Clone(g.workloads),
		func(w *workloadPairs) bool { return !g.needsPair(w) })
	if len(wanted) == 0 || g.startErr != nil {
		return nil
	}
	w := slices.MinFunc(wanted, func(a, b *workloadPairs) int { return a.begun - b.begun })
	plan, err := g.planOf(w)
	if err != nil {
		g.startErr = fmt.Errorf("the workload %s: %w", w.name, err)
	}
	if err != nil || !g.fitsBudget(plan.Config.TimeLimit) {
		return nil
	}
	return g.beginPair(plan, &w.series)
}

// planOf returns the plan of a workload's next pair.
func (g *gate) planOf(w *workloadPairs) (run.Plan, error) {
	cfg := g.randomPairSettings
	cfg.Workload, cfg.Seed = w.name, cfg.Seed+uint64(w.begun)
	// PlanPasts replaces the times, unless the user has chosen them.
	paced := cfg
	paced.Paced = g.isPaced
	q, err := g.search.Request(run.Plan{Config: paced})
	if err != nil {
		return run.Plan{}, err
	}
	q.SendAllWrites()
	if err := q.PlanPasts(g.isSetByUser); err != nil {
		return run.Plan{}, err
	}
	switch {
	case q.Schedule != nil && cfg.Plan == "":
		// OLD has its own defaults for options, and a slow build must not get more time.
		q.Config.SystemOptions, q.Config.Paced = cfg.SystemOptions, false
		return run.Plan{Config: q.Config, Schedule: q.Schedule}, nil
	case g.opts.Search: // its random pairs have no faults
		space := g.spaceOfBothBuilds("workload")
		space.Base.Workload, space.Base.Load.Writes = w.name, q.Config.Load.Writes
		return space.Generate(w.begun + 1), nil
	}
	cfg.Load.Writes = q.Config.Load.Writes
	return run.Plan{Config: cfg}, nil
}

// addWorkloads adds a result for each workload.
func (g *gate) addWorkloads(r *comparison) {
	for _, w := range g.workloads {
		res := result{part: failuresPart, name: "workload " + w.name, subject: "workload " + w.name,
			outcome: passed, label: "none in NEW",
			text: runCount{w.onNew.Made(), w.onNew.Decided()}.text() + " on NEW"}
		switch {
		case !w.inBoth:
			res.outcome, res.label, res.text = untested, notCompared, "not compared, since OLD lacks it"
			if !g.opts.Search {
				res.outcome, res.reason = undecided, "Only NEW has the workload "+w.name
				res.advice.text = "Give both builds the same system file, or add --search."
			}
		default:
			res = g.requireRuns(res, "The test of the workload "+w.name, w.onNew, g.pairsPerWorkload())
		}
		r.add(res)
	}
}
