package failure

import (
	"cmp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// Failure is one way in which a run broke its promises, whichever checkers saw it. It is an entry
// of "failures" in report.json.
type Failure struct {
	// Name identifies the failure in commands and files. It is Kind, such as "node crashed", followed
	// by Message if there is any; see [Problem.Message].
	Name    cause.ID `json:"name"`
	Kind    string   `json:"kind"`
	Message string   `json:"message,omitempty"`
	// FollowsFrom names the failure of this run that probably caused this failure. It is empty for an
	// independent failure, which is one that no other failure caused.
	FollowsFrom cause.ID `json:"follows_from,omitzero"`
	// Known names a known issue if known issues explain all of Problems.
	Known string `json:"known,omitempty"`
	// Problems say what each checker reported.
	Problems []Problem `json:"problems"`
	// Sightings are the evidence for FollowsFrom. A finding whose time is not known has no sighting.
	Sightings []cause.Sighting `json:"sightings,omitempty"`
}

// Locator returns when and where a finding of a checker occurred, if that is known.
type Locator func(checker string, f check.Finding) (s cause.Sighting, ok bool)

// List returns the failures of the run, in the order of its problems.
func (r *Run) List() (all []Failure) {
	for i, p := range r.Problems {
		if p.Outcome != Invalid {
			continue
		}
		name := p.Failure()
		f := collect.FindOrAdd(&all, Failure{Name: name, Message: p.Message, Known: p.Known,
			Kind: name.Kind, Sightings: r.sightings[name]}, func(f Failure) bool { return f.Name == name })
		if root := ExplainedBy(r.Problems, i); root != name && f.Problems == nil {
			f.FollowsFrom = root
		}
		f.Problems = append(f.Problems, p)
	}
	return all
}

// Link finds the sightings of a new run's failures, sets [Problem.Cause] for its problems, and
// sorts them again.
func (r *Run) Link(locate Locator) {
	r.sightings = map[cause.ID][]cause.Sighting{}
	all := r.List()
	var sightings [][]cause.Sighting
	for _, f := range all {
		r.sightings[f.Name] = r.sightingsOf(f, locate)
		sightings = append(sightings, r.sightings[f.Name])
	}
	causeOf := map[cause.ID]cause.ID{}
	for i, index := range cause.Links(sightings) {
		if index < 0 { // an independent failure is its own cause
			index = i
		}
		causeOf[all[i].Name] = all[index].Name
	}
	for i := range r.Problems {
		r.Problems[i].Cause = causeOf[r.Problems[i].Failure()]
	}
	SortProblems(r.Problems)
}

func (r *Run) sightingsOf(f Failure, locate Locator) (all []cause.Sighting) {
	for _, p := range f.Problems {
		for _, found := range r.FindingsOf(p) {
			if s, ok := locate(p.Checker, found); ok {
				s.Request = found.Request
				all = append(all, s)
			}
		}
	}
	return all
}

// SavedRun is [NewRun] for a report that was read from a file. If the report has saved failures,
// they are not computed again. Their problems keep the marks of known issues, but the outcome is
// invalid until known issues are applied again.
func SavedRun(
	verdict check.Validity, results []check.Result, nodes []string, harnessError string,
	saved []Failure,
) *Run {
	if len(saved) == 0 {
		return new(NewRun(verdict, results, nodes, harnessError))
	}
	r := NewRun(verdict, nil, nodes, harnessError)
	r.Results, r.sightings = results, map[cause.ID][]cause.Sighting{}
	for _, f := range saved {
		for _, p := range f.Problems { // an earlier release may have named the failure otherwise
			r.Problems, r.sightings[p.Failure()] = append(r.Problems, p), f.Sightings
		}
	}
	SortProblems(r.Problems)
	return &r
}

// causesOf returns a problem of the failure that p follows from, then a problem of that failure's
// cause, and so on. all are the problems of p's run. The chain ends before another of the store's
// own requests, which a third failure or an earlier release may have linked to p's.
func causesOf(all []Problem, p *Problem) (chain []*Problem) {
	effect := p
	for range all { // a damaged file may have a cycle
		name := p.Cause
		if name.IsZero() {
			name = assumedCause(all, p)
		}
		i := slices.IndexFunc(all, func(o Problem) bool { return o.Failure() == name })
		if i < 0 || name == p.Failure() || OfOtherRequests(effect, &all[i]) {
			break
		}
		p = &all[i]
		chain = append(chain, p)
	}
	return chain
}

// ExplainedBy follows the causes of problem i of a run, and returns the name of the failure at
// their root, which may be the problem's own. A known issue does not explain a problem that is not
// known. all must be sorted by [SortProblems].
func ExplainedBy(all []Problem, i int) cause.ID {
	root := firstUnlike(all, &all[i])
	for _, p := range causesOf(all, root) {
		if p.Known == "" || all[i].Known != "" {
			root = p
		}
	}
	return root.Failure()
}

// firstUnlike returns p, unless it is a difference from a calm cluster. Once the states of the two
// differ, many requests do, so it then returns the first such difference that is not known. This is
// no link: a known issue of one request covers no other.
func firstUnlike(all []Problem, p *Problem) *Problem {
	isUnlike := func(o *Problem) bool {
		return o.Class == string(class.UnlikeReference) && o.Known == ""
	}
	first := p
	for i := range all {
		o := &all[i]
		isEarlier := cmp.Or(cmp.Compare(o.Time, first.Time), cmp.Compare(o.Message, first.Message)) < 0
		if isUnlike(p) && isUnlike(o) && isEarlier {
			first = o
		}
	}
	return first
}

// Causes returns a problem for each independent failure of a run. all must be sorted by
// [SortProblems].
func Causes(all []Problem) (causes []Problem) {
	for i, p := range all {
		if name := p.Failure(); ExplainedBy(all, i) == name {
			collect.FindOrAdd(&causes, p, func(o Problem) bool { return o.Failure() == name })
		}
	}
	return causes
}

// ComparePurity orders two runs with the named failure, which are given by their sorted problems.
// A run in which the failure is independent comes first, then the run with fewer independent
// failures, then the run with fewer failures in all.
func ComparePurity(name cause.ID, a, b []Problem) int {
	impurity := func(all []Problem) []int {
		causes := Causes(all)
		isEffect := 1
		if slices.ContainsFunc(causes, func(p Problem) bool { return p.Failure() == name }) {
			isEffect = 0
		}
		return []int{isEffect, len(causes), len(new(Run{Problems: all}).List())}
	}
	return slices.Compare(impurity(a), impurity(b))
}
