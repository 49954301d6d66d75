package night

import (
	"cmp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// Example describes one occurrence of a failure. Reports show it instead of the stored name, which
// may contain # placeholders. It is copied from night to night, since its run may be deleted. Files
// of earlier releases have no examples.
type Example struct {
	// Name is the display name. Headline says what one run observed; it is empty if Name says it all.
	Name     string `json:"name"`
	Headline string `json:"headline,omitempty"`
}

// ExampleOf returns a problem as an example of its failure.
func ExampleOf(p *failure.Problem) Example {
	text, rest, _ := strings.Cut(strings.TrimSpace(p.Text), "\n")
	e := Example{failure.DisplayName(p), cmp.Or(p.Headline, text)}
	switch {
	case p.Outcome == failure.Failed: // the last line has the hint, or else the cause
		return Example{"raftcheck failed: " + text, rest[strings.LastIndexByte(rest, '\n')+1:]}
	case p.Outcome == failure.Unknown && p.Headline != "" && !strings.HasSuffix(p.Headline, text):
		e.Name, e.Headline, _ = strings.Cut(p.Headline, ". ") // the text has only a class and a time
	case e.Name == "", isPattern(p.Class): // a reason in place of findings
		e.Name = cmp.Or(text, withoutPattern(p.Failure()))
	}
	if e.Name == text && strings.HasSuffix(e.Headline, text) {
		e.Headline = ""
	}
	return e
}

// isPattern reports whether a stored name has placeholders for numbers or nodes.
func isPattern(name string) bool { return strings.Contains(name, "#") }

// withoutPattern returns the display name of a failure that has no example. It keeps the words of a
// message, since they may be all that tells two crashes apart.
func withoutPattern(name cause.ID) string {
	for _, part := range []*string{&name.Kind, &name.Message, &name.Error} {
		*part = strings.ReplaceAll(*part, "#", "…")
	}
	return failure.DisplayNameOf(name)
}

// DisplayNameOfRun returns the name of a run for reports. If the run replays a saved plan, the
// stored name of the plan's failure is replaced by its display name.
func DisplayNameOfRun(r *Run) string {
	before, after, found := strings.Cut(r.Name, " "+r.PlanOf.String()+" ")
	if r.PlanOf.IsZero() || !found {
		return r.Name
	}
	return before + " " + withoutPattern(r.PlanOf) + " " + after
}

// DisplayNameOfRun is [DisplayNameOfRun] for the name of a run that showed the failure.
func (f *Failure) DisplayNameOfRun(name string) string {
	for _, o := range f.occurrences {
		if o.run.Name == name {
			return DisplayNameOfRun(o.run) + f.caveat(o.run)
		}
	}
	return name
}

// caveat returns what to add to the name of a run that is a poor example of the failure, or "".
func (f *Failure) caveat(r *Run) string {
	switch {
	case r.Cut:
		return " (cut short by the budget)"
	case !r.PlanOf.IsZero() && !f.includes(failure.Invalid, r.PlanOf):
		return " (a replay of another failure, which showed this one)"
	}
	return ""
}

// DisplayNameOfPlan returns the display name of a plan's failure, without its system.
func DisplayNameOfPlan(p SavedPlan) string {
	return cmp.Or(p.Example.Name, withoutPattern(p.Failure))
}

// DisplayName returns the system and the display name of the failure.
func (f *Failure) DisplayName() string {
	name := cmp.Or(f.details.Example.Name, withoutPattern(f.Title))
	if f.System == "" {
		return name
	}
	return f.System + ": " + name
}

// chooseExample sets the example of the failure from all nights, tonight first.
func (f *Failure) chooseExample(nights []Night) {
	if len(f.Runs) > 0 {
		f.details.Example = ExampleOf(&f.Problem)
	} else {
		f.details.Example = f.latestExample(nights)
	}
}

// latestExample returns the example in the failure's saved plan, or else the most recent example of
// the nights.
func (f *Failure) latestExample(nights []Night) Example {
	if p := f.details.Plan; p != nil && p.Example.Name != "" {
		return p.Example
	}
	for i := range nights {
		for _, g := range nights[i].Groups {
			for _, p := range g.Problems {
				if g.System == f.System && p.Failure == f.Title && p.Example.Name != "" {
					return p.Example
				}
			}
		}
	}
	return Example{Name: withoutPattern(f.Title)}
}

// Variant is a run of a failure in which the store reported other errors than in the example, so it
// may show a second bug. Headline has these errors. Only runs that still have a directory count.
type Variant struct{ Run, Headline, Dir, Page string }

// findVariants adds a [Variant] to f.details for each kept run with errors that neither the main
// example nor an earlier variant had.
func (f *Failure) findVariants() {
	var listedVariants []string
	for _, o := range f.occurrences {
		if o.run.Name == f.Runs[0] {
			listedVariants = slices.Clone(o.run.Variants[f.Failure()])
		}
	}
	for _, o := range f.occurrences {
		p := &o.problems[o.symptom]
		runVariants := o.run.Variants[p.Failure()]
		i := slices.IndexFunc(runVariants, func(v string) bool {
			return !slices.Contains(listedVariants, v)
		})
		if o.run.Dir != "" && i >= 0 {
			listedVariants = append(listedVariants, runVariants...)
			f.details.Variants = append(f.details.Variants, Variant{o.run.Name,
				strings.ReplaceAll(runVariants[i], "#", "…"), o.run.Dir, failure.PageOfProblem(p, o.run.Link)})
		}
	}
}
