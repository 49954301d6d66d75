package night

import (
	"cmp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// A failure of the store's own requests has the name of the read that shows it, but two bugs may
// show in the same read. A night tells them apart once it has shrunk a story, which is a list of
// writes, faults and checkpoints that repeats the failure:
//
//  1. The plan gets a name with the writes that its story needs; see [cause.ID.Needs].
//  2. Each run that has sent these writes before the read failed counts for that plan.
//  3. The other runs keep the plain name. They are another failure, which is shrunk in turn.

// Rename gives one of the plans another name, and returns it. If that name has a plan already, both
// failures are the same: Rename then removes plan, and returns the other plan.
func Rename(plans *[]SavedPlan, plan SavedPlan, name cause.ID) *SavedPlan {
	renamed := plan
	renamed.Failure = name
	*plans = slices.DeleteFunc(*plans, plan.isFor)
	kept := collect.FindOrAdd(plans, renamed, renamed.isFor)
	kept.Replaces = append(kept.Replaces, plan.Failure)
	return kept
}

// isReplaced reports whether any plan has taken the place of p tonight.
func (s *Results) isReplaced(p SavedPlan) bool {
	return slices.ContainsFunc(s.Plans, func(o SavedPlan) bool {
		return o.System == p.System && slices.Contains(o.Replaces, p.Failure)
	})
}

// AssignRuns gives each run's failure the name of a plan, if the run has sent the writes that the
// plan needs. Call it when runs or plans have changed.
func AssignRuns(s *Results) {
	claimants := slices.DeleteFunc(slices.Clone(s.Plans), s.onlyPasses)
	for _, r := range s.runs() {
		for i, p := range r.Problems {
			if p.Sent != "" {
				r.setNeeds(i, r.needsOf(&p, claimants))
			}
		}
	}
}

// onlyPasses reports whether tonight's runs of a plan suggest that its bug is fixed. Failures of
// the same read then belong to another bug.
func (s *Results) onlyPasses(p SavedPlan) bool {
	has := func(o failure.Observation) bool {
		return slices.ContainsFunc(s.runs(),
			func(r *Run) bool { return p.isPlanOf(r) && r.Observed == o })
	}
	return has(failure.Passed) && !has(failure.Shown)
}

// needsOf returns the needed writes of the plan that best explains a problem of the run, or "".
func (r *Run) needsOf(p *failure.Problem, plans []SavedPlan) cause.Writes {
	var matching cause.Writes
	var ofRead []cause.Writes
	for _, plan := range plans {
		id := plan.Failure
		if plan.System != r.System || id.General() != failure.NameInRun(p) {
			continue
		}
		ofRead = append(ofRead, id.Needs)
		switch {
		case plan.isPlanOf(r):
			return id.Needs
		case p.Sent.Includes(id.Needs):
			matching = cmp.Or(matching, id.Needs)
		}
	}
	// A run without a directory cannot be shrunk, so it must not open a new failure. It joins one that
	// has a plan. Min prefers "", the failure with the plain name.
	if r.isRemoved() && len(ofRead) > 0 {
		return cmp.Or(matching, slices.Min(ofRead))
	}
	return matching
}

// setNeeds renames the failure of problem i, also where it is the cause of a problem.
func (r *Run) setNeeds(i int, needs cause.Writes) {
	if r.Problems[i].Needs == needs {
		return
	}
	r.Problems = slices.Clone(r.Problems) // the report of the run may share them
	before := r.Problems[i].Failure()
	r.Problems[i].Needs = needs
	for j := range r.Problems {
		if p := &r.Problems[j]; p.Cause == before {
			p.Cause = r.Problems[i].Failure()
		}
	}
}

// SeenFields returns the fields in which the failure's read differed tonight, perhaps repeatedly.
func (f *Failure) SeenFields() (all []string) {
	for _, o := range f.occurrences {
		for _, p := range o.problems {
			if f.includes(p.Outcome, p.Failure()) {
				all = append(all, p.Fields.Paths()...)
			}
		}
	}
	return all
}
