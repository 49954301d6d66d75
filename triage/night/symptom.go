package night

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// NewSymptom is a symptom that a failure showed tonight, and on none of the earlier nights. It may
// be the only sign of a second bug.
type NewSymptom struct {
	// Name is the name that the symptom would have as a failure.
	Name cause.ID `json:"symptom"`
	// Example is what reports show.
	Example Example `json:"-"`
	// Run is the first run with the symptom, Text its finding, Dir its directory, and Page the link to
	// the finding.
	Run  string `json:"run"`
	Text string `json:"text,omitempty"`
	Dir  string `json:"dir,omitempty"`
	Page string `json:"page,omitempty"`
}

// describeSymptoms sets Also and NewSymptoms from tonight's runs. It leaves out the problems that
// count for another of the listed failures.
func (f *Failure) describeSymptoms(earlier []Night, listed []Failure) {
	seenSymptoms := f.symptomsOn(earlier)
	for _, occurred := range f.occurrences {
		r, all, firstSymptom := occurred.run, occurred.problems, occurred.symptom
		for j := range all {
			p, name := &all[j], all[j].Failure()
			isOwnSymptom := f.includes(p.Outcome, name)
			if !isOwnSymptom && slices.ContainsFunc(listed, func(o Failure) bool {
				return o.System == r.System && o.groups[r.Group] && o.includes(p.Outcome, name)
			}) {
				continue
			}
			if j != firstSymptom {
				f.Also = collect.AppendUnique(f.Also, describeProblem(p))
			}
			if f.State == Still && len(seenSymptoms) > 0 && !seenSymptoms[name] &&
				p.Outcome == failure.Invalid &&
				(isOwnSymptom || slices.Contains(f.names, failure.ExplainedBy(all, j))) {
				seenSymptoms[name] = true
				f.details.NewSymptoms = append(f.details.NewSymptoms,
					NewSymptom{Name: name, Example: ExampleOf(p), Run: r.Name, Text: p.Text,
						Dir: r.Dir, Page: failure.PageOfProblem(p, r.Link)})
			}
		}
	}
}

// symptomsOn returns the names of the symptoms that occurred with the failure: on the same night,
// in the same combination.
func (f *Failure) symptomsOn(nights []Night) map[cause.ID]bool {
	names := map[cause.ID]bool{}
	for i := range nights {
		for _, g := range nights[i].Groups {
			if g.System != f.System || !slices.ContainsFunc(g.Problems, func(p NightProblem) bool {
				return f.includes(p.Outcome, p.Failure)
			}) {
				continue
			}
			for _, p := range g.Problems {
				// A symptom that only occurred by itself belonged to another failure.
				if f.includes(p.Outcome, p.Failure) || p.unexplainedRuns() < p.Runs {
					names[p.Failure] = true
				}
			}
		}
	}
	return names
}

// describeProblem names a problem by what was found, and by the checker that found it. The
// description of the promise would state the opposite of what happened.
func describeProblem(p *failure.Problem) string {
	if p.Class == "" || p.Checker == "" {
		return withoutPattern(cause.ID{Kind: failure.PromiseAndClass(p)})
	}
	if p.Outcome != failure.Invalid || isPattern(p.Class) {
		return ExampleOf(p).Name + " (" + p.Checker + ")"
	}
	return class.Class(p.Class).DisplayName() + " (" + p.Checker + ")"
}
