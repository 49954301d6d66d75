package reference

import (
	"cmp"
	"fmt"
	"maps"
	"math/bits"
	"slices"
	"strings"
	"unicode"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

const (
	// maxRuns bounds the reference runs for one history, and maxFailures those of them that fail.
	maxRuns, maxFailures = 14, 2
	// maxOpen is the number of open writes between two checkpoints of which all subsets are tried.
	maxOpen = 3
)

// Analysis compares a script with its reference runs. A difference is a finding only if nothing
// else explains it: neither chance, nor the term or the leader, nor the passing of time, nor the
// outcome of a write without a response. Each of these needs a further run.
type Analysis struct {
	Script
	// IsQuick leaves out the paced run, which makes a finding only probable.
	IsQuick bool
	// Masks has the fields in which two reference runs have differed.
	Masks Masks

	runs []*comparedRun
	// limit is the first step that is not compared, since the references differ in the outcome of such
	// writes. After one of them, the history may have had another state than all references.
	limit int
}

// comparedRun is a run with the result of its comparison with the script.
type comparedRun struct {
	*Run
	// reach is the number of steps up to the first difference, or the end of the run.
	reach    int
	unlike   api.Unlike
	volatile map[string]bool
}

// NewAnalysis returns the analysis of a script without any runs.
func NewAnalysis(s Script) *Analysis {
	return &Analysis{Script: s, Masks: Masks{}, limit: len(s.Steps)}
}

// Add takes note of a run.
func (a *Analysis) Add(r *Run) {
	hasLearned := false
	for _, earlier := range a.runs {
		if earlier.Changes != r.Changes {
			hasLearned = a.learn(earlier.Run, r) || hasLearned
		}
	}
	a.runs = append(a.runs, &comparedRun{Run: r})
	for i, run := range a.runs {
		if hasLearned || i == len(a.runs)-1 {
			a.compare(run)
		}
	}
}

// learn masks the fields in which two runs differ, and reports whether there are new ones.
func (a *Analysis) learn(first, second *Run) (hasLearned bool) {
	l, returned := api.NewLikeness(a.Started), map[string]bool{} // by the writes of the second run
	for i := range a.Steps {
		s := &a.Steps[i]
		x, y := first.Replies[s.Op], second.Replies[s.Op]
		if first.End == s.Op || second.End == s.Op || s.Kind == Open && (x == nil) != (y == nil) {
			break
		}
		if x == nil || y == nil {
			continue
		}
		unlike := a.Masks.compare(l, s, x.result(s), y.result(s), false)
		// A text that both runs know is no noise: they have chosen different objects.
		hasChosen := slices.ContainsFunc(textsIn(api.Decode([]byte(unlike.A))),
			func(text string) bool { return returned[text] })
		for _, field := range unlike.Fields {
			if s.isWrite() && (hasChosen || field == api.StatusField || field == IDField) {
				a.limit = min(a.limit,
					slices.IndexFunc(a.Steps, func(other Step) bool { return other.Name == s.Name }))
				return hasLearned
			}
			key := maskKey(s)
			a.Masks[key], hasLearned = collect.AppendUnique(a.Masks[key], api.Path(field)), true
		}
		if s.isWrite() {
			for _, text := range textsIn(api.Decode(y.result(s).Body)) {
				returned[text] = true
			}
		}
	}
	return hasLearned
}

// textsIn returns the strings in a decoded JSON value that have a letter.
func textsIn(value any) (texts []string) {
	switch v := value.(type) {
	case map[string]any:
		return textsIn(slices.Collect(maps.Values(v)))
	case []any:
		for _, element := range v {
			texts = append(texts, textsIn(element)...)
		}
	case string:
		if strings.ContainsFunc(v, unicode.IsLetter) {
			return []string{v}
		}
	}
	return texts
}

// compare finds the first difference between a run and the script.
func (a *Analysis) compare(r *comparedRun) {
	l := api.NewLikeness(a.Started)
	r.unlike, r.volatile = api.Unlike{}, l.Volatile
	for r.reach = 0; r.reach < len(a.Steps) && a.Steps[r.reach].Op != r.End; r.reach++ {
		s := &a.Steps[r.reach]
		if reply := r.Replies[s.Op]; reply != nil {
			if r.unlike = a.Masks.compare(l, s, s.Result, reply.result(s), true); r.differs() {
				return
			}
		}
	}
}

func (r *comparedRun) differs() bool { return r.unlike.Fields != nil }

// best returns the first of the runs that agree with the script for longest, and then differ least.
// One response may need two explanations, such as the term and the outcome of an open write.
func (a *Analysis) best() *comparedRun {
	return slices.MaxFunc(a.runs, func(x, y *comparedRun) int {
		return cmp.Or(cmp.Compare(x.reach, y.reach), len(y.unlike.Fields)-len(x.unlike.Fields))
	})
}

// Next returns the plan of the next run, if another is needed.
func (a *Analysis) Next() (_ Plan, isNeeded bool) {
	if len(a.runs) == 0 {
		return Plan{Steps: len(a.Steps)}, len(a.Steps) > 0
	}
	failures := 0
	for _, r := range a.runs {
		if r.HasFailed {
			failures++
		}
	}
	plans, _ := a.untried()
	if len(plans) == 0 || len(a.runs) >= maxRuns || failures >= maxFailures {
		return Plan{}, false
	}
	return plans[0], true
}

// untried returns the plans that may still get further than the best run, the likeliest first.
// doubt says why a difference would prove nothing even if none of them did.
func (a *Analysis) untried() (plans []Plan, doubt string) {
	best := a.best()
	switch {
	case best.reach >= a.limit, !best.differs() && !best.HasFailed:
		return nil, ""
	case !best.differs():
		return []Plan{a.planLike(best, best.reach)}, ""
	}
	recent, older := a.openWrites(best)
	doubt = a.doubt(best, len(recent))
	recent = recent[:min(len(recent), maxOpen)]
	largest := len(recent)
	if doubt != "" { // these runs can only lead further, so try just the likeliest
		largest, older = 1, nil
	}
	for size := 1; size <= largest; size++ {
		for subset := range uint(1) << len(recent) {
			if bits.OnesCount(subset) == size {
				plans = append(plans, a.planWithOther(best, recent, subset))
			}
		}
	}
	// It follows the best run to the end, so that all their differences are learned at once.
	shifted := a.planLike(best, len(a.Steps))
	shifted.Changes, shifted.NotLeader = 1, a.runs[0].Leader
	plans = slices.Insert(plans, min(len(plans), 1), shifted)
	for i := range min(len(older), maxRuns) {
		plans = append(plans, a.planWithOther(best, older, 1<<i))
	}
	if doubt == "" && !a.IsQuick {
		shifted.Changes, shifted.IsPaced, shifted.Steps = 2, true, best.reach+1
		plans = append(plans, shifted)
	}
	return slices.DeleteFunc(plans, func(p Plan) bool { return a.wasTried(p, best) }), doubt
}

// planLike returns the plan of a run that sends the same open writes as r in its first n steps.
func (a *Analysis) planLike(r *comparedRun, n int) Plan {
	plan := Plan{Changes: r.Changes, Steps: len(a.Steps), Sends: map[int64]bool{}, Masks: a.Masks}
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
			r.Changes >= p.Changes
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

// doubt says why the difference of r cannot be a finding, or returns "". open is the number of open
// writes since the previous checkpoint.
func (a *Analysis) doubt(r *comparedRun, open int) string {
	at := a.Steps[r.reach]
	if r.Replies[at.Op].IsForeign {
		return at.Name + " had an ID that no write had returned"
	}
	if open > maxOpen {
		return "too many writes had no known outcome"
	}
	for i, s := range a.Steps[:r.reach+1] {
		switch {
		case !s.Overlaps && s.LandsBy == 0, !a.mayBeMisplaced(r, i):
		case s.Overlaps:
			return "writes overlapped"
		default:
			return "a write without a known outcome may have taken effect late"
		}
	}
	return ""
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

// Result is what the runs of an [Analysis] prove.
type Result struct {
	// Runs is their number, and Same has the steps whose responses were compared and agreed. Rest says
	// why the later steps were not compared, or is "".
	Runs int
	Same []*Step
	Rest string
	// Masked has the fields that were left out, and Unrepeatable the reads that were left out whole.
	Masked, Unrepeatable []string
	// Wrong is the step whose response differs from Want in all reference runs, or nil.
	Wrong *Step
	Want  api.Response
	api.Unlike
	// Declined has the writes that a follower refused in the history and in a reference run, although
	// the leader accepted them.
	Declined []*Step
	// Rules has, by request, all that was left out of its responses.
	Rules map[string]api.Rules
}

// Result returns the result of the runs so far. There must be some.
func (a *Analysis) Result() Result {
	best := a.best()
	res := Result{Runs: len(a.runs), Rest: cmp.Or(best.Why, a.Cut), Rules: map[string]api.Rules{},
		Masked: collect.SortedKeys(best.volatile)}
	for i := range min(best.reach, a.limit) {
		s := &a.Steps[i]
		reply, masks := best.Replies[s.Op], a.Masks[maskKey(s)]
		switch {
		case reply == nil, s.Kind == Open, s.Kind == Lookup:
			continue
		case slices.Contains(masks, api.StatusField), s.Kind == Read && slices.Contains(masks, "."):
			res.Unrepeatable = collect.AppendUnique(res.Unrepeatable, s.Name)
			continue
		case reply.WasDeclined:
			res.Declined = append(res.Declined, s)
		}
		res.Same = append(res.Same, s)
		res.Rules[s.Name] = a.runs[0].Rules[s.Name].With(api.Rules{Ignore: masks})
		for _, mask := range masks {
			res.Masked = collect.AppendUnique(res.Masked, string(mask))
		}
	}
	plans, doubt := a.untried()
	switch last := a.runs[len(a.runs)-1]; {
	case a.limit < len(a.Steps) && best.reach >= a.limit:
		res.Rest = "the reference runs differ in the outcome of " + a.Steps[a.limit].Name
	case !best.differs():
	case doubt != "":
		res.Rest = doubt
	case len(plans) > 0:
		res.Rest = cmp.Or(last.Why, fmt.Sprintf("%s could neither explain nor confirm a difference in %s",
			phrase.Count(len(a.runs), "reference run"), a.Steps[best.reach].Name))
	default:
		s := &a.Steps[best.reach]
		res.Wrong, res.Want, res.Unlike = s, best.Replies[s.Op].result(s).Response, best.unlike
		res.Rules[s.Name] = a.runs[0].Rules[s.Name].With(api.Rules{Ignore: a.Masks[maskKey(s)]})
	}
	return res
}
