package suite

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/report/internal/runreport"
	"github.com/raftcheck/raftcheck/internal/collect"
	"github.com/raftcheck/raftcheck/internal/failure"
	"github.com/raftcheck/raftcheck/internal/tested"
)

// Merge combines the parts of a suite that ran on several machines, or in parallel. If a part ran
// twice, the last run counts. If a part is missing, or tested another build than a later part, the
// result is unknown. A single part is returned as it is.
func Merge(parts []*Suite) (*Suite, error) {
	if len(parts) == 0 {
		return nil, errors.New("no parts were given")
	}
	var latest []*Suite // the latest result of each part; nil if the part is missing
	for _, p := range parts {
		var i, n int
		if _, err := fmt.Sscanf(p.Shard, "%d/%d", &i, &n); err != nil || i < 1 || i > n {
			return nil, fmt.Errorf("suite %s of %s is no part of one", p.File,
				p.Began.UTC().Format(time.DateTime))
		}
		if latest == nil {
			latest = make([]*Suite, n)
		}
		if n != len(latest) {
			return nil, fmt.Errorf("there are parts of %d and of %d", len(latest), n)
		}
		if old := latest[i-1]; old == nil || old.Began.Before(p.Began) {
			latest[i-1] = p
		}
	}
	s := &Suite{Schema: runreport.Schema, BudgetOK: true}
	for i, p := range latest {
		if p == nil {
			s.Missing = append(s.Missing, fmt.Sprintf("%d/%d", i+1, len(latest)))
		}
	}
	parts = slices.DeleteFunc(latest, func(p *Suite) bool { return p == nil })
	if len(parts) == 1 {
		return parts[0], nil
	}
	s.join(parts)
	return s, nil
}

// join adds the results of different parts.
func (s *Suite) join(parts []*Suite) {
	first := parts[0]
	s.File, s.Seed, s.Began, s.Owners = first.File, first.Seed, first.Began, first.Owners
	most := 0
	for _, p := range parts {
		most = max(most, len(p.Runs))
		s.Interrupted = s.Interrupted || p.Interrupted
		s.BudgetOK = s.BudgetOK && p.BudgetOK
		if p.Began.Before(s.Began) {
			s.Began = p.Began
		}
		if len(p.Nights) > len(s.Nights) {
			s.Nights = p.Nights
		}
		s.mergeNotes(p)
		s.mergeScenarios(p)
		s.mergeControls(p)
		s.Plans = append(s.Plans, p.Plans...)
	}
	for _, p := range parts {
		s.Took = max(s.Took, p.Began.Add(p.Took).Sub(s.Began))
	}
	latest := latestInputs(parts)
	for j := range most { // part i has every N-th run, the most valuable first
		for _, p := range parts {
			if j < len(p.Runs) {
				s.Runs = append(s.Runs, p.Runs[j].countedFor(latest))
			}
		}
	}
	s.choosePlans()
}

// choosePlans leaves one plan for each failure: the plan of earlier nights, or else a shrunk plan
// that fails often. Failures that were merged keep all their plans of earlier nights.
func (s *Suite) choosePlans() {
	all := s.Plans
	if len(all) == 0 {
		return
	}
	whole := map[bool]int{false: 1}
	slices.SortStableFunc(all, func(a, b SavedPlan) int {
		return cmp.Or(b.Last.Compare(a.Last), whole[a.Shrunk]-whole[b.Shrunk],
			whole[a.ReplaysFailed > 0]-whole[b.ReplaysFailed > 0], a.Needed-b.Needed)
	})
	failures := s.sum(all)
	s.Plans = nil
	for _, p := range all {
		f := ownerOf(&p, failures)
		if !slices.ContainsFunc(s.Plans, func(o SavedPlan) bool {
			return f.owns(&o) && (p.Last.IsZero() || p.Failure == o.Failure)
		}) {
			s.Plans = append(s.Plans, p)
		}
	}
}

// mergeScenarios adds the scenarios of a part. Its counts include earlier searches, which the parts
// may share, so a scenario gets the highest counts and not their sum.
func (s *Suite) mergeScenarios(p *Suite) {
	index := map[string]int{}
	for i, c := range s.Scenarios {
		index[c.Name] = i
	}
	for _, c := range p.Scenarios {
		i, ok := index[c.Name]
		if !ok {
			s.Scenarios = append(s.Scenarios, c)
			continue
		}
		all := &s.Scenarios[i]
		all.Tried, all.Hit = max(all.Tried, c.Tried), max(all.Hit, c.Hit)
		if all.Missed = cmp.Or(all.Missed, c.Missed); c.NotPossible == "" {
			all.NotPossible = ""
		}
	}
}

// partInput is an input with the part that tested it.
type partInput struct {
	tested.Input
	part string
}

// inputKey identifies the inputs that must be the same.
type inputKey struct {
	kind  tested.Kind
	group string
}

// latestInputs returns each input as the part that ended last has tested it.
func latestInputs(parts []*Suite) map[inputKey]partInput {
	latest := map[inputKey]partInput{}
	for _, p := range slices.SortedStableFunc(slices.Values(parts), func(a, b *Suite) int {
		return a.Began.Add(a.Took).Compare(b.Began.Add(b.Took))
	}) {
		for i := range p.Runs {
			for _, in := range p.Runs[i].inputs() {
				latest[inputKey{in.Kind, in.Group}] = partInput{in, p.Shard}
			}
		}
	}
	return latest
}

// inputs returns what the run is known to have tested.
func (r *SuiteRun) inputs() []tested.Input {
	if r.Inputs == nil {
		return tested.OfBuilds(r.Group, r.Builds)
	}
	return r.Inputs
}

// countedFor returns the run, which counts as not run if it passed with other inputs. A failure
// stays, since it is not known which build the user meant to test.
func (r *SuiteRun) countedFor(latest map[inputKey]partInput) SuiteRun {
	row := *r
	passed := r.Outcome == failure.Valid || r.Outcome == failure.Known
	for _, in := range r.inputs() {
		if other := latest[inputKey{in.Kind, in.Group}]; passed && in.Contradicts(other.Input) {
			row.Outcome, row.Problems, row.Known = failure.NotRun, nil, nil
			row.Why = []string{fmt.Sprintf("its result does not count: part %s tested another %s "+
				"(%.19s, not %.19s); give all parts the same", other.part, in.Kind, other.Digest, in.Digest)}
			break
		}
	}
	return row
}

// mergeNotes adds the notes, commits and known issues of a part. An issue that did not occur in one
// part may have occurred in another.
func (s *Suite) mergeNotes(p *Suite) {
	aboutKnown := (&Suite{Known: p.Known}).AllNotes()
	for _, note := range p.Notes {
		if !slices.Contains(aboutKnown, note) {
			s.Notes = collect.AppendUnique(s.Notes, note)
		}
	}
	for _, c := range p.Commits {
		s.Commits = collect.AppendUnique(s.Commits, c)
	}
	for _, k := range p.Known {
		all := collect.FindOrAdd(&s.Known, KnownIssue{Name: k.Name, Ended: k.Ended},
			func(o KnownIssue) bool {
				return o.Name == k.Name
			})
		all.Possible, all.Seen = all.Possible+k.Possible, all.Seen+k.Seen
	}
}
