package reference

import (
	"cmp"
	"maps"
	"math/bits"
	"slices"

	"github.com/raftcheck/raftcheck/harness/observe/api"
)

const (
	// maxRuns bounds the reference runs for one history, and maxFailures those of them that fail.
	// After the first finding, at most maxLaterRuns follow.
	maxRuns, maxFailures, maxLaterRuns = 14, 2, 4
	// maxOpen is the number of open writes between two checkpoints of which all subsets are tried.
	maxOpen = 3
)

// Analysis compares a script with its reference runs. A difference is a finding only if nothing
// else explains it: neither chance, nor the term or the leader, nor the clock or the passing of
// time, nor the outcome of a write without a response. Each of these needs a further run. The
// comparison then goes on with the next difference.
type Analysis struct {
	Script
	// IsQuick leaves out the paced run, which makes a finding only probable.
	IsQuick bool

	runs      []*comparedRun
	variation variation
	// known follows from the runs, unless isStale is set.
	known   known
	isStale bool
	// runLimit is the number of runs after which no more are planned.
	runLimit int
}

// comparedRun is a run with the result of its comparison with the script.
type comparedRun struct {
	*Run
	likeness *api.Likeness
	// steps has an element for each step that the run has carried out.
	steps []api.Unlike
	// reach is the number of steps up to the first difference that is no finding yet, or len(steps).
	reach int
}

func (r *comparedRun) differs() bool { return r.reach < len(r.steps) }

// fields returns the fields of the difference at r.reach, if there is one.
func (r *comparedRun) fields() []string {
	if !r.differs() {
		return nil
	}
	return r.steps[r.reach].Fields
}

// NewAnalysis returns the analysis of a script without any runs.
func NewAnalysis(s Script) *Analysis {
	return &Analysis{Script: s, variation: newVariation(), runLimit: maxRuns}
}

// Add takes note of a run.
func (a *Analysis) Add(r *Run) {
	for _, earlier := range a.runs {
		if earlier.Changes != r.Changes || earlier.IsShifted != r.IsShifted {
			a.variation.add(a.Steps, earlier.Run, r)
		}
	}
	a.runs, a.isStale = append(a.runs, &comparedRun{Run: r}), true
}

// update compares the runs with the script, and finds all differences that nothing explains.
func (a *Analysis) update() {
	if !a.isStale {
		return
	}
	masks := a.variation.masks()
	areMasksNew := !maps.EqualFunc(masks, a.known.masks, maps.Equal)
	a.known, a.isStale = known{masks: masks}, false
	for _, r := range a.runs {
		if r.reach = 0; areMasksNew || r.likeness == nil {
			a.compare(r)
		}
	}
	for {
		for _, r := range a.runs {
			for r.differs() && !a.known.isNew(&a.Steps[r.reach], r.steps[r.reach]) {
				r.reach++
			}
		}
		best := a.best()
		if plans, doubt := a.untried(); !best.differs() || len(plans) > 0 || doubt.Reason != "" ||
			a.followsChance(best) {
			return
		}
		s := &a.Steps[best.reach]
		a.known.wrong = append(a.known.wrong,
			Wrong{s, best.Replies[s.Op].result(s).Response, best.steps[best.reach]})
	}
}

// compare compares all responses of a run with the script.
func (a *Analysis) compare(r *comparedRun) {
	r.likeness, r.steps = api.NewLikeness(), nil
	for i := 0; i < len(a.Steps) && a.Steps[i].Op != r.End; i++ {
		var unlike api.Unlike
		if s := &a.Steps[i]; r.Replies[s.Op] != nil {
			unlike = a.known.compare(r.likeness, s, r.Replies[s.Op].result(s))
		}
		r.steps = append(r.steps, unlike)
	}
}

// followsChance reports whether the difference of r comes after a write that has no fixed outcome.
// The history may then have had another state than all reference runs.
func (a *Analysis) followsChance(r *comparedRun) bool {
	writes := a.variation.byChance()
	return slices.ContainsFunc(a.Steps[:r.reach+1],
		func(s Step) bool { return slices.Contains(writes, s.Name) })
}

