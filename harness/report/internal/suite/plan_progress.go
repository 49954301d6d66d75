package suite

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/internal/failure"
	"github.com/raftcheck/raftcheck/internal/tested"
)

// planProgress is a saved plan with tonight's runs of it.
type planProgress struct {
	SavedPlan
	// made counts the runs. Of those that passed, unchanged tested what had shown the failure, and
	// changed tested something else.
	made, changed, unchanged int
	// parts is the number of parts that share the runs if the suite is one of them, and else 1.
	parts int
}

// progressOf counts tonight's runs of a plan of the failure.
func (f *Failure) progressOf(s *Suite, plan SavedPlan) planProgress {
	p := planProgress{SavedPlan: plan, parts: 1}
	_, _ = fmt.Sscanf(s.Shard, "%d/%d", new(int), &p.parts) // a whole suite has no Shard
	p.Needed = max(p.Needed, 1)
	failedOn := newInputSet(p.FailedOn)
	for i := range s.Runs {
		r := &s.Runs[i]
		if !p.isPlanOf(r) || r.Outcome == failure.NotRun {
			continue
		}
		p.made++
		switch {
		case f.find(r, r.problems()) >= 0 || !r.hasVerdict() || r.Cut:
		case failedOn.covers(r.identity()):
			p.unchanged++
		default:
			p.changed++
		}
	}
	return p
}

// passes returns the passes of all nights that count towards a fix, unless the failure showed
// tonight.
func (p *planProgress) passes() int { return p.Passed + p.changed }

// didItsShare reports whether the failure is fixed if the plan passes as often in the other parts.
func (p *planProgress) didItsShare() bool { return p.Passed+p.changed*p.parts >= p.Needed }

// trackPlans sets f.plan. Failures that were merged may have a plan each; then the plan that lacks
// the most passes decides.
func (f *Failure) trackPlans(s *Suite, plans []SavedPlan) {
	for i := range plans {
		if !f.owns(&plans[i]) {
			continue
		}
		p := f.progressOf(s, plans[i])
		if f.plan == nil || p.Needed-p.passes() > f.plan.Needed-f.plan.passes() {
			f.plan = &p
		}
	}
}

// setStateByPlan sets the state of a failure whose plan is from an earlier night. Only that plan
// can show a fix.
func (f *Failure) setStateByPlan(issues []KnownIssue) {
	p := f.plan
	f.State, f.Chance, f.Last, f.LastBuild = Still, 0, p.Last, p.LastBuild
	if !f.First.Equal(p.First) { // the night on which it began may be forgotten
		f.GoodBuild, f.SameBuild = "", false
	}
	f.First, f.SinceBuild = p.First, p.SinceBuild
	switch {
	case len(f.Runs) > 0:
	case p.passes() >= p.Needed:
		f.State = Fixed
	default:
		f.State, f.Known = Unseen, p.knownAs(issues)
	}
}

// isUnresolved reports whether the failure leaves the night unknown: it did not show, but is
// neither known nor shown to be fixed. A part of a suite answers only for its share of the passes.
func (f *Failure) isUnresolved() bool {
	return f.plan != nil && f.State == Unseen && f.Known == "" && !f.plan.didItsShare()
}

// identity returns what the run has tested. A build without a digest is identified by its version.
func (r *SuiteRun) identity() (all []tested.Input) {
	for _, in := range r.Inputs {
		if in.Group = ""; in.Digest != "" {
			all = append(all, in)
		}
	}
	for i, kind := range []tested.Kind{tested.Build, tested.Upgrade}[:min(len(r.Builds), 2)] {
		b := r.Builds[i]
		if id := cmp.Or(b.Digest, b.Revision, b.Version); id != "" &&
			!slices.ContainsFunc(all, func(in tested.Input) bool { return in.Kind == kind }) {
			all = append(all, tested.Input{Kind: kind, Digest: id})
		}
	}
	return all
}

// inputSet holds the digests of inputs, and of their sources, by kind.
type inputSet map[tested.Kind]map[string]bool

func newInputSet(all []tested.Input) inputSet {
	set := inputSet{}
	for _, in := range all {
		set.add(in)
	}
	return set
}

// add adds an input, and reports whether it is new.
func (set inputSet) add(in tested.Input) bool {
	if set[in.Kind] == nil {
		set[in.Kind] = map[string]bool{}
	}
	ids, sources := set[in.Kind], cmp.Or(in.Sources, in.Digest)
	isNew := !ids[in.Digest] || !ids[sources]
	ids[in.Digest], ids[sources] = true, true
	return isNew
}

// covers reports whether a run is known to have tested the same as the runs in the set: they have
// a kind of input in common, and no input of such a kind has changed.
func (set inputSet) covers(inputs []tested.Input) (same bool) {
	for _, in := range inputs {
		if ids := set[in.Kind]; ids != nil {
			if same = ids[in.Digest] || ids[in.Sources]; !same {
				break
			}
		}
	}
	return same
}
