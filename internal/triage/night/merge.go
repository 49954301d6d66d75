package night

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/internal/triage/failure"
	"github.com/raftcheck/raftcheck/internal/triage/runfacts"
)

// JoinRuns returns the runs of the shards of a suite, the most valuable first. A run that passed
// with other inputs than the shard that ended last counts as not run.
func JoinRuns(parts []*Results) (all []Run) {
	latest, most := latestInputs(parts), 0
	for _, p := range parts {
		most = max(most, len(p.Runs))
	}
	for j := range most { // shard i has every N-th run
		for _, p := range parts {
			if j < len(p.Runs) {
				all = append(all, p.Runs[j].countedFor(latest))
			}
		}
	}
	return all
}

// ChoosePlans returns one plan for each failure: the plan of earlier nights, or else a shrunk plan
// that fails often. Failures that were merged keep all their plans of earlier nights.
func (s *Results) ChoosePlans() (chosen []SavedPlan) {
	all := slices.Clone(s.Plans)
	if len(all) == 0 {
		return nil
	}
	whole := map[bool]int{false: 1}
	slices.SortStableFunc(all, func(a, b SavedPlan) int {
		return cmp.Or(b.Last.Compare(a.Last), whole[a.Shrunk]-whole[b.Shrunk],
			whole[a.ReplaysFailed > 0]-whole[b.ReplaysFailed > 0], a.Needed-b.Needed)
	})
	failures := s.sum(all)
	for _, p := range all {
		f := ownerOf(&p, failures)
		if !slices.ContainsFunc(chosen, func(o SavedPlan) bool {
			return f.owns(&o) && (p.Last.IsZero() || p.Failure == o.Failure)
		}) {
			chosen = append(chosen, p)
		}
	}
	return chosen
}

// shardInput is an input with the shard that tested it.
type shardInput struct {
	runfacts.Input
	part string
}

// inputKey identifies the inputs that must be the same.
type inputKey struct {
	kind  runfacts.Kind
	group string
}

// latestInputs returns each input as the shard that ended last has tested it.
func latestInputs(parts []*Results) map[inputKey]shardInput {
	latest := map[inputKey]shardInput{}
	for _, p := range slices.SortedStableFunc(slices.Values(parts), func(a, b *Results) int {
		return a.Began.Add(a.Took).Compare(b.Began.Add(b.Took))
	}) {
		for i := range p.Runs {
			for _, in := range p.Runs[i].inputs() {
				latest[inputKey{in.Kind, in.Group}] = shardInput{in, p.Shard}
			}
		}
	}
	return latest
}

// countedFor returns the run, which counts as not run if it passed with other inputs. A failure
// stays, since it is not known which build the user meant to test.
func (r *Run) countedFor(latest map[inputKey]shardInput) Run {
	row := *r
	passed := r.Outcome == failure.Valid || r.Outcome == failure.Known
	for _, in := range r.inputs() {
		if other := latest[inputKey{in.Kind, in.Group}]; passed && in.Contradicts(other.Input) {
			row.Outcome, row.Problems, row.Known = failure.NotRun, nil, nil
			row.Why = []string{fmt.Sprintf("its result does not count: shard %s tested a different %s "+
				"(%.19s, not %.19s); give all shards the same inputs", other.part, in.Kind, other.Digest,
				in.Digest)}
			break
		}
	}
	return row
}
