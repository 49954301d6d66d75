package night

import (
	"cmp"
	"math"
	"slices"

	"github.com/raftcheck/raftcheck/triage/failure"
)

// Bug is a group of failures that probably have one cause. It is only for display: each failure is
// still known, open or fixed by itself.
type Bug struct {
	// Failure stands for the group, and has its story if any has one.
	Failure
	Others []Failure
}

// Bugs groups failures, and keeps their order as far as possible.
func Bugs(failures []Failure) (all []Bug) {
	worth := func(f *Failure) int {
		switch p := f.details.Plan; {
		case p == nil || !p.Shrunk:
			return 0
		case p.Writes == "":
			return 1
		}
		return 2
	}
	byWorth := slices.Clone(failures)
	slices.SortStableFunc(byWorth, func(a, b Failure) int { return worth(&b) - worth(&a) })
	for _, f := range byWorth {
		if i := slices.IndexFunc(all, func(b Bug) bool { return f.belongsTo(&b.Failure) }); i >= 0 {
			all[i].Others = append(all[i].Others, f)
		} else {
			all = append(all, Bug{Failure: f})
		}
	}
	position := func(b Bug) int {
		return slices.IndexFunc(failures, func(f Failure) bool {
			isSame := func(o Failure) bool { return o.Name() == f.Name() && o.Outcome == f.Outcome }
			return isSame(b.Failure) || slices.ContainsFunc(b.Others, isSame)
		})
	}
	slices.SortStableFunc(all, func(a, b Bug) int { return cmp.Compare(position(a), position(b)) })
	return all
}

// belongsTo reports whether f probably has the same cause as head.
func (f *Failure) belongsTo(head *Failure) bool {
	isFound := func(f *Failure) bool {
		return f.Outcome == failure.Invalid && len(f.Runs) > 0 && f.Known == ""
	}
	// A new failure must not disappear below an old one.
	if f.System != head.System || f.State != head.State || !isFound(f) || !isFound(head) ||
		len(f.details.NewSymptoms) > 0 {
		return false
	}
	own, heads := cmp.Or(f.details.Plan, &SavedPlan{}), cmp.Or(head.details.Plan, &SavedPlan{})
	switch {
	case own.Writes != "": // a bug that needs little shows in the stories of others too
		return own.Writes == heads.Writes && slices.Equal(own.Faults, heads.Faults) ||
			f.showsInPlan(heads) && head.showsInPlan(own)
	case heads.Writes != "" && f.showsInPlan(heads):
		return len(f.UnexplainedRuns([]SavedPlan{*heads})) == 0
	}
	return f.alwaysComesWith(head)
}

// UnexplainedRuns returns the directories of the runs of f that lack a needed write of each story
// in which f shows. Another bug has caused f in them.
func (f *Failure) UnexplainedRuns(plans []SavedPlan) (dirs []string) {
	plans = slices.DeleteFunc(slices.Clone(plans),
		func(p SavedPlan) bool { return p.Writes == "" || !f.showsInPlan(&p) })
	for _, o := range f.occurrences {
		sent := o.problems[0].Sent // empty unless the failure is about a request
		explains := func(p SavedPlan) bool { return sent == "" || sent.Includes(p.Writes) }
		if !slices.ContainsFunc(plans, explains) {
			dirs = append(dirs, o.run.Dir)
		}
	}
	return dirs
}

// showsInPlan reports whether a run of a plan has shown f.
func (f *Failure) showsInPlan(p *SavedPlan) bool {
	return slices.ContainsFunc(f.occurrences, func(o occurrence) bool { return p.isPlanOf(o.run) })
}

// alwaysComesWith reports whether each run with f had the other failure too, more often than chance
// explains. The runs of saved plans were selected, and do not count.
func (f *Failure) alwaysComesWith(other *Failure) bool {
	const maxChance = 0.01
	runs := 0
	for _, o := range f.occurrences {
		if !o.run.PlanOf.IsZero() {
			continue
		}
		if runs++; !slices.Contains(other.Runs, o.run.Name) {
			return false
		}
	}
	return runs > 1 && math.Pow(float64(other.Shown)/float64(other.Ran), float64(runs)) < maxChance
}
