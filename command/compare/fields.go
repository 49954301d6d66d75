package compare

import (
	"slices"

	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// Two bugs may show in the same read, so OLD's bug excuses only the fields in which OLD has
// differed. Once OLD has shown the read, each other field of NEW becomes a finding of its own. The
// fields of one bug vary from run to run, so such a finding is tested by pairs like any other.

// fieldSighting is the first run of NEW in which a read differed in a field.
type fieldSighting struct {
	field    string
	plan     run.Plan
	run      run.Result
	evidence failure.Run
}

// fieldsIn returns the fields in which a run shows the finding.
func (f *finding) fieldsIn(evidence failure.Run) (all []string) {
	for _, p := range evidence.Problems {
		if p.Failure() == f.name {
			all = append(all, p.Fields.Paths()...)
		}
	}
	return all
}

// recordFields records the fields of a run of NEW, and reports whether any is new.
func (f *finding) recordFields(p run.Plan, res run.Result, evidence failure.Run) (isNew bool) {
	if f.field != "" || !slices.Contains(evidence.Failures(), f.name) { // such as a known issue
		return false
	}
	for _, field := range f.fieldsIn(evidence) {
		isSeen := slices.ContainsFunc(f.newFields, func(s fieldSighting) bool { return s.field == field })
		if !isSeen {
			f.newFields, isNew = append(f.newFields, fieldSighting{field, p, res, evidence}), true
		}
	}
	return isNew
}

// addFieldFindings adds a finding for each field that only NEW has shown, in a read that differs on
// OLD too.
func (g *gate) addFieldFindings() {
	for _, read := range g.findings {
		for _, s := range read.newFields {
			isAdded := slices.ContainsFunc(g.findings,
				func(f *finding) bool { return f.name == read.name && f.field == s.field })
			if read.oldReport == nil || isAdded || slices.Contains(read.oldFields.Paths(), s.field) {
				continue
			}
			f := g.findings.add(read.name, read.displayName+" in the field "+s.field)
			f.field = s.field
			g.recordOccurrence(f, s.plan, s.run, f.view(s.evidence))
		}
	}
}

// view returns the evidence as the finding sees it. For the finding of a field, a read that differs
// only in other fields is no problem.
func (f *finding) view(evidence failure.Run) failure.Run {
	if f.field != "" {
		evidence.Problems = slices.DeleteFunc(slices.Clone(evidence.Problems),
			func(p failure.Problem) bool {
				return p.Failure() == f.name && !slices.Contains(p.Fields.Paths(), f.field)
			})
	}
	return evidence
}

// isExcusedField reports whether f is about a field in which OLD has differed after all, and
// nothing suggests that NEW does so more often. The finding of the read then speaks for it.
func (f *finding) isExcusedField() bool {
	return f.field != "" && f.oldReport != nil && !f.isWorse() && !f.pairs.LooksWorse()
}