// best returns the first of the runs that agree with the script for longest, and then differ least.
// One response may need two explanations, such as the term and the outcome of an open write.
func (a *Analysis) best() *comparedRun {
	return slices.MaxFunc(a.runs, func(x, y *comparedRun) int {
		return cmp.Or(cmp.Compare(x.reach, y.reach), len(y.fields())-len(x.fields()))
	})
}

// Next returns the plan of the next run, if another is needed.
func (a *Analysis) Next() (_ Plan, isNeeded bool) {
	if len(a.runs) == 0 {
		return Plan{Steps: len(a.Steps)}, len(a.Steps) > 0
	}
	if a.update(); len(a.known.wrong) > 0 {
		a.runLimit = min(a.runLimit, len(a.runs)+maxLaterRuns)
	}
	plans, _ := a.untried()
	if len(plans) == 0 || len(a.runs) >= a.runLimit || len(a.failed()) >= maxFailures {
		return Plan{}, false
	}
	return plans[0], true
}

// wasAlwaysDeclined reports whether a follower refused a write in each run that sent it to one.
func (a *Analysis) wasAlwaysDeclined(s Step) (wasDeclined bool) {
	for _, r := range a.runs {
		if reply := r.Replies[s.Op]; reply != nil {
			if wasDeclined = reply.WasDeclined; !wasDeclined {
				return false
			}
		}
	}
	return wasDeclined
}

// failed returns the runs that have failed.
func (a *Analysis) failed() []*comparedRun {
	return slices.DeleteFunc(slices.Clone(a.runs), func(r *comparedRun) bool { return !r.HasFailed })
}

// untried returns the plans that may still get further than the best run, the likeliest first.
// doubt says why a difference would prove nothing even if none of them did.
func (a *Analysis) untried() (plans []Plan, doubt Gap) {
	best := a.best()
	switch {
	case len(a.runs) == 1 && slices.ContainsFunc(a.Steps, a.wasAlwaysDeclined): // perhaps by chance
		early, _ := a.experiments(best, false)
		return early, Gap{}
	case !best.differs() && !best.HasFailed:
		return nil, Gap{}
	case !best.differs():
		return []Plan{a.planLike(best, best.reach)}, Gap{}
	}
	recent, older := a.openWrites(best)
	doubt = a.doubt(best, len(recent))
	recent = recent[:min(len(recent), maxOpen)]
	largest := len(recent)
	if doubt.Reason != "" { // these runs can only lead further, so try just the likeliest
		largest, older = 1, nil
	}
	for size := 1; size <= largest; size++ {
		for subset := range uint(1) << len(recent) {
			if bits.OnesCount(subset) == size {
				plans = append(plans, a.planWithOther(best, recent, subset))
			}
		}
	}
	for i := range min(len(older), maxRuns) {
		plans = append(plans, a.planWithOther(best, older, 1<<i))
	}
	early, late := a.experiments(best, doubt.Reason == "")
	plans = append(slices.Insert(plans, min(len(recent), 1), early...), late...)
	return slices.DeleteFunc(plans, func(p Plan) bool { return a.wasTried(p, best) }), doubt
}

// experiments returns the plans that show what else than a bug makes responses differ from those of
// r. The late ones are costly or unlikely to succeed. mayBeFinding asks for all of them.
func (a *Analysis) experiments(r *comparedRun, mayBeFinding bool) (early, late []Plan) {
	// It follows r to the end, so that all their differences are learned at once.
	elected := a.planLike(r, len(a.Steps))
	elected.Changes, elected.NotLeader = 1, a.runs[0].Leader
	shifted, paced := elected, elected
	shifted.IsShifted = true
	early = []Plan{shifted}
	// Not every machine can shift clocks, and not every store bears it.
	if slices.ContainsFunc(a.failed(), func(r *comparedRun) bool { return r.IsShifted }) {
		early, late = []Plan{elected}, []Plan{shifted}
	}
	paced.Changes, paced.IsPaced = 2, true
	for i, unlike := range r.steps {
		if a.known.isNew(&a.Steps[i], unlike) {
			paced.Steps = i + 1
		}
	}
	switch {
	case a.IsQuick:
	case a.ChangesByItself:
		early = append(early, paced)
	case mayBeFinding:
		late = append(late, paced)
	}
	return early, late
}

