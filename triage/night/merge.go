package night

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// JoinRuns interleaves the runs of a suite's shards, which restores their order of priority. The
// shard that ended last defines the current inputs, such as the build; a run that passed with
// different inputs counts as not run.
func JoinRuns(shards []*Results) (all []Run) {
	latest := latestInputs(shards)
	maxRuns := 0
	for _, shard := range shards {
		maxRuns = max(maxRuns, len(shard.Runs))
	}
	for j := range maxRuns { // shard i has every N-th run
		for _, shard := range shards {
			if j < len(shard.Runs) {
				all = append(all, shard.Runs[j].invalidateIfOutdated(latest))
			}
		}
	}
	return all
}

// ChoosePlans returns one plan for each failure: the plan of earlier nights, or else a shrunk plan
// that fails often. A renamed failure keeps all its plans of earlier nights.
func (s *Results) ChoosePlans() (chosen []SavedPlan) {
	all := slices.Clone(s.Plans)
	if len(all) == 0 {
		return nil
	}
	falseLast := func(b bool) int {
		if b {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(all, func(a, b SavedPlan) int {
		return cmp.Or(b.Last.Compare(a.Last), falseLast(a.Shrunk)-falseLast(b.Shrunk),
			falseLast(a.ReplaysFailed > 0)-falseLast(b.ReplaysFailed > 0), a.Needed-b.Needed)
	})
	AssignRuns(s)
	failures := s.failuresWith(all)
	for _, p := range all {
		f := ownerOf(&p, failures)
		if s.isReplaced(p) && len(f.Runs) == 0 { // another shard has shrunk it
			continue
		}
		isRedundant := slices.ContainsFunc(chosen, func(o SavedPlan) bool {
			return f.owns(&o) && (p.Last.IsZero() || p.Failure == o.Failure)
		})
		if !isRedundant {
			chosen = append(chosen, p)
		}
	}
	return chosen
}

// shardInput is an input with the shard that tested it.
type shardInput struct {
	runfacts.Input
	shard string
}

// inputKey identifies the inputs that must be the same.
type inputKey struct {
	kind  runfacts.Kind
	group string
}

// latestInputs returns each input as the shard that ended last has tested it.
func latestInputs(shards []*Results) map[inputKey]shardInput {
	latest := map[inputKey]shardInput{}
	byEnd := func(a, b *Results) int { return a.Began.Add(a.Took).Compare(b.Began.Add(b.Took)) }
	for _, shard := range slices.SortedStableFunc(slices.Values(shards), byEnd) {
		for i := range shard.Runs {
			for _, in := range shard.Runs[i].Inputs {
				latest[inputKey{in.Kind, in.Group}] = shardInput{in, shard.Shard}
			}
		}
	}
	return latest
}

// invalidateIfOutdated returns a copy of the run, marked as not run if it passed with inputs that
// differ from latest. A failing run keeps its outcome, since it is not known which build the user
// meant to test.
func (r *Run) invalidateIfOutdated(latest map[inputKey]shardInput) Run {
	row := *r
	passed := r.Outcome == failure.Valid || r.Outcome == failure.Known
	for _, in := range r.Inputs {
		if other := latest[inputKey{in.Kind, in.Group}]; passed && !ledger.Same(in, other.Input) {
			row.Outcome, row.Problems, row.Known = failure.NotRun, nil, nil
			row.Why = []string{fmt.Sprintf("its result does not count: shard %s tested a different %s "+
				"(%.19s, not %.19s); give all shards the same inputs", other.shard, in.Kind, other.Digest,
				in.Digest)}
			break
		}
	}
	return row
}