// planLike returns the plan of a run that sends the same open writes as r in its first n steps.
func (a *Analysis) planLike(r *comparedRun, n int) Plan {
	plan := Plan{Changes: r.Changes, Steps: len(a.Steps), Sends: map[int64]bool{}, known: a.known}
	for _, s := range a.Steps[:n] {
		if s.Kind == Open {
			plan.Sends[s.Op] = r.Replies[s.Op] != nil
		}
	}
	return plan
}

// planWithOther is [Analysis.planLike] with the other outcome for some open writes: bit i of subset
// stands for ops[i].
func (a *Analysis) planWithOther(r *comparedRun, ops []int64, subset uint) Plan {
	plan := a.planLike(r, r.reach)
	plan.Needed = r.reach + 1
	for i, op := range ops {
		plan.Sends[op] = plan.Sends[op] != (subset>>i&1 == 1)
	}
	return plan
}

// wasTried reports whether a run has followed a plan, and has got no further than the best run. If
// it has differed earlier, another outcome of an open write must be the reason.
func (a *Analysis) wasTried(p Plan, best *comparedRun) bool {
	return slices.ContainsFunc(a.runs, func(r *comparedRun) bool {
		sends := a.planLike(r, r.reach).Sends
		isComparable := r.reach == best.reach ||
			r.Changes == best.Changes && !maps.Equal(sends, a.planLike(best, r.reach).Sends)
		maps.DeleteFunc(sends, func(op int64, isSent bool) bool { return isSent == p.Sends[op] })
		return isComparable && r.differs() && len(sends) == 0 && r.IsPaced == p.IsPaced &&
			r.Changes >= p.Changes && (r.IsShifted || !p.IsShifted)
	})
}

// openWrites returns the open writes before the difference of r that may matter, the latest first:
// those since the previous checkpoint, and the older ones.
func (a *Analysis) openWrites(r *comparedRun) (recent, older []int64) {
	list, at := &recent, a.Steps[r.reach]
	for _, s := range slices.Backward(a.Steps[:r.reach]) {
		reply := r.Replies[s.Op]
		switch {
		case s.Kind == Read && s.Time != at.Time:
			list = &older
		case s.Kind == Open && (reply == nil || reply.isAccepted()):
			*list = append(*list, s.Op)
		}
	}
	return recent, older
}

// doubt says why the difference of r cannot be a finding, if it cannot. open is the number of open
// writes since the previous checkpoint.
func (a *Analysis) doubt(r *comparedRun, open int) Gap {
	at := a.Steps[r.reach]
	if r.Replies[at.Op].IsForeign {
		return Gap{ForeignID, at.Name}
	}
	if at.Diverged != "" {
		return Gap{Diverged, at.Diverged}
	}
	if open > maxOpen {
		return Gap{Reason: TooManyOpen}
	}
	for i, s := range a.Steps[:r.reach+1] {
		switch {
		case !s.Overlaps && s.LandsBy == 0, !a.mayBeMisplaced(r, i):
		case s.Overlaps:
			return Gap{Reason: Overlapped}
		default:
			return Gap{Reason: api.LateWrite}
		}
	}
	return Gap{}
}

// mayBeMisplaced reports whether another place of step i may explain the difference of r. The step
// has overlapped with other writes, or was held up. A checkpoint that agrees shows that it has
// taken effect or not, but not in which order: that of lists is not compared.
func (a *Analysis) mayBeMisplaced(r *comparedRun, i int) bool {
	s, at := a.Steps[i], a.Steps[r.reach]
	hasEffect, isOvertaken := r.Replies[s.Op].isAccepted(), s.Overlaps
	for _, later := range a.Steps[i+1 : r.reach+1] {
		isConcurrent := later.Time < max(s.LandsBy, s.Ended)
		switch {
		case later.Kind == Read && later.Time != at.Time && (hasEffect || later.Time >= s.LandsBy):
			return false
		case later.isWrite() && hasEffect && isConcurrent && r.Replies[later.Op].isAccepted():
			return true
		}
		isOvertaken = isOvertaken || later.isWrite()
	}
	return isOvertaken
}
